"""The end of a file that still grows is not the end of its run."""

from paxos_engine import TraceFile
from tests.lab.busy_run import busy_recording
from tests.tui.driving import open_trace


async def test_commands_got_no_answer_only_once_the_file_stops_growing(tmp_path, monkeypatch):
    data = busy_recording()
    path = tmp_path / "run.jsonl"
    path.write_bytes(data[: data.rindex(b"\n", 0, data.rindex(b'"answered"')) + 1])
    monkeypatch.setattr(TraceFile, "is_growing", True)
    async with open_trace(TraceFile(path)) as console:
        assert console.view.pending
        assert "no answer" not in console.status()
        monkeypatch.setattr(TraceFile, "is_growing", False)
        await console.wait_for_status("got no answer")
