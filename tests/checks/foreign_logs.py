"""Has the log of another program judged, in each layout of files."""

import json
import tempfile
from pathlib import Path

from paxos_engine import Recording
from paxos_engine.checks.offline import judge_recording
from paxos_engine.checks.voting.plain_form import judge_plain_log
from paxos_engine.distributed.events.process_logs import MergedRecording
from paxos_engine.trace.recording.pinned_file import PinnedFile
from tests.checks.other_designs import lives
from tests.trace.other_program import MESSAGE_EVENTS, encoded


def findings(judgement):
    """Return the departures and the violations of a log, those with the earliest line first."""
    found = [*(departure.violation for departure in judgement.departures), *judgement.violations]
    return sorted(found, key=lambda finding: max(finding.evidence))


def outcome(judgement):
    """Return the verdict, or "departs" if only departures keep it from being "safe"."""
    return "departs" if judgement.only_departs else judgement.verdict


def judged(lines, **options):
    return judged_file(encoded(lines), **options)


def judged_file(written, **options):
    return judge_recording(lambda: Recording(written), **options)


def judged_files(files, **options):
    return judge_recording(lambda: MergedRecording(files), **options)


def judged_plain(*files, **options):
    """Judge a plain log. Each file is a list of lines, which are bytes or objects."""
    pinned = {}
    with tempfile.TemporaryDirectory() as folder:
        for count, lines in enumerate(files):
            path = Path(folder, f"node{count}.jsonl")
            path.write_bytes(b"".join(map(_as_bytes, lines)))
            pinned[path.name] = PinnedFile(path)
        return judge_plain_log(pinned, **options)


def _as_bytes(line):
    return line if isinstance(line, bytes) else f"{json.dumps(line)}\n".encode()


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
