"""The options, output and errors of `paxos-tui bench`."""

import io
import json
import subprocess
import sys
from pathlib import Path

import pytest
from click.testing import CliRunner

from benchmarks import headline, runner, suite
from benchmarks.measuring.harness import Progress, Table, make_rows
from benchmarks.measuring.scale import Scale
from paxos_tui.commands import bench


def test_a_quick_run_ends_with_one_json_object_of_the_shape_that_is_documented() -> None:
    done = subprocess.run(
        [sys.executable, "-m", "paxos_tui", "bench", "--quick", "--only", "floor", "--json",
         "--aims"],
        capture_output=True, text=True, check=False, timeout=240,
    )  # fmt: skip
    assert done.returncode == 0, done.stderr
    data = json.loads(done.stdout)
    assert set(data) == {"machine", "scale", "benchmarks", "aims"}
    assert data["scale"] == "quick"
    (table,) = data["benchmarks"]["floor"]
    assert set(table) == {"title", "rows", "notes"}
    for row in table["rows"]:
        assert set(row) == {"case", "name", "figures"}
        for figure in row["figures"].values():
            assert set(figure) == {"median", "low", "high", "values", "ratios"}
            assert figure["low"] <= figure["median"] <= figure["high"]
    assert data["aims"] == []


def test_a_benchmark_that_fails_does_not_stop_the_others(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def failing(scale: Scale, progress: Progress) -> list[Table]:
        raise RuntimeError("an invariant was violated")

    def working(scale: Scale, progress: Progress) -> list[Table]:
        return [Table("a table", make_rows({"ours": [{"s": 1.0}]}))]

    made = {
        name: suite.Benchmark(name, sampler) for name, sampler in (("a", failing), ("b", working))
    }
    monkeypatch.setattr(suite, "BENCHMARKS", made)
    done = CliRunner().invoke(bench.bench, ["--only", "a,b", "--json"])
    assert done.exit_code == 1
    shown = json.loads(done.stdout)["benchmarks"]
    assert shown["a"][0]["notes"] == ["RuntimeError: an invariant was violated"]
    assert shown["b"][0]["rows"][0]["figures"]["s"]["median"] == 1


def test_an_unknown_name_gives_a_one_line_error() -> None:
    done = CliRunner().invoke(bench.bench, ["--only", "latency,speed"])
    assert done.exit_code == 1
    (line,) = done.output.splitlines()
    assert line.startswith("Error: --only: no benchmark 'speed': choose from floor, latency")


@pytest.mark.parametrize("missing", ["checkout", "extra"])
def test_without_the_benchmarks_it_names_the_command_that_installs_them(monkeypatch, missing):
    if missing == "checkout":
        monkeypatch.setattr(bench, "BENCHMARKS_DIR", Path("/nowhere/benchmarks"))
    else:
        monkeypatch.setitem(sys.modules, "psutil", None)
    done = CliRunner().invoke(bench.bench, ["--list"])
    assert done.exit_code == 1
    assert done.output.strip() == (
        "Error: the benchmarks are not installed: in a checkout, run make bench, "
        "with any options as in make bench ARGS=--list"
    )


def test_the_list_names_every_benchmark() -> None:
    done = CliRunner().invoke(bench.bench, ["--list"])
    named = [line.split()[0] for line in done.output.splitlines()]
    assert named == list(suite.BENCHMARKS)


def test_a_table_is_printed_before_the_next_is_measured_and_survives_a_failure(monkeypatch):
    out = io.StringIO()
    err = io.StringIO()

    def measure(scale, progress):
        progress("step one")
        yield Table("first table")
        assert "first table" in out.getvalue()
        raise OSError("disk full")

    monkeypatch.setitem(suite.BENCHMARKS, "floor", suite.Benchmark("", measure))
    assert not runner.bench(runner.Options(["floor"]), out, err)
    assert "disk full" in out.getvalue()
    assert err.getvalue() == "[1/1] floor: step one\n"


def test_only_a_long_run_includes_every_benchmark():
    assert runner.Options().names == headline.BENCHMARKS
    assert runner.Options(scale="long").names == tuple(suite.BENCHMARKS)


def test_a_baseline_must_be_a_checkout(tmp_path):
    done = CliRunner().invoke(bench.bench, ["--baseline", str(tmp_path)])
    assert done.exit_code == 1
    assert done.output == f"Error: --baseline: '{tmp_path}' is not a checkout of paxos-tui\n"
