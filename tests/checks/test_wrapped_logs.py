"""Events that a logger has wrapped get the verdict of the unwrapped log, or none."""

import json
import random

import pytest

from paxos_engine import judge_trace
from paxos_engine.trace.recording.plain import wrapped_lines
from tests.checks.foreign_logs import judged_plain
from tests.checks.plain_logs import accepted, chosen, overruled, promised
from tests.checks.voting_runs import Run, plain_files
from tests.work_budget import seeds


def loguru(message, extra):
    record = {"extra": extra, "line": 5, "message": message, "template": message}
    return {"text": f"INFO | {message} {extra}\n", "record": record}


LOGGERS = {
    "tracing": lambda it: {"level": "INFO", "fields": it, "target": "paxos", "span": {"from": 1}},
    "tracing, as text": lambda it: {"fields": {"message": json.dumps(it)}},
    "loguru": lambda it: loguru("step", it),
    "loguru, as text": lambda it: loguru(json.dumps(it), {"node": "host"}),
    "winston": lambda it: {"level": "info", "message": it, "seq": 1},
    "a formatter": lambda it: {"message": json.dumps(it), "rtt": float("inf")},
    "slog": lambda it: {"source": {"file": "main.go"}, "msg": f"paxos: {json.dumps(it)}"},
}
each_logger = pytest.mark.parametrize("wrap", LOGGERS.values(), ids=LOGGERS)

*START, BAD_VOTE = overruled()


def without_instance(line):
    return {key: content for key, content in line.items() if key != "instance"}


def random_log(seed):
    """Return the files of a run, in which one line may be wrong, and the size of its cluster."""
    run = Run(seed, length=100)
    files = [[json.loads(line) for line in file] for file in plain_files(run, run.steps)]
    changes = [{}, {"value": "é\\"}, {"value": "y", "event": "acept"}, {"ballot": None}]
    if votes := [line for file in files for line in file if line["event"] == "accepted"]:
        run.rng.choice(votes).update(run.rng.choice(changes))
    if run.rng.random() < 0.5:
        files = [[line for file in files for line in file]]
    return files, {"acceptors": len(run.nodes), "phase2": run.phase2}


@each_logger
def test_a_wrapped_log_is_recognised_and_keeps_its_line_numbers(wrap, tmp_path):
    lines = [{"message": "starting"}, *map(wrap, overruled())]
    (tmp_path / "log").write_text("\n".join(map(json.dumps, lines)))
    judgement = judge_trace(tmp_path / "log")
    assert judgement.verdict == "violated"
    assert judgement.violations[0].evidence == (4, 5, 9)


@seeds(25, 2_000)
def test_wrapping_changes_nothing_in_the_judgement(seeds):
    verdicts = set()
    for seed in seeds:
        files, size = random_log(seed)
        rng = random.Random(seed)
        wrapped = [map(rng.choice([*LOGGERS.values()]), file) for file in files]
        expected = judged_plain(*files, **size)
        assert judged_plain(*wrapped, **size) == expected, seed
        verdicts.add(expected.verdict)
    assert verdicts == {"safe", "violated", "not checked"}


@seeds(200, 10_000)
def test_damage_leads_to_no_false_verdict(seeds):
    for seed in seeds:
        rng = random.Random(seed)
        events, verdict = rng.choice([(overruled(), "violated"), (overruled(new="x"), "safe")])
        wrap = rng.choice([*LOGGERS.values()])
        lines = [f"{json.dumps(wrap(event))}\n".encode() for event in events]
        at = rng.randrange(len(lines))
        cut = rng.randrange(2, len(lines[at]))
        head = lines[at][:cut]
        lines[at] = rng.choice([head, head + b"\n", head + b"\n" + lines[at][cut:], lines[at][:-1]])
        assert judged_plain(lines).verdict in (verdict, "not checked"), seed


UNREAD_FIELD = "the event is inside a field that `check` does not read"


@pytest.mark.parametrize(
    ("wrap", "cause"),
    [
        (lambda it: {"body": it}, UNREAD_FIELD),
        (lambda it: {"msg": it}, UNREAD_FIELD),
        (lambda it: {"message": it, "src": "n1"}, "with 'src', this wrapped event may be a"),
        (lambda it: {"message": it, "source": "app"}, "with 'source',"),
        (lambda it: {"message": it, "senderId": 1}, "with 'senderId',"),
        (lambda it: {"message": it | {"from": 1}}, "with 'from',"),
        (lambda it: loguru("step", it | {"sender": 1}), "with 'sender',"),
        (lambda it: {"message": it, "node": "the receiver"}, "with another 'node' outside"),
        (lambda it: {"message": it, "meta": {"from_peer": 1}}, "with 'from_peer',"),
        (lambda it: {"message": it, "meta": {"event": "received"}}, "a second event stands"),
        (lambda it: {"fields": it, "span": it}, "a second event stands outside 'fields'"),
        (lambda it: {"message": it, "To": {"id": 1}}, "with 'To',"),
        (lambda it: {"fields": {"message": json.dumps(it), "peer": 1}}, "with 'peer',"),
        (lambda it: loguru(json.dumps(it), {"from": 1}), "with 'from',"),
        (lambda it: loguru("step", {"extra": it}), "the event in 'record.extra' is nested"),
        (lambda it: {"message": str(it)}, "the event in 'message' is nested further, or not JSON"),
        (lambda it: {"log": json.dumps(it) + "\n", "stream": "stdout"}, UNREAD_FIELD),
        (lambda it: {"_PID": "7", "MESSAGE": json.dumps(it)}, UNREAD_FIELD),
    ],
)
def test_what_may_be_a_message_or_a_part_of_a_line_is_refused(wrap, cause):
    judgement = judged_plain(map(wrap, overruled()))
    assert judgement.why_unchecked.startswith(f"line 1: {cause}")


@each_logger
@pytest.mark.parametrize("key", ["node", "instance"])
@pytest.mark.parametrize("is_in_span", [False, True])
def test_a_refusal_names_the_field_outside_the_wrapper(wrap, key, is_in_span):
    lines = []
    for event in overruled():
        outside = {key: event.pop(key)}
        lines.append(wrap(event) | ({"span": outside} if is_in_span else outside))
    assert judged_plain(lines).why_unchecked.startswith(f"line 1: {key!r} stands outside")


def test_a_message_without_a_node_is_skipped_in_the_span_of_a_node():
    events = [*chosen(), {"event": "accepted", "from": "b", "instance": 0}]
    assert judged_plain({"fields": it, "span": {"node": "a"}} for it in events).verdict == "safe"


@each_logger
@pytest.mark.parametrize(
    ("layout", "cause"),
    [
        ("node-1  | %s\n", "'node-1  | ' stands before"),
        ("12:00:01 {main} %s\n", "'12:00:01 {main} ' stands before"),
        ("\x1b[32m%s\n", r"'\x1b[32m' stands before"),
        ("%s +2ms\n", "' +2ms' stands after"),
    ],
)
def test_a_refusal_quotes_the_text_around_the_object(wrap, layout, cause):
    judgement = judged_plain((layout % json.dumps(wrap(it))).encode() for it in overruled())
    assert judgement.why_unchecked.startswith(f"line 1: {cause}")


@each_logger
@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_a_byte_order_mark_changes_nothing(wrap, encoding):
    text = "".join(f"{json.dumps(wrap(it))}\r\n" for it in overruled())
    assert judged_plain([text.encode(encoding)]) == judged_plain(overruled())


@pytest.mark.parametrize("name", ["accepted", "acept"])
def test_a_refusal_names_both_wrappers_of_a_file(name):
    lines = [*({"message": it} for it in START), {"fields": BAD_VOTE | {"event": name}}]
    cause = "line 8: this event is wrapped in 'fields', but others in 'message'"
    assert judged_plain(lines).why_unchecked.startswith(cause)


@seeds(50, 2_000)
def test_a_refusal_cites_the_one_event_that_is_not_wrapped(seeds):
    for seed in seeds:
        rng = random.Random(seed)
        lines = [*map(rng.choice([*LOGGERS.values()]), START)]
        at = rng.randint(0, len(lines))
        lines.insert(at, rng.choice([BAD_VOTE, {"event": "shutdown"}]))
        assert f"but the one in line {at + 1} is not" in judged_plain(lines).why_unchecked, seed


@pytest.mark.parametrize(
    "line",
    [
        {"message": START[-1], "also": BAD_VOTE},
        {"message": "accepted", "data": BAD_VOTE},
        {"fields": BAD_VOTE},
        {"fields": BAD_VOTE | {"event": "accept"}},
        {"message": BAD_VOTE | {"event": "accept"}, "peer": 0},
        {"message": 'event="decided" node=c value=y'},
        {"message": "decided", "node": "c", "instance": 0, "value": "y"},
        {"message": without_instance(START[-1]), "span": {"instance": 1}},
        {"message": promised("c", 2, None)[0], "from_instance": 1},
        {"message": json.dumps(BAD_VOTE)[:16], "instance": "host"},
        f'{{"message": {json.dumps(BAD_VOTE)}, "message": {json.dumps(START[-1])}}}\n'.encode(),
    ],
)
def test_a_line_that_would_lose_something_is_refused(line):
    judgement = judged_plain([*({"message": it} for it in START), line])
    assert judgement.verdict == "not checked"
    assert judgement.why_unchecked.startswith("line 8: ")


@pytest.mark.parametrize(
    ("spans", "verdict"),
    [
        ({"span": {"instance": 0}}, "not checked"),
        ({"spans": [{"instance": 0}, {"name": "step"}]}, "not checked"),
        ({"span": {"name": "step"}, "spans": 2}, "violated"),
    ],
)
def test_flat_events_with_their_instance_in_a_span_are_no_single_decree(spans, verdict):
    assert judged_plain(without_instance(it) | spans for it in overruled()).verdict == verdict


def test_a_refused_line_does_not_set_the_wrapper_of_its_file():
    lines = [{"fields": BAD_VOTE, "from": "a"}, *({"message": it} for it in START)]
    assert judged_plain(lines).entries == len(START)


def test_a_span_may_repeat_the_instance():
    lines = [{"fields": it, "span": {"instance": 0}} for it in overruled()]
    assert judged_plain(lines).verdict == "violated"


@each_logger
@pytest.mark.parametrize("name", ["acept", 7])
def test_a_file_with_only_a_misspelt_vote_is_not_skipped(wrap, name):
    misspelt = accepted("c", 2, "y")[0] | {"event": name}
    judgement = judged_plain(map(wrap, chosen()), [wrap(misspelt)])
    assert "has the fields of a vote" in judgement.why_unchecked


@each_logger
def test_without_any_instance_a_violation_is_not_checked(wrap):
    assert judged_plain(wrap(without_instance(it)) for it in chosen()).verdict == "safe"
    judgement = judged_plain(wrap(without_instance(it)) for it in overruled())
    assert judgement.verdict == "not checked"
    assert "the logger's own fields may hold the instance" in judgement.why_unchecked


@pytest.mark.parametrize("event", [*promised("d", 1), {"event": "started"}])
def test_one_unwrapped_event_in_any_file_leaves_all_others_wrapped(event):
    judgement = judged_plain(({"fields": it} for it in overruled()), [event])
    assert "in 'fields', but the one in node1.jsonl, line 1 is not" in judgement.why_unchecked


def test_the_search_for_a_wrapper_ends_at_the_first_unwrapped_event():
    lines = (json.dumps(it).encode() for it in chosen())
    assert wrapped_lines.find_wrapping({"log": lines}).wrappers == {}
    assert len(list(lines)) == len(chosen()) - 1


@each_logger
@pytest.mark.parametrize("key", ["from", "src", "sender", "to"])
def test_a_message_with_its_peer_inside_the_field_is_no_vote(wrap, key):
    def verdict(message):
        return judged_plain(map(wrap, [*START, message])).verdict

    late = accepted("c", 1)[0] | {key: "a"}
    assert verdict(late) == "not checked"
    assert verdict(late | {"event": "received"}) == "safe"
