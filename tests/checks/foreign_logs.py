"""Has the log of another program judged, in each layout of files."""

from __future__ import annotations

from paxos_engine import Recording
from paxos_engine.checks.offline import judge_recording
from paxos_engine.distributed.events.process_logs import MergedRecording
from tests.checks.other_designs import lives
from tests.trace.other_program import MESSAGE_EVENTS, encoded


def judged(lines):
    return judged_file(encoded(lines))


def judged_file(written):
    return judge_recording(lambda: Recording(written))


def judged_files(files):
    return judge_recording(lambda: MergedRecording(files))


def judged_without_messages(lines):
    header, *rest = (line for line in lines if line["event"] not in MESSAGE_EVENTS)
    return judged([header | {"level": "protocol"}, *rest])


def judged_as_appended_files(lines):
    files = {
        name: [line for life in own for line in encoded(life)] for name, own in lives(lines).items()
    }
    return judged_files(files)


def judged_as_a_file_for_each_life(lines):
    """The names sort against the order of the lives."""
    files = {
        f"{name}-{99 - count}": encoded([line | {"t": line["t"] + 1.7e9} for line in life])
        for name, own in lives(lines).items()
        for count, life in enumerate(own)
    }
    return judged_files(dict(sorted(files.items())))


LAYOUTS = (
    judged,
    judged_without_messages,
    judged_as_appended_files,
    judged_as_a_file_for_each_life,
)
