"""Exports of a part of a run, and screenshots."""

import random
from pathlib import Path
from xml.etree import ElementTree

import pytest
from textual.app import App
from textual.widgets import Static

from paxos_tui.console.handlers import seek
from paxos_tui.console.screenshot import screenshot
from paxos_tui.picture import mermaid
from paxos_tui.picture.plain import rows_of
from paxos_tui.picture.selection import Span, parse_span, select_events, select_instances
from tests.bundled_scenarios import played
from tests.file_modes import mode_of, usual_umask
from tests.recorded_traces import TRACES
from tests.tui.command import call
from tests.tui.driving import open_trace
from tests.tui.lab_driving import open_lab

GAP = str(TRACES / "gap.jsonl")


def test_a_range_can_be_written_in_many_ways() -> None:
    rng = random.Random(1)
    for _ in range(200):
        first, last = sorted(rng.randrange(10 ** rng.randint(1, 9)) for _ in range(2))
        form = rng.choice(["{}-{}", " #{} to #{} ", "{}..{}", "{:,} - {:,}"])
        assert parse_span(form.format(first, last)) == (first, last)
        assert parse_span(f"#{first}") == (first, first)


def test_an_instance_comes_with_its_request_its_phase_one_and_the_failures_in_between() -> None:
    rows = [*rows_of(played("S04").entries)]
    third, fourth = (select_instances(rows, Span(n, n)) for n in (3, 4))
    for selected, value in ((third, "X"), (fourth, "Y")):
        assert {row.subject for row in selected if row.what in ("request", "accept")} == {value}
        assert {"request", "prepare", "promise", "accepted"} <= {row.what for row in selected}
    assert "fails" in [row.what for row in third]
    assert "fails" not in [row.what for row in fourth]


def test_a_range_of_events_has_the_rows_in_progress() -> None:
    rows = [*rows_of(played("S04").entries)]
    selected = [*select_events(rows, Span(rows[5].end, rows[8].seq))]
    assert selected[-4:] == rows[5:9]
    assert rows[0] not in selected


def test_replay_warns_of_a_long_diagram_and_prints_a_part(monkeypatch) -> None:
    whole = call("replay", GAP, "--mermaid").stdout
    monkeypatch.setattr(mermaid, "MAX_CHARACTERS", len(whole) - 1)
    done = call("replay", GAP, "--mermaid")
    assert done.stdout == whole
    assert "choose a part with --instance or --events" in done.stderr
    for part in ("--instance=1", "--events=1-150"):
        done = call("replay", GAP, "--mermaid", part)
        assert "accept #35;1 " in done.stdout
        assert "Mermaid" not in done.stderr


@pytest.mark.parametrize(
    ("options", "reason"),
    [
        ("--instance 3", "needs --ladder or --mermaid"),
        ("--ladder --instance 999", "no rows found for --instance 999"),
        ("--ladder --events 9-4", "lower number first: 4-9"),
        ("--ladder --instance 3,4", "such as 4 or 4-9"),
    ],
)
def test_a_bad_selection_is_refused(options: str, reason: str) -> None:
    done = call("replay", GAP, *options.split())
    assert (done.returncode, done.stdout) == (2, "")
    assert reason in done.stderr


@pytest.mark.slow
@pytest.mark.parametrize(
    ("open_console", "mode"), [(lambda: open_trace("gap"), 0o600), (open_lab, 0o644)]
)
async def test_only_the_exports_of_a_real_run_are_private(open_console, mode, tmp_path) -> None:
    with usual_umask():
        async with open_console() as console:
            await console.press("end", "y")
            await console.wait_for_status("Saved ")
            console.app.handlers.display.screenshot()
    modes = {path.suffix: mode_of(path) for path in tmp_path.glob("paxos-tui*.*")}
    assert modes == {".txt": mode, ".mmd": mode, ".svg": mode}


@pytest.fixture
def slow_seeks(monkeypatch):
    """Leave all the work of a seek to the key after it."""
    monkeypatch.setattr(seek, "WORK_SECONDS", 0.0)
    monkeypatch.setattr(seek, "YIELD_SECONDS", 1_000.0)
    monkeypatch.setattr(seek.SeekHandler, "tick", lambda *_: None)


@pytest.mark.slow
async def test_an_export_during_a_seek_has_all_rows_up_to_its_target(tmp_path, request) -> None:
    async with open_trace("gap") as console:
        await console.press("end", "y")
        await console.wait_for_status("Saved ")
        await console.press("home")
        request.getfixturevalue("slow_seeks")
        await console.tap("end")
        assert console.app.timeline.is_seeking
        await console.tap("y")
        await console.until(lambda: len(list(tmp_path.glob("*.txt"))) == 2)
    first, second = (path.read_text(encoding="utf-8") for path in tmp_path.glob("*.txt"))
    assert first == second


@pytest.mark.slow
@pytest.mark.parametrize("key", ["y", "Y", "ctrl+y", "enter"])
async def test_a_key_that_reads_the_cursor_waits_for_the_end_of_a_long_seek(
    key, request, monkeypatch
) -> None:
    async with open_trace("gap") as console:
        await console.press("home")
        request.getfixturevalue("slow_seeks")
        monkeypatch.setattr(seek, "MAX_WAIT_SECONDS", 0.0)
        await console.tap("end")
        await console.tap(key)
        assert "still on its way" in console.last_message()
        done = []
        for handler, method in (
            ("display", "export_rows"),
            ("display", "save_range"),
            ("display", "copy"),
            ("explain", "here"),
        ):
            found = getattr(console.app.handlers, handler)
            monkeypatch.setattr(found, method, lambda: done.append(console.app.timeline.is_at_end))
        console.app.time._seek_and_paint(60)
        await console.next_frame()
        assert done == [True]


@pytest.mark.slow
async def test_a_waiting_key_does_not_take_the_focus_from_a_later_filter(request, monkeypatch):
    async with open_trace("gap") as console:
        await console.press("home")
        request.getfixturevalue("slow_seeks")
        monkeypatch.setattr(seek, "MAX_WAIT_SECONDS", 0.0)
        for key in ("end", "enter", "slash"):
            await console.tap(key)
        console.app.time._seek_and_paint(60)
        await console.next_frame()
        await console.press("p")
        assert console.app.timeline.log.filter_text == "p"


@pytest.mark.slow
async def test_the_console_warns_of_a_long_diagram_and_saves_a_part(tmp_path, monkeypatch) -> None:
    part = call("replay", GAP, "--mermaid", "--instance", "1").stdout
    monkeypatch.setattr(mermaid, "MAX_CHARACTERS", len(part))
    async with open_trace("gap") as console:
        await console.press("y")
        await console.wait_for_status("Too long for Mermaid")
        await console.press("Y", "1", "9", "9", "enter")
        await console.wait_for_question("There are no rows for instance 199.")
        await console.press("backspace", "backspace", "enter")
        await console.wait_for_status("Saved ")
        assert "Too long" not in console.last_message()
    assert (tmp_path / "paxos-tui-ladder-instance-1.mmd").read_text(encoding="utf-8") == part


async def test_a_screenshot_keeps_the_cells_of_the_screen_and_links_nothing() -> None:
    app: App[None] = App()
    async with app.run_test(size=(20, 2)) as pilot:
        await app.mount(Static("a<&b東京cd", markup=False))
        await pilot.pause()
        svg = screenshot(app)
    assert "https:" not in svg.partition("<style>")[2]
    space = ElementTree.fromstring(svg).get("{http://www.w3.org/XML/1998/namespace}space")
    assert space == "preserve", "or librsvg drops the spaces at the ends of a text"
    places = {
        text.text: (float(text.attrib["x"]), float(text.attrib["textLength"]))
        for text in ElementTree.fromstring(svg).iterfind(".//*[@textLength]")
    }
    four_cells = places["a<&b"][1]
    assert places["東京"] == (four_cells, four_cells)
    assert places["cd"][0] == 2 * four_cells


@pytest.mark.parametrize("options", ["--ladder", "--mermaid", "--ladder --instance 9"])
def test_an_export_says_that_the_recording_is_damaged(options: str, tmp_path: Path) -> None:
    lines = Path(GAP).read_bytes().splitlines(keepends=True)
    damaged = tmp_path / "damaged.jsonl"
    damaged.write_bytes(b"".join([*lines[:30], b"{oops\n", *lines[30:]]))
    assert "damaged at line 31" in call("replay", str(damaged), *options.split()).stderr
