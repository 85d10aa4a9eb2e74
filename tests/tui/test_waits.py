"""Going to a moment of a recording reads only that far, and long work shows its true share."""

import contextlib
import gzip
import io
import os
import random
import re
from concurrent.futures import CancelledError
from pathlib import Path

import pytest
from click.testing import CliRunner

from paxos_engine import ClusterConfig, read_past, read_trace, write_trace
from paxos_engine.journal.codec import JournalError, compress_block, encode
from paxos_engine.lab import Lab, LabError
from paxos_engine.lab.what_if import what_if
from paxos_engine.roles.events import Delivered, Entry, Failed, Sent, TimerRanOut, TurnsTaken
from paxos_engine.roles.messages import Accept, Prepare
from paxos_engine.scenarios import origins
from paxos_tui.cli import cli
from paxos_tui.commands.replay import open_timeline
from paxos_tui.commands.shared.progress import progress_bar
from tests.file_reads import watch_reads
from tests.runtime.driving import new_cluster
from tests.virtual_time import current_runner

EARLY = 200

SMALL_LIMITS = {
    "paxos_engine.journal.block_reader.CHUNK": 50,
    "paxos_engine.journal.past.CACHED_ENTRIES": 300,
    "paxos_engine.lab.later_actions.MAX_COMMANDS": 3,
    "paxos_engine.progress.CHUNK": 50,
    "paxos_engine.simulation.past_cut.CHUNK": 50,
    "paxos_engine.trace.recording.files.MAX_UNVERIFIED_BYTES": 2_048,
    "paxos_engine.trace.recording.files.READ_BYTES": 2_048,
    "paxos_engine.trace.recording.plain.log.PROGRESS_EVERY": 50,
    "paxos_tui.commands.reports.explain.FATE_ENTRIES": 100,
    "paxos_tui.commands.reports.explain.FIRST_TURNS_LINES": 300,
    "paxos_tui.commands.reports.ladder.LOOKAHEAD_ENTRIES": 100,
    "paxos_tui.commands.shared.traces.UPDATE_EVERY": 50,
    "paxos_tui.picture.plain.LOOKAHEAD_ENTRIES": 100,
    "paxos_tui.timeline.cursor.SEARCH_ENTRIES": 20,
    "paxos_tui.timeline.timeline.CHUNK": 50,
}
"""With these, a few thousand events behave like a long recording."""


@pytest.fixture(scope="module")
def lines(tmp_path_factory) -> list[bytes]:
    path = tmp_path_factory.mktemp("waits") / "run.jsonl"
    with new_cluster(ClusterConfig(acceptors=3, record=path, seed=1)) as cluster:
        for number in range(70):
            cluster.submit(f"set k {number}").result(30)
            current_runner().sleep(0.03)
    return path.read_bytes().splitlines(keepends=True)


@pytest.fixture(autouse=True)
def small_limits(monkeypatch, tmp_path) -> None:
    monkeypatch.chdir(tmp_path)
    for name, value in SMALL_LIMITS.items():
        monkeypatch.setattr(name, value)


@pytest.fixture
def reads(monkeypatch) -> list[int]:
    """Return the offsets at which files are read."""
    offsets = []
    watch_reads(monkeypatch, lambda offset, data: offsets.append(offset))
    return offsets


@pytest.fixture
def shares(monkeypatch) -> list[float]:
    """Return the shares that commands pass to their bar."""
    found = []
    bar = contextlib.nullcontext(lambda done, total: found.append(done / total))
    reports = (f"reports.{name}" for name in ("check", "explain", "ladder", "scenarios"))
    for module in ("shared.traces", *reports):
        monkeypatch.setattr(f"paxos_tui.commands.{module}.progress_bar", lambda label: bar)
    return found


def write(lines: list[bytes], form=bytes, at: int = EARLY) -> Path:
    """Write the finished recording `run`, and `branch.toml`, which continues it `at` an event."""
    origins._last_recording.clear()
    Path("branch.toml").write_text(
        'id = "b"\ntitle = "t"\nquestion = "q"\nanswer = "a"\n'
        f'[start]\nfrom = "run"\nat = {at}\n[[step]]\ndo = "fail A1"\nsay = "s"\n[expect]\n',
        encoding="utf-8",
    )
    path = Path("run")
    path.write_bytes(form(b"".join(lines)))
    os.utime(path, (0, 0))
    return path


def run(command: str) -> str:
    result = CliRunner().invoke(cli, command.split())
    assert result.exit_code == 0, result.output
    return result.output


def seek(method: str, target: float) -> int:
    timeline = open_timeline([Path("run")])
    getattr(timeline, method)(target)
    timeline.finish_seek()
    return timeline.seq


def lose_an_accept(progress=None) -> list[str]:
    sent = (it for it in read_trace("run") if it.seq > EARLY and isinstance(it.event, Sent))
    accept = next(it for it in sent if isinstance(it.event.body, Accept))
    return what_if("run", accept.event.message, progress, at=accept.seq).lines


def assert_rises(shares: list[float]) -> None:
    """Assert that a bar moves from its start to its end, and is full at most once."""
    assert shares == pytest.approx(sorted(shares), abs=0.02)
    assert shares[0] < 0.2
    assert shares[-1] > 0.7
    assert max(shares[:-1]) < 1


EARLY_JOBS = {
    "lab": lambda: Lab.from_recording("run", EARLY).chosen(),
    "what if": lose_an_accept,
    "play": lambda: run("play branch.toml --headless"),
    "explain --at": lambda: run(f"explain run --node A1 --at {EARLY}"),
    "explain --event": lambda: run(f"explain run --event {EARLY}"),
    "ladder": lambda: run(f"replay run --ladder --events 1-{EARLY}"),
    "event": lambda: seek("go_to_event", EARLY),
    "time": lambda: seek("go_to_time", 0.4),
    "instance": lambda: seek("go_to_instance", 3),
    "notable event": lambda: seek("go_to_event_of_interest", 1),
}


@pytest.mark.quick_one_in(7)
@pytest.mark.parametrize("job", EARLY_JOBS)
def test_what_follows_a_moment_is_not_read(job, lines, reads):
    outcomes = []
    for length in (len(lines) // 2, len(lines)):
        write(lines[:length])
        reads.clear()
        outcomes.append((EARLY_JOBS[job](), len(reads)))
    assert reads
    assert outcomes[0] == outcomes[1]


@pytest.mark.parametrize("form", ["--ladder --width 200", "--mermaid"])
def test_a_range_of_events_shows_the_fate_of_a_very_late_message(form, lines, monkeypatch):
    entries = list(read_trace(write(lines[:700])))
    sent = (it for it in entries if isinstance(it.event, Sent))
    prepare = next(it for it in sent if isinstance(it.event.body, Prepare))
    arrivals = (it for it in entries if isinstance(it.event, Delivered))
    arrival = next(it for it in arrivals if it.event.message == prepare.event.message)
    entries.insert(600, entries.pop(arrival.seq))
    write_trace("run", (Entry(seq, it.t, it.node, it.event) for seq, it in enumerate(entries)))
    command = f"replay run {form} --events {prepare.seq}"
    printed = run(command)
    monkeypatch.setattr("paxos_tui.picture.plain.LOOKAHEAD_ENTRIES", len(entries))
    assert printed == run(command)
    assert "later" in printed


def test_explain_does_not_search_a_whole_file_for_its_rules(lines, reads):
    path = write([line.replace(b"wrong_rules", b"other") for line in lines])
    EARLY_JOBS["explain --at"]()
    assert max(reads) < path.stat().st_size / 4


@pytest.mark.slow
def test_a_jump_in_one_gzip_block_does_not_look_for_its_end_again(lines, reads):
    path = write(lines, gzip.compress)
    timeline = open_timeline([path])
    while timeline.work_once():
        pass
    reads.clear()
    timeline.go_to_event(EARLY)
    timeline.finish_seek()
    timeline.log.go_to_row_of_instance(3)
    assert max(reads) < path.stat().st_size * 0.7


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(4))
def test_a_lab_is_the_same_as_after_reading_everything(seed, lines):
    rng = random.Random(seed)
    path = write(lines[: rng.randrange(700, 1_000)])
    whole = read_past(path)
    for at in rng.sample(range(500), 2):
        labs = [Lab.from_recording(path, at), Lab.from_past(whole, at)]
        for lab in labs:
            lab.do("power-cut A1", "restart A1", "run-on")
        assert labs[0].entries == labs[1].entries


def test_inputs_are_found_however_late_they_were_recorded(lines, monkeypatch):
    monkeypatch.setattr("paxos_engine.simulation.past_cut.MAX_WRITER_LAG", 0)  # no second try
    entries = list(read_trace(write(lines[:900])))
    for entry in [it for it in entries if isinstance(it.event, TurnsTaken)]:
        empty = TurnsTaken(compress_block(encode([])), entry.event.setting)
        entries[entry.seq] = Entry(entry.seq, entry.t, entry.node, empty)
        entries.append(Entry(len(entries), entries[-1].t, entry.node, entry.event))
    write_trace("late", entries)
    assert Lab.from_recording("late", 700).chosen() == Lab.from_recording("run", 700).chosen()


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize("seed", range(3))
def test_the_past_of_a_saved_branch_is_read_only_as_far_as_needed(seed, lines, reads):
    rng = random.Random(seed)
    _, saved = Lab.from_recording(write(lines), rng.randrange(1_200, 1_500)).save(Path("saved"))
    write_trace("plain", read_trace(saved))
    at = rng.randrange(EARLY)
    reads.clear()
    labs = [Lab.from_recording(name, at) for name in ("plain", "run")]
    assert max(reads) < Path("plain").stat().st_size / 2
    for lab in labs:
        lab.do("power-cut A1", "restart A1", "run-on")
    assert labs[0].entries == labs[1].entries


@pytest.mark.parametrize("damage", [b'{"seq": 9', b"\x00\xff\n"])
def test_damage_is_named_when_the_reading_arrives_there(damage, lines):
    path = write([*lines[:900], damage])
    assert Lab.from_recording(path, EARLY).begins >= EARLY
    with pytest.raises(LabError, match=r"run is .*line 901"):
        Lab.from_recording(path, 950)


@pytest.mark.parametrize("damage", [b"", b'{"seq": 9'])
def test_what_if_says_when_damage_has_hidden_the_rest(damage, lines, monkeypatch):
    monkeypatch.setattr("paxos_engine.lab.later_actions.MAX_COMMANDS", 100)
    write([*lines[:500], damage])
    said = " ".join(lose_an_accept())
    assert ("left out" in said, "damaged at line 501" in said) == (bool(damage), bool(damage))


def test_the_lab_does_not_call_a_run_quiet_whose_last_inputs_are_missing(lines):
    sent = (it for it in read_trace(write(lines)) if isinstance(it.event, Sent))
    accept = next(it for it in sent if it.seq > 500 and isinstance(it.event.body, Accept))
    lab = Lab.from_recording(write(lines[: accept.seq + 1]))
    assert lab.note.startswith("The recorded inputs end at event")
    assert Lab.from_recording(write(lines)).note.startswith("No message was under way")


def test_undecodable_inputs_are_named_each_time_that_they_are_reached(lines):
    path = write(lines)
    entries = list(read_trace(path))
    late = next(it for it in entries[900:] if isinstance(it.event, TurnsTaken))
    entries[late.seq] = Entry(late.seq, late.t, late.node, TurnsTaken(b"no block"))
    write_trace(path, entries)
    with pytest.raises(JournalError) as whole:
        read_past(path)
    assert Lab.from_recording(path, EARLY).begins >= EARLY
    for at in (1_500, None):
        with pytest.raises(LabError, match=re.escape(str(whole.value))):
            Lab.from_recording(path, at)


def test_a_cancelled_reading_can_go_on(lines):
    def cancel(done: int, total: int) -> None:
        raise CancelledError

    path = write(lines)
    Lab.from_recording(path, EARLY)
    with pytest.raises(CancelledError):
        Lab.from_recording(path, 900, cancel)
    assert Lab.from_recording(path, 900).chosen() == Lab.from_past(read_past(path), 900).chosen()


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize(
    "command",
    [
        "explain run --node A1",
        "explain run --event 600",
        "replay run --chart",
        "replay run --ladder",
        "replay run --mermaid --events 1-600",
        "play branch.toml --headless --record copy",
        "play branch.toml --ladder",
    ],
)
def test_a_command_has_one_bar(command, lines, shares):
    write(lines[:1_200], at=800)
    run(command)
    assert_rises(shares)


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize(
    "form", [bytes, gzip.compress, lambda data: data.decode().encode("utf-16")]
)
def test_the_bar_follows_any_form_of_file(form, lines, shares):
    write(lines, form)
    run("check run")
    assert_rises(shares)


def test_the_bar_goes_on_during_the_check_of_linearizability(lines, shares):
    write(lines)
    run("check run")
    assert_rises(shares)
    assert shares[-1] > 0.9, "reading alone fills four fifths"


def test_the_bar_spans_both_passes_over_plain_logs(shares):
    vote = '{"node": "%s", "event": "accepted", "instance": %d, "ballot": 1, "value": "x"}\n'
    for node in "abc":
        Path(node).write_text("".join(vote % (node, n) for n in range(300)), encoding="utf-8")
    run("check a b c")
    assert_rises(shares)


@pytest.mark.quick_one_in(4)
@pytest.mark.parametrize(
    "job",
    [
        lambda progress: Lab.from_recording("run", 800, progress),
        lambda progress: Lab.from_recording("run", None, progress),
        lambda progress: Lab.from_scenario("branch.toml", progress=progress),
        lose_an_accept,
    ],
    ids=["moment", "end", "branch", "what if"],
)
def test_the_lab_has_one_bar(job, lines):
    write(lines[:1_200], at=800)
    found = []
    job(lambda done, total: found.append(done / total))
    assert_rises(found[:-1])  # the turn at the cut may reach into one more chunk


@pytest.mark.slow
def test_a_far_seek_of_unknown_length_does_not_read_what_follows(lines, reads):
    header = next(read_trace(write(lines)))
    events = [Failed() if seq == 6_000 else TimerRanOut(()) for seq in range(1, 12_000)]
    write_trace("run", [header, *(Entry(seq, 0, "A1", it) for seq, it in enumerate(events, 1))])
    assert seek("go_to_event_of_interest", 1) == 6_000
    assert max(reads) < Path("run").stat().st_size * 0.7


@pytest.mark.slow
@pytest.mark.parametrize("form", [bytes, gzip.compress])
def test_a_seek_shows_its_own_share(lines, form):
    timeline = open_timeline([write(lines[:1_500], form)])
    timeline.halt()
    for target in (700, None, 450):
        if target:
            timeline.go_to_event(target)
        else:
            timeline.go_to_now()
        found = []
        while timeline.is_seeking:
            found.append(timeline.seek_percent / 100)
            timeline.work_once()
        assert_rises(found)


def test_the_share_of_end_is_true_before_the_lines_are_counted(lines):
    timeline = open_timeline([write(lines)])
    timeline.halt()
    timeline.go_to_now()
    while timeline.cursor.index.place.line < len(lines) / 2:
        timeline.work_once()
    assert 40 < timeline.seek_percent < 60


class FakeTerminal(io.StringIO):
    """Text in memory that claims to be a terminal."""

    def isatty(self) -> bool:
        return True


@pytest.mark.real_time
@pytest.mark.parametrize(
    ("reports", "shown"),
    [([(5, 5)], "99%"), ([(4, 5), (1, 5)], "reading again"), ([(2_000, 0)], "2,000 events")],
)
def test_only_a_terminal_gets_the_bar_and_only_until_it_is_closed(reports, shown, monkeypatch):
    monkeypatch.setenv("TERM", "xterm")
    terminal = FakeTerminal()
    pipe = io.StringIO()
    for stream in (terminal, pipe):
        with contextlib.redirect_stderr(stream):
            with progress_bar("reading") as bar:
                for report in reports:
                    bar(*report)
            bar(1, 2)
    assert shown in terminal.getvalue()
    assert "50%" not in terminal.getvalue()
    assert not pipe.getvalue()
