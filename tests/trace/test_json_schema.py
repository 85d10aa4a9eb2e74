"""The msgspec decoder accepts only what the general decoder accepts, with the same result."""

import json
import random
import re

import pytest

from paxos_engine.roles.events import AcceptedValue, Entry, Sent
from paxos_engine.roles.messages import Accepts, Replies, Reply, Requests
from paxos_engine.roles.values import NOOP, Batch, Command, ProposalNumber
from paxos_engine.scenarios import perform, shipped_scenario
from paxos_engine.trace.recording.json_codec import _decode_any, from_line, to_line
from paxos_engine.trace.recording.json_schema import decode_usual

NUMBER = ProposalNumber(3, 2)
COMMAND = Command("C1", 9, "é", 5, 1)

TOKEN = re.compile(rb'"[^"]*"|[\w.]+|\[[^][]*\]|\{[^{}]*\}')
REPLACEMENTS = (
    *(str(number).encode() for number in (0, 2**53, 2**63 - 1, 2**63, -(2**63) - 1, 10**30)),
    *(b"1.0", b"1e999", b"-0", b"01", b"NaN", b"true", b"null", b"[]", b"{}", b'""', b'"1"'),
    *(b'"\\ud800"', b'"\xed\xa0\x80"', b'"\xff"', b'"\t"', b'{"base64": "/wA="}'),
    *(b'[1, "L01"]', b'[1, "A1"]', b'[1, "L1", 1]', b'[1, "L9223372036854775808"]'),
    b'[{"client": "C1", "sequence": 1, "value": "x"}]',
    *(b'1, "new": "\xff"', b'1, "seq": 2', b'1, "event": "lost"', b'1, "kind": "nack"'),
)


@pytest.fixture(scope="module")
def entries() -> list[Entry]:
    """Return one entry of each frequent kind."""
    bodies = (
        Accepts(NUMBER, 1, (COMMAND, NOOP, Batch((COMMAND, COMMAND))), 0),
        Requests((COMMAND, COMMAND)),
        Replies((Reply("C1", 9, 4, "ok"),)),
    )
    found = [Entry(1, 0.5, "L2", Sent("L2.1", "A1", body, 0)) for body in bodies]
    found += perform(shipped_scenario("S04")).entries
    kinds = {type(getattr(entry.event, "body", entry.event)).__name__: entry for entry in found}
    rare = {"Header", "Promise", "Promised", "Restarted", "FaultsChanged", "CatchUpReply"}
    return [entry for kind, entry in kinds.items() if kind not in rare]


def test_frequent_events_need_no_fallback(entries: list[Entry]) -> None:
    for line in map(to_line, entries):
        assert repr(decode_usual(line)) == repr(_decode_any(line))


def test_both_decoders_agree_on_changed_lines(entries: list[Entry]) -> None:
    rng = random.Random(1)
    changed = []
    for line in map(to_line, entries):
        for token in TOKEN.finditer(line, 1):
            changed += [line[: token.start()] + new + line[token.end() :] for new in REPLACEMENTS]
        for at in range(len(line)):
            changed.append(line[:at] + rng.randbytes(rng.randrange(2)) + line[at + 1 :])
        pairs = [*json.loads(line).items()]
        changed += [json.dumps(dict(rng.sample(pairs, len(pairs) - 1))).encode() for _ in pairs]
    accepted = {line: entry for line in changed if (entry := decode_usual(line))}
    assert len(accepted) > 500
    for line, entry in accepted.items():
        assert repr(entry) == repr(_decode_any(line))


@pytest.mark.parametrize("value", [b"\xff", b"x", "\ud800"], ids=ascii)
def test_bytes_and_lone_surrogates_are_still_read(value: str | bytes) -> None:
    entry = Entry(1, 0.0, "A1", AcceptedValue(4, NUMBER, Command("C1", 9, value), 12))
    assert from_line(to_line(entry)) == entry


def test_entries_share_their_commands_up_to_a_limit(monkeypatch: pytest.MonkeyPatch) -> None:
    def decoded(command: Command) -> Command:
        return from_line(
            to_line(Entry(1, 0.0, "A1", AcceptedValue(4, NUMBER, command, 12)))
        ).event.value

    monkeypatch.setattr("paxos_engine.trace.recording.json_schema.MAX_CACHED_BYTES", 10_000)
    decoded(Command("C1", 0, "x" * 10_000))
    first = decoded(Command("C1", 1, "shared"))
    batch = Accepts(NUMBER, 1, (Batch((first, COMMAND)),), 0)
    sent = from_line(to_line(Entry(1, 0.5, "L2", Sent("L2.1", "A1", batch, 0))))
    assert sent.event.body.values[0].commands[0] is first is decoded(first)
    for sequence in (2, 3):
        decoded(Command("C1", sequence, "x" * 10_000))
    assert decoded(first) == first
    assert decoded(first) is not first
