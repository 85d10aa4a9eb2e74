"""A console uses the recording that it has open, whatever happens to its name."""

import gzip
import os
from pathlib import Path

import pytest

from paxos_engine import TraceFile, write_trace
from paxos_engine.lab import Lab, LabError
from paxos_engine.lab.what_if import what_if
from paxos_engine.scenarios import origins, perform, read_scenario, shipped_scenario
from paxos_tui.commands.play import _timeline
from tests.tui.driving import open_trace

RUN = Path("run.jsonl")


def record(path: Path, *, wrong: bool) -> Path:
    write_trace(path, perform(shipped_scenario("S20"), wrong).recording)
    return path


FATES = {
    "replaced": lambda: record(RUN, wrong=False),
    "renamed": lambda: RUN.rename("other"),
    "deleted": RUN.unlink,
    "piped": lambda: None,
}


@pytest.fixture(autouse=True)
def recording(monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(TraceFile, "is_growing", False)
    record(RUN, wrong=True)


def through_a_pipe() -> TraceFile:
    reading, writing = os.pipe()
    with open(writing, "wb") as pipe:
        pipe.write(gzip.compress(RUN.read_bytes()))  # so that it fits into the pipe's buffer
    with open(reading, "rb"):
        return TraceFile(f"/dev/fd/{reading}")


async def open_lab(console, key: str):
    await console.press(key)
    await console.until(lambda: console.app.timeline.takes_moves)
    return console.app.timeline.lab


async def use_everything(file: TraceFile, meanwhile) -> list[object]:
    """Return an explanation, the exports, the result of what if, and a saved branch."""
    origins._last_recording.clear()
    async with open_trace(file) as console:
        meanwhile()
        await console.press("escape", *["up"] * 6)
        assert "accept #3" in console.cursor_row(), console.screen()
        found = [await console.why("enter")]
        await console.press("escape")
        await console.press("y")
        await console.wait_for_status("Saved")
        await open_lab(console, "I")
        found.append(console.app.timeline.remark)
        await console.press("escape")
        await open_lab(console, "O")
        await console.press("S", "enter")
        await console.wait_for_text("To repeat it")
    (branch,) = Path().glob("lab-*.toml")
    found.append(perform(read_scenario(branch)).entries)
    for written in sorted(Path().glob("*la[bd]*")):
        found.append(written.read_bytes())
        written.unlink()
    assert len(found) == 7
    return found


@pytest.mark.slow
@pytest.mark.parametrize("fate", FATES)
async def test_everything_uses_the_open_recording(fate):
    expected = await use_everything(TraceFile(RUN), lambda: None)
    file = through_a_pipe() if fate == "piped" else TraceFile(RUN)
    assert await use_everything(file, FATES[fate]) == expected


async def test_the_lab_continues_a_replaced_run_and_refuses_an_overwritten_one():
    os.link(RUN, "same")
    async with open_trace(TraceFile(RUN), (80, 24)) as console:
        await console.press("escape")  # closes the violation
        record(RUN, wrong=False)
        assert (await open_lab(console, "O")).wrong_rule == "last-reply"
        await console.press("escape")
        Path("same").write_bytes(RUN.read_bytes())
        await console.press("O")
        await console.wait_for_status("cannot be read again: another program has overwritten")


@pytest.mark.parametrize("is_deleted", [False, True])
def test_a_played_branch_keeps_its_past_and_saves_no_branch_of_another(is_deleted):
    lab = Lab.from_recording(RUN, 190)
    message = lab.pending()[0].id
    branch, past = lab.save("branch")
    shown = _timeline(read_scenario(branch), False, None).origin
    expected = what_if(shown, message).lines
    past.rename("kept")
    if not is_deleted:
        record(past, wrong=False)
    again = Lab.from_scenario(shown)
    assert list(again.history(1)) == list(lab.history(1))
    assert what_if(shown, message).lines == expected
    with pytest.raises(LabError, match="no longer plays"):
        again.save("second")
    Path("kept").replace(past)
    assert perform(read_scenario(again.save("second")[0])).good
