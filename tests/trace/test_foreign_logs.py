"""Logs are read as ordinary loggers write them, and nothing relevant is skipped in silence."""

import json
import random
import re
from datetime import UTC, datetime, timedelta, timezone

import pytest

from paxos_engine import ClusterView, Place, Recording, TraceFile, TraceFormatError
from paxos_engine.checks.proposals import DEMANDED
from paxos_engine.distributed.events.process_logs import MergedRecording
from paxos_engine.trace.event_text import tell
from paxos_engine.trace.recording.files import DamagedFile
from tests.checks.foreign_logs import judged, judged_file, judged_files, outcome
from tests.checks.malformed_logs import everywhere, renamed, setting, without
from tests.trace.other_program import HEADER, by_process, encoded, run

EPOCH = 1_700_000_000
NOISE = [
    b"listening on :7001\n", b'{"level": "info", "msg": "got", "request": {"seq": 3}}\n',
    b"{'seq': 3}\n", b"42\n", b"\xff\xfe\n", b"{1 2 map[]}\n", b"\tat Main.run(Main.java:7)\n",
]  # fmt: skip
GC = {"t": 0, "node": "A1", "event": "gc"}


def short(**options):
    return run(commands=1, **options)


def entries(lines):
    return list(Recording(encoded(lines)))


def listing(names, lines):
    return [lines[0] | {"own": names}, *lines[1:]]


def written(files):
    return {name: encoded(lines) for name, lines in files.items()}


def message(kind):
    return [
        {
            "t": 0,
            "node": "L1",
            "event": "sent",
            "message": kind,
            "to": "L2",
            "after": 0,
            "kind": kind,
        },
        {"t": 0, "node": "L2", "event": "delivered", "message": kind, "from": "L1"},
    ]


# --- what loggers add ------------------------------------------------------------------------


@pytest.mark.parametrize("field", [{"level": "INFO"}, {"level": 30}, {"Level": "Information"}])
def test_the_level_of_a_logger_is_ignored(field):
    assert entries([line | field for line in short()]) == entries(short())
    header = HEADER | field | {"trace_level": "protocol"}
    assert entries([header])[0].event.level == "protocol"


def test_a_misspelt_trace_level_is_still_refused():
    with pytest.raises(TraceFormatError, match="its level is 'protocl'"):
        entries([HEADER | {"level": "protocl"}])


def moment(t):
    return datetime.fromtimestamp(EPOCH + t, UTC)


CLOCKS = {
    "seconds": lambda t: EPOCH + t,
    "milliseconds": lambda t: round((EPOCH + t) * 1e3),
    "microseconds": lambda t: (EPOCH + t) * 1e6,
    "nanoseconds": lambda t: round((EPOCH + t) * 1e9),
    "uptime": lambda t: 86_400 + t,
    "ISO": lambda t: moment(t).isoformat(),
    "changing zones": lambda t: (
        moment(t).astimezone(timezone(timedelta(hours=round(t * 1e3)))).isoformat()
    ),
    "Go": lambda t: f"{moment(t):%Y-%m-%dT%H:%M:%S.%f}000Z",
    "Python": lambda t: f"{moment(t):%Y-%m-%d %H:%M:%S,%f}"[:-3],
}


@pytest.mark.parametrize("clock", CLOCKS)
def test_times_count_from_the_first_line_with_the_time_of_day(clock):
    lines = short()[:6]
    timed = [line | {"t": CLOCKS[clock](line["t"])} for line in lines]
    assert entries(timed) == entries(lines)
    assert [entry.t for entry in entries([HEADER, *timed[1:3]])] == [0, 0, 0.001]
    assert entries(renamed("", "t", "timestamp")(timed)) == entries(lines)


def test_a_time_beyond_any_clock_is_refused():
    assert "'t' should be" in judged(setting("", "t", -1e308)(short())).why_unchecked


def test_files_that_begin_at_different_times_keep_their_distance():
    files = {
        node: [
            HEADER | {"t": EPOCH + t},
            {"t": EPOCH + t, "node": node, "event": "timer", "due": []},
        ]
        for node, t in (("A1", 7), ("A2", 2))
    }
    assert [entry.t for entry in MergedRecording(written(files))] == [0, 0, 5]


def test_equal_json_values_are_one_value_and_others_are_two():
    rng = random.Random(0)

    def as_object(command):
        count = command["sequence"]
        forms = [{"op": "add", "by": [count]}, {"by": [float(count)], "op": "add"}]
        return command | {"value": rng.choice(forms)}

    change = everywhere({"value", "command"}, as_object)
    lines = setting("applied", "state", 7)(change(run(commands=2)))
    assert judged(everywhere({"result"}, lambda old: {"ok": True})(lines)).verdict == "safe"
    next(line for line in lines if line["event"] == "accepted")["value"]["value"]["by"] = [1.5]
    assert judged(lines).violations[0].kind == "number shared"


def test_a_binary_value_stays_binary_among_the_fields_of_a_logger():
    command = {"client": "C1", "sequence": 1, "value": {"base64": "AA=="}}
    line = {"node": "C1", "event": "submitted", "client": "C1", "sequence": 1, "command": command}
    _, submitted = entries([HEADER, line | {"time": moment(0).isoformat()}])
    assert submitted.event.command.value == b"\0"


def test_other_output_is_counted_wherever_it_stands():
    header, *rest = encoded(short())
    judgement = judged_file([*NOISE, header, *rest[:5], *NOISE, *rest[5:], b"^C"])
    assert (judgement.verdict, judgement.other_lines) == ("safe", 2 * len(NOISE) + 1)
    files = written(by_process(short()))
    judgement = judged_files({name: [NOISE[0], *lines] for name, lines in files.items()})
    assert (judgement.verdict, judgement.other_lines) == ("safe", len(files))


@pytest.mark.parametrize(
    "line",
    [
        b'INFO {"seq": 99, "event": "accepted"}\n',
        b'{"msg": "{\\"seq\\": 99, \\"event\\": \\"accepted\\"}"}\n',
        b'[{"seq": 99, "event": "accepted"}]\n',
        b'{"Event": "accepted"}\n',
        b'{"seq": 99, "type": "accepted"}\n',
        b'{"seq": 99, "t": 0.\n',
        b'{"level": "in',
        b"{",
    ],
)
def test_what_may_be_an_entry_is_not_other_output(line):
    assert judged_file([*encoded(short()), line]).damage


def test_a_log_that_is_all_other_output_is_not_checked():
    files = {name: [*encoded([HEADER]), *NOISE] for name in ("a", "b")}
    assert judged_file(files["a"]).why_unchecked.startswith("line 2: this line is left out")
    assert judged_files(files).why_unchecked.startswith("a, line 2: this line is left out")


@pytest.mark.parametrize("seed", range(3))
def test_no_content_of_a_field_ends_in_another_error(seed):
    rng = random.Random(seed)
    contents = [
        None,
        True,
        -1,
        10**400,
        1e308,
        "",
        "0001-01-01",
        [],
        [[]],
        {},
        {"value": {}},
        "\ud800",
    ]
    lines = [*short(), GC, *message("ping"), HEADER]
    for _ in range(150):
        line = rng.choice(lines)
        changed = line | {rng.choice([*line, "seq", "level", "own"]): rng.choice(contents)}
        recording = Recording(encoded(listing(["gc", "ping"], [HEADER, changed])))
        assert len(list(recording)) <= 2


# --- a program's own events and messages -----------------------------------------------------


@pytest.mark.parametrize("judge", [judged, lambda lines: judged_files(written(by_process(lines)))])
def test_unknown_names_are_not_checked_until_the_header_that_is_shown_lists_them(judge):
    lines = [*short(), GC, GC, *message("sync_request")]
    advice = judge(listing(["old"], lines)).why_unchecked
    names = json.loads(re.search(r'"own": (.*)', advice)[1])
    assert names == ["old", "gc", "sync_request"]
    judgement = judge(listing(names, lines))
    assert (judgement.verdict, judgement.own_events, judgement.left_out) == ("safe", 2, 0)
    assert judgement.rules == judge(short()).rules


@pytest.mark.parametrize("names", [[], ["ping", "gc"]])
def test_an_unknown_name_hides_no_wrong_proposal(names):
    header, *rest = run(commands=2, bug="ignores reports")
    lines = listing(names, [header, GC, *message("ping"), *rest])
    assert judged(lines).cause.violation.rule == DEMANDED


def test_a_listed_name_may_be_one_of_ours_unless_the_verdict_rests_on_it():
    for name, lines, verdict in (
        ("heartbeat", message("heartbeat"), "safe"),
        ("timer", [{"event": "timer"}, {"event": "timer", "seq": "a"}], "safe"),
        ("promise", message("promise"), "not checked"),
        ("accepted", [{"event": "accepted"}], "not checked"),
        ("decided", [GC | {"event": "decided", "instance": 1, "value": "x"}], "not checked"),
    ):
        assert judged(listing([name], [*short(), *lines])).verdict == verdict, name


COLLIDING = [
    GC | {"event": "rejected"},
    *message("nack"),
    GC | {"node": "A3"},
    *message("heartbeat"),
]


@pytest.mark.parametrize("judge", [judged, lambda lines: judged_files(written(by_process(lines)))])
def test_one_message_has_the_whole_list_even_if_some_names_are_ours(judge):
    lines = [*short(), *COLLIDING, GC | {"event": "timer", "node": "A2"}]
    first = judge(listing(["old"], lines))
    assert first.verdict == "not checked"
    names = json.loads(re.search(r'"own": (.*)', first.why_unchecked)[1])
    assert sorted(names) == ["gc", "heartbeat", "nack", "old", "rejected", "timer"]
    assert judge(listing(names, lines)).verdict == "safe"


@pytest.mark.parametrize(
    ("kind", "missing", "own"),
    [("nack", "after", ("nack",)), ("nack", "to", ()), ("promise", "after", ())],
)
def test_a_malformed_message_is_named_and_the_list_is_offered_if_it_helps(kind, missing, own):
    sent, _ = message(kind)
    del sent[missing]
    damage = judged([HEADER, sent]).damage
    assert damage.reason.startswith(f"sent of kind '{kind}' lacks '{missing}'")
    assert damage.own == own


def test_the_list_is_not_offered_for_a_vote_a_wrong_seq_or_our_own_recording():
    for lines in (
        encoded([HEADER, GC | {"event": "accepted"}, GC]),
        [*encoded(short()), encoded([HEADER, GC])[1]],
        encoded([HEADER | {"ports": {}}, *COLLIDING]),
    ):
        assert judged_file(lines).damage.own == ()


@pytest.mark.parametrize("more", [[], COLLIDING])
def test_what_all_files_lack_for_want_of_the_list_is_said_once(more):
    recording = MergedRecording(written({name: [HEADER, GC, *more] for name in "abc"}))
    list(recording)
    (omission,) = recording.omissions
    assert omission.startswith("has 3 events that this version does not know")
    assert omission.count('"own": ["gc"') == 1
    assert ("a, line 3 (rejected lacks" in omission) == ("2 other files" in omission) == bool(more)


def test_a_decision_is_shown_without_a_number_or_source_that_it_lacks():
    claim = {"t": 0, "node": "L1", "event": "decided", "instance": 1, "value": None}
    view = ClusterView()
    for entry in entries([HEADER, claim]):
        view.apply(entry)
    assert tell(entry.event).endswith("is chosen for instance 1")
    assert view.matrix.cell("L1", 1).number_text == ""


def test_a_decision_in_other_words_gets_our_word():
    lines = [*short(), GC | {"event": "commit", "slot": 1}]
    assert '"event": "learned"' in judged(lines).why_unchecked


@pytest.mark.parametrize("names", [[], ["step"]])
def test_files_of_which_nearly_nothing_is_read_are_not_safe(names):
    files = by_process(listing(names, setting("", "event", "step")([HEADER, *[dict(GC)] * 9])))
    assert judged_files(written(files)).why_unchecked.startswith("p1.jsonl, line 2: this line")


def test_votes_cannot_be_listed_away():
    lines = without("learned", "applied", "answered")(short(level="protocol"))
    lines = listing(["vote"], setting("accepted", "event", "vote")(lines))
    assert "no line is a vote" in judged(lines).why_unchecked


def test_a_message_of_ones_own_orders_the_files():
    sent, delivered = message("ping")
    files = {"a": [HEADER, delivered], "b": [HEADER, sent | {"t": 5}]}
    names = [entry.event.name for entry in MergedRecording(written(files))]
    assert names == ["header", "sent_own", "delivered"]


# --- restarts --------------------------------------------------------------------------------


def life(round_, kept=None, t=0, mark=None):
    """Return a life in which A1 promises `round_`, after it has found the promise of `kept`."""
    number = [round_, "L1"]
    span = {"from_instance": 1, "to_instance": 1, "reported": [], "compacted": 0}
    lines = [
        {"event": "promised", "number": number, **span, "mark": round_},
        {"event": "synced", "mark": round_, "records": 1, "bytes": 0},
    ]
    if kept is not None:
        held = {"promised": [kept, "L1"], "accepted": 0, "applied": 0, "mark": mark or round_ - 1}
        lines.insert(0, {"event": "restarted", **held})
    timed = (line | {"t": t + step, "node": "A1"} for step, line in enumerate(lines))
    return encoded([HEADER | {"t": t}, *timed])


@pytest.mark.parametrize(("kept", "verdict"), [(2, "safe"), (1, "departs")])
def test_a_restarted_process_appends_or_begins_another_file(kept, verdict):
    first = life(1)
    second = life(2, kept=1)
    third = life(3, kept)
    assert outcome(judged_file([*first, *second, *third])) == verdict
    assert outcome(judged_file([*first, *second[1:], *third[1:]])) == verdict, "without headers"
    judgement = judged_files({"idle": first[:1], "a": third, "b": first, "c": second})
    assert outcome(judgement) == verdict
    if verdict == "departs":
        last = judgement.departures[0].proof[-1]
        assert (last.file, last.line) == ("a", 2)


def test_time_goes_on_after_a_restart():
    for first, second, end in ((0, 0, 3), (0, 5, 7), (EPOCH, EPOCH + 5, 7)):
        files = {"a": life(1, t=first), "b": life(2, kept=1, t=second)}
        assert list(Recording(files["a"] + files["b"]))[-1].t == end
        assert list(MergedRecording(files))[-1].t == end


def test_a_restart_without_its_line_is_safe_if_nothing_is_wrong():
    assert judged_file(life(1) + life(2)).verdict == "safe"
    judgement = judged_files({"a": life(2), "b": life(1)})
    assert (judgement.verdict, judgement.leads) == ("safe", [])


def test_two_runs_are_not_taken_for_one_that_chose_twice():
    first = short(level="protocol")
    second = everywhere({"sequence"}, lambda old: 2)(first)
    later = [line | {"t": EPOCH} for line in second]
    for judgement in (
        judged_file(encoded(first) + encoded(second)),
        judged_files(written({"a": first, "b": later})),
    ):
        assert judgement.verdict == "not checked"
        assert '"event": "restarted"' in judgement.slip


def test_files_in_a_guessed_order_prove_no_violation():
    files = {"idle": life(1)[:1], "a": life(1), "b": life(2, kept=1), "c": life(3, kept=1, mark=1)}
    assert "b and c: one process wrote both" in judged_files(files).why_unchecked
    files["c"] = life(3, kept=1, mark=1, t=EPOCH)
    assert outcome(judged_files(files)) == "departs"


def test_a_restart_hides_no_missing_or_repeated_line():
    header, restarted, promised, synced = life(2, kept=1)
    assert "1 entry is missing" in judged_file([*life(1), header, restarted, synced]).why_unchecked
    again = restarted.replace(b'"seq": 1', b'"seq": 2')
    assert "repeats the header" in judged_file([*life(1), again]).why_unchecked
    torn = {"a": [*life(1), promised[:30]], "b": life(3, kept=2)}
    assert "a is damaged at line 4" in judged_files(torn).why_unchecked


def test_a_loss_that_the_sender_logs_does_not_join_two_processes():
    sent, delivered = message("ping")
    lost = delivered | {"event": "lost", "reason": "refused"}
    timer = {"t": 0, "node": "L2", "event": "timer", "due": []}
    files = {"a": listing(["ping"], [HEADER, sent, lost]), "b": [HEADER, timer]}
    assert not MergedRecording(written(files)).decoder.caveats.unclear_restart
    assert judged_files(written(files)).verdict == "safe"


def test_a_restart_must_keep_the_cluster():
    other = encoded([HEADER | {"leaders": ["L1"]}])
    assert "'leaders' is ['L1']" in judged_file(life(1) + other).why_unchecked


def test_an_error_early_in_one_of_several_files_is_reported():
    def failing():
        yield from life(1)
        raise DamagedFile("a wrong checksum")

    recording = MergedRecording({"a": failing(), "b": encoded([HEADER])})
    assert len(list(recording)) == 4
    assert str(recording.damage) == "damaged at line 4: a wrong checksum"


def test_such_a_file_can_be_read_from_any_line(tmp_path):
    path = tmp_path / "log"
    path.write_bytes(b"".join([*NOISE, *life(1, t=EPOCH), *NOISE, *life(2, 1, EPOCH + 9)]))
    file = TraceFile(path)
    reader = file.read(file.start)
    places = [Place(reader.line, entry) for entry in reader]
    assert len(places) == 5
    for count, place in enumerate(places, 1):
        assert list(file.read(place)) == [later.entry for later in places[count:]]
