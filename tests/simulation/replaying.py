"""Compares the recording of a simulated run with its replay."""

from pathlib import Path

from paxos_engine import Rules, read_past, read_trace
from paxos_engine.roles.assembly.config import RIGHT
from paxos_engine.trace.recording.json_codec import to_line


def first_difference(path: Path, rules: Rules = RIGHT) -> str:
    """Replay a recording and return the first line that differs."""
    written = [to_line(entry) for entry in read_trace(path) if entry.event.name != "turns"]
    past = read_past(path, rules)
    past._cache.clear()
    again = [to_line(e) for e in past.entries(0, past.newest) if e.event.name != "turns"]
    pairs = zip(written, again, strict=True)
    return next((f"{was!r}\n{now!r}" for was, now in pairs if was != now), "")
