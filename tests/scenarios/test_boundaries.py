"""`page_bytes` and `first_round` bring a short scenario to boundaries that take long to reach."""

import pytest

from paxos_engine import Lab, write_trace
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Promise
from paxos_engine.scenarios import perform
from paxos_engine.scenarios.parser import parse_scenario


def play(start, *steps):
    lines = [f'{key} = "a"' for key in ("id", "title", "question", "answer")]
    lines += ["[start]", start, *(f"[[step]]\n{step}" for step in steps)]
    return perform(parse_scenario("\n".join(lines), "mine.toml"))


def rounds(entries):
    return [entry.event.number.round for entry in entries if isinstance(entry.event, ev.Prepared)]


@pytest.mark.parametrize(
    ("start", "expected"),
    [('primary = "L1"', [255, 256]), ('from = "lab"', [255, 256]), ('from = "single"', [255])],
)
def test_numbers_begin_at_the_first_round(start, expected):
    performance = play(f"{start}\nfirst_round = 255", 'do = "claim L2"')
    assert rounds(performance.entries) == expected


def test_a_recording_replays_the_first_round(tmp_path):
    performance = play('primary = "L1"\nfirst_round = 99', 'do = "submit X at L1"')
    write_trace(tmp_path / "run.jsonl", performance.recording)
    lab = Lab.from_recording(tmp_path / "run.jsonl")
    assert rounds(lab.take_over("L2")) == [100]


def test_with_one_byte_each_vote_gets_a_page():
    steps = ['do = ["hold accepted *->*", "submit X at L1", "submit Y at L1"]']
    steps.append('when = "quiet"\ndo = "claim L2"')
    performance = play('primary = "L1"\npage_bytes = 1', *steps)
    sent = [e.event.body for e in performance.entries if isinstance(e.event, ev.Sent)]
    pages = [body for body in sent if isinstance(body, Promise) and body.reported]
    assert {(len(page.reported), page.final) for page in pages} == {(1, False), (1, True)}
