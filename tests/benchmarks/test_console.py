"""The console benchmark: calibration of the workload, and how it sees the effect of a key."""

from dataclasses import replace
from functools import partial
from unittest.mock import Mock

import pytest

from benchmarks import aims, headline
from benchmarks.measuring.scale import USUAL
from benchmarks.ui import console, jumps, keys, terminal
from benchmarks.ui.screen_text import ScreenText
from paxos_tui.console.screens.about import _describe_run
from tests.tui.driving import recorded
from tests.tui.folding.runs import indexed


class Cluster:
    """Makes so many events of each command, plus its heartbeats, and no more than it can."""

    def __init__(self, entries: float, heartbeats: int = 0, capacity: int = 1_000_000) -> None:
        self._entries = entries
        self._heartbeats = heartbeats
        self._capacity = capacity
        self.set_to: list[int] = []

    def set_rate(self, commands: int) -> float:
        """Return the events a second at so many commands a second."""
        self.set_to.append(commands)
        return min(self._capacity, self._heartbeats + self._entries * commands)


@pytest.mark.parametrize("entries", [6, 13, 25, 44])
@pytest.mark.parametrize("wanted", [1_000, 10_000])
def test_a_workload_is_set_until_it_makes_as_many_events_as_were_asked_for(
    entries: float, wanted: int
) -> None:
    cluster = Cluster(entries, heartbeats=150)
    load = console.calibrate_load(cluster.set_rate, wanted)
    assert abs(cluster.set_rate(load) - wanted) <= console.TOLERANCE * wanted


def test_a_first_guess_that_is_near_enough_is_left_as_it_is() -> None:
    cluster = Cluster(console.EVENTS_PER_COMMAND)
    console.calibrate_load(cluster.set_rate, 10_000)
    assert cluster.set_to == [10_000 // console.EVENTS_PER_COMMAND]


def test_a_cluster_that_does_no_more_is_not_asked_for_ever_more() -> None:
    cluster = Cluster(13, capacity=20_000)
    load = console.calibrate_load(cluster.set_rate, 50_000)
    assert len(cluster.set_to) <= 3
    assert cluster.set_rate(load) == 20_000


def test_the_workload_is_left_at_what_came_nearest() -> None:
    rates = {3_846: 20_000.0, 5_000: 12_000.0}  # beyond what it can do, it does less
    set_to = []

    def set_rate(commands: int) -> float:
        set_to.append(commands)
        return rates[commands]

    assert console.calibrate_load(set_rate, 50_000) == set_to[-1] == 3_846


def test_no_workload_is_beyond_what_the_console_takes() -> None:
    cluster = Cluster(2)
    console.calibrate_load(cluster.set_rate, 50_000)
    assert max(cluster.set_to) == console.MAX_RATE


def test_events_are_read_off_what_the_console_says_about_the_run() -> None:
    timeline = indexed(recorded("adversarial"))
    _, (text, _) = dict(_describe_run(timeline))["checked"]
    assert console.EVENTS.findall(text) == [f"{timeline.count:,}"]


class LoadedTerminal:
    """Paints a frame each second, with `rate` further commands and another rate as its note."""

    def __init__(self, rate: int) -> None:
        self.text = ScreenText()
        self.rate = rate
        self._now = 0
        self._count = 0

    def drain(self, seconds: float) -> None:
        """Let time pass."""
        self._now += seconds
        self._count += round(seconds * self.rate)
        self.text.feed(f"\x1b[1;1Hwork-{self._count}\nwork-1\nload 5000/s, slowed to 66/s")

    def wait_until(self, holds, failure: str) -> float:
        """Return the time of the first frame of which `holds` is true."""
        while not holds(self.text):
            self.drain(1)
        return self._now


def test_the_counted_rate_stands_beside_every_figure_for_keys(monkeypatch) -> None:
    screen = Mock(wraps=(loaded := LoadedTerminal(300)), text=loaded.text)
    screen.configure_mock(read_number=lambda _: 0, cpu_seconds=lambda: 0, memory=lambda: 0)
    screen.configure_mock(press=lambda _: None, time_key=lambda *_: 0)

    def time_keys(*_):
        loaded.rate = 120
        loaded.drain(10)
        return {"End": [0.1], keys.PANES_FOLLOW: [2.0]}

    monkeypatch.setattr(keys, "time_keys", time_keys)
    figures = console._measure_keys(screen, 1, is_loaded=True)
    for key in (keys.ALL, "End", keys.PANES_FOLLOW):
        assert (figures[key][console.LEFT_ALONE], figures[key][console.REACHED]) == (300, 120)
    assert figures[keys.ALL][keys.SLOWEST] == 100
    for name in ("key_to_paint", "key_to_paint_at_highest_load", "key_to_paint_on_folds"):
        monkeypatch.setattr(console, name, lambda *_, **__: figures)
    results = {"console": [*console._key_tables(USUAL, lambda step: None)]}
    verdicts = aims.as_markdown(results).strip().splitlines()[2:]
    assert sum("folded log" in line for line in verdicts) == 2
    assert all(" at 120 commands/s" in line for line in verdicts)
    assert " at 120 commands/s" in headline.as_markdown(results, USUAL)


def test_jumps_and_memory_are_judged_against_the_baseline(monkeypatch, tmp_path) -> None:
    def far_jump(seconds, rate, checkout=None):
        return {jumps.MEAN: 500 if checkout else rate}

    def cpu_use(seconds, pressed, checkout=None):
        return {"MiB": 100 if checkout else 111}

    monkeypatch.setattr(console, "far_jump", far_jump)
    monkeypatch.setattr(console, "cpu_use", cpu_use)
    monkeypatch.setattr(console, "key_after_swipe", lambda seconds: {"ms": 900})
    scale = replace(USUAL, baseline=tmp_path)
    tables = [
        console._swipe_table(scale, Mock()),
        *console.measure_jumps(scale, Mock()),
        console._cpu_table(scale, 1, Mock()),
    ]
    assert {aim["figure"]: aim["verdict"] for aim in aims.as_data({"console": tables})} == {
        "the next key after 300 steps of the wheel, ms": "met",
        "a far jump, console, 20 commands/s, mean ms": "met",
        "a far jump, console, W 5000, mean ms": "missed",
        "console, 20 commands/s, MiB": "missed",
    }


def test_the_highest_load_is_judged_against_an_idle_console(monkeypatch) -> None:
    def figures(seconds: float) -> dict[str, object]:
        return {**keys.summarize({name: [seconds] for name in keys.KEYS}), console.PROCESS: {}}

    monkeypatch.setattr(console, "key_to_paint", lambda tours, load: figures(0.1))
    monkeypatch.setattr(console, "key_to_paint_at_highest_load", lambda tours: figures(0.3))
    monkeypatch.setattr(console, "key_to_paint_on_folds", lambda tours, seconds: {})
    judged = aims.as_data({"console": [*console._key_tables(USUAL, lambda step: None)]})
    assert [aim["verdict"] for aim in judged if "W 5000" in aim["figure"]] == ["missed", "met"]


def test_a_number_rises_from_its_first_reading_to_its_last() -> None:
    assert terminal.rate_of_change([(10.0, 500), (10.5, 900), (12.0, 2_500)]) == 1_000


def test_a_wait_in_vain_names_the_expected_text_and_the_last_output(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    program = Mock(**{"poll.side_effect": [None, 1]})
    ending = terminal.Terminal(master=-1, program=program)
    monkeypatch.setattr(ending, "_read", lambda seconds: "\x1b[1mno such file\n")
    with pytest.raises(RuntimeError, match="'ready' was not painted; last output: 'no such file'"):
        ending.wait_for("ready")


def test_the_screen_is_the_same_wherever_the_output_is_cut() -> None:
    output = "\x1b[?25l\x1b[1;1Hone \x1b[38;5;1mtwo\x1b[0m\r\nthree\x1b[1;5HT\x1b[3;3H> four"
    for cut in range(len(output)):
        screen = ScreenText()
        screen.feed(output[:cut])
        screen.feed(output[cut:])
        assert screen.lines == ["one Two", "three", "  > four"]


def test_each_key_is_judged_against_the_same_key_in_an_idle_console(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def key_to_paint(tours: int, load: int) -> dict[str, object]:
        seconds = {name: [0.01] * tours for name in keys.KEYS}
        seconds["T"] = [0.2 if load else 0.1] * tours
        seconds["Tab"] = [0.04 if load else 0.01] * tours
        return {**keys.summarize(seconds), console.PROCESS: {"MiB": 1.0}}

    monkeypatch.setattr(console, "key_to_paint", key_to_paint)
    monkeypatch.setattr(console, "key_to_paint_at_highest_load", partial(key_to_paint, load=0))
    monkeypatch.setattr(console, "key_to_paint_on_folds", lambda tours, seconds: {})
    results = {"console": [*console._key_tables(USUAL, lambda step: None)]}
    missed = [aim["figure"] for aim in aims.as_data(results) if aim["verdict"] == "missed"]
    assert [name.partition("events/s, ")[2] for name in missed] == [
        "Tab, p95 ms",
        "all keys, slowest ms",
    ]
    measured = [step.name for step in keys.tour() if step.name]
    assert {*measured} == {*keys.KEYS}
    assert len(measured) * keys.TOURS >= 200
