"""Tables, JSON, the headline and the aims."""

import io
import json
from dataclasses import replace
from pathlib import Path

import pytest
from rich.console import Console

from benchmarks import aims, headline, report
from benchmarks.measuring import machine
from benchmarks.measuring.harness import Spread, Table, make_rows
from benchmarks.measuring.scale import LONG, QUICK, USUAL
from benchmarks.protocol import latency, throughput
from benchmarks.systems import compared, etcd, syncobj

TAKEN = {
    "floor": [{"p50 us": 100.0, "p99 us": 450.0}, {"p50 us": 200.0, "p99 us": 450.0}],
    "ours, bare": [{"p50 us": 120.0, "p99 us": 900.0}, {"p50 us": 320.0, "p99 us": 900.0}],
}


def table() -> Table:
    rows = make_rows(TAKEN, ["floor"])
    return Table("1 outstanding, in memory", rows, ["a note [with brackets]"])


def printed(width: int = 140) -> str:
    out = io.StringIO()
    report.show({"cpu": "a CPU"}, {"latency": [table()]}, Console(file=out, width=width))
    return out.getvalue()


def test_a_table_shows_each_figure_beside_its_ratio() -> None:
    line = next(line for line in printed().splitlines() if "ours" in line)
    assert line.split() == [
        "ours,",
        "bare",
        "220",
        "(120-320)",
        "1.4",
        "(1.2-1.6)",
        "900",
        "2x",
    ]


def test_machine_and_notes_are_said_as_they_are() -> None:
    text = printed()
    assert text.startswith("cpu a CPU\n")
    assert "a note [with brackets]" in text


def test_json_holds_the_values_and_what_follows_from_them() -> None:
    data = json.loads(json.dumps(report.as_data({"cpu": "x"}, "quick", {"latency": [table()]})))
    assert set(data) == {"machine", "scale", "benchmarks"}
    (format_spread,) = data["benchmarks"]["latency"]
    figure = format_spread["rows"][1]["figures"]["p50 us"]
    assert figure["values"] == [120, 320]
    assert (figure["median"], figure["low"], figure["high"]) == (220, 120, 320)
    assert figure["ratios"] == {"floor": {"median": 1.4, "low": 1.2, "high": 1.6}}


@pytest.mark.parametrize(
    ("value", "text"),
    [(1234567.8, "1,234,568"), (250.0, "250"), (12.345, "12.3"), (0.01234, "0.0123"), (3, "3")],
)
def test_a_number_has_as_many_digits_as_say_something(value: float, text: str) -> None:
    assert report.number(value) == text


def test_a_spread_without_width_is_one_number() -> None:
    assert report.format_spread(Spread(2, 2, 2)) == "2"


# --- aims ------------------------------------------------------------------------------------


def cluster_results(monkeypatch, scale, baseline=1.0, installed=True):
    """Run the latency and throughput benchmarks with every sample but the baseline's at 1."""
    units = ("commands/s", "p50 us", "p99 us")
    monkeypatch.setattr(syncobj, "is_installed", lambda: installed)
    monkeypatch.setattr(etcd, "is_installed", lambda: installed)
    monkeypatch.setattr(compared, "run_isolated", lambda task: dict.fromkeys(units, 1.0))
    monkeypatch.setattr(compared, "run_on", lambda root, task: dict.fromkeys(units, baseline))
    return {
        "latency": list(latency.measure(scale, lambda step: None)),
        "throughput": list(throughput.measure(scale, lambda step: None)),
    }


def test_a_baseline_is_shown_beside_latency_and_throughput_but_sets_them_no_aim(monkeypatch):
    results = cluster_results(monkeypatch, replace(USUAL, baseline=Path("old")), baseline=2.0)
    for tables in results.values():
        assert "baseline" in {row.name for table in tables for row in table.rows}
    assert "baseline" not in aims.as_markdown(results)


@pytest.mark.parametrize(("limit", "verdict"), [(1, "met"), (1.1, "missed")])
def test_an_aim_with_a_reference_limits_the_ratio(monkeypatch, limit, verdict):
    metric, reference = headline.IN_PROCESS[0]
    aim = aims.Aim(metric, "at least", limit, reference)
    assert aim.evaluate(cluster_results(monkeypatch, USUAL))["verdict"] == verdict


def test_only_the_aims_that_were_measured_are_printed(monkeypatch):
    rows = aims.as_markdown(cluster_results(monkeypatch, USUAL)).strip().splitlines()[2:]
    measured = [*headline.IN_PROCESS, aims.LATENCY_TAIL, aims.BATCHED_RATE]
    assert [row.split("|")[-2].strip() for row in rows] == ["met"] * len(measured)
    without_references = cluster_results(monkeypatch, USUAL, installed=False)
    assert [aim["unit"] for aim in aims.as_data(without_references)] == [aims.LATENCY_TAIL.unit]
    del without_references["latency"]
    assert "measured no aim" in aims.as_markdown(without_references)


def test_the_headline_has_figure_reference_ratio_and_command(monkeypatch):
    results = cluster_results(monkeypatch, USUAL)
    _, _, *lines, _, note = headline.as_markdown(results, USUAL).strip().splitlines()
    rows = [[cell.strip() for cell in line.strip("|").split("|")] for line in lines]
    assert [row[3] for row in rows] == [
        "1" for metric, _ in headline.COMPARISONS if metric.benchmark in results
    ]
    assert [
        "1 outstanding, 16 B, 3 voters, in memory (default)",
        "1 us (p50)",
        "PySyncObj, processes: 1 us (p50)",
        "1",
        "`paxos-tui bench --only latency`",
    ] in rows
    median = [row[2] for row in rows].index("PySyncObj: 1 us (p50)")
    assert rows[median + 1][:3] == [rows[median][0], "1 us (p99)", "PySyncObj: 1 us (p99)"]
    assert "are checked" in note
    assert "--trace counters" in note
    assert note in results["latency"][0].notes


def test_missing_references_are_reported(monkeypatch):
    results = cluster_results(monkeypatch, QUICK, installed=False)
    durable = results["latency"][-1]
    assert [row.name for row in durable.rows] == ["ours"]
    assert {syncobj.SKIPPED, etcd.SKIPPED} <= set(durable.notes)
    assert "etcd: not measured" in headline.as_markdown(results, QUICK)


def test_only_a_long_run_sweeps_every_combination():
    assert len(set(throughput.cases(LONG))) == 4 * 3 * 3 * 2
    assert set(throughput.cases(USUAL)) < set(throughput.cases(LONG))
    assert [case.size for case in throughput.cases(USUAL)] == [16, 16_384]


def test_the_machine_is_named_as_the_kernel_does(tmp_path: Path) -> None:
    cpuinfo = tmp_path / "cpuinfo"
    cpuinfo.write_text("processor\t: 0\nmodel name\t: A CPU at 2 GHz\n", encoding="utf-8")
    assert machine.cpu_name(cpuinfo) == "A CPU at 2 GHz"
    assert machine.cpu_name(tmp_path / "nothing")
    assert set(machine.describe()) == {"cpu", "cores", "load", "python", "kernel", "date"}
