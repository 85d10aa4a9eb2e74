"""Helpers that are right are not blamed for the mistakes of the lines that use them."""

from __future__ import annotations

from pathlib import Path

import pytest

from benchmarks.paxos_variants import variant
from paxos_engine.grader.narration import narrate
from paxos_engine.grader.program import Program
from paxos_tui.commands.reports.grade import _changes
from tests.grader.files import line_with
from tests.grader.scripts import L1_ASKS, L1_WINS, L2_ASKS, L2_WINS, play

pytestmark = pytest.mark.usefixtures("forked_children")

FORGETS = f"{L1_ASKS}, {L2_ASKS}, crash A2, {L1_WINS}, {L2_WINS}"
OLD_PROMISE = (
    f"L1, prepare L1 A2, promise A2 L1, {L2_ASKS}, {L2_WINS}, L1, prepare L1 A1, promise A1 L1,"
    f" L1, prepare L1 A1, promise A1 L1, {L1_WINS}"
)
LATE_PROMISE = (
    f"{L1_ASKS}, accept L1 A1, {L2_ASKS}, accept L2 A2, prepare L2 A1, promise A1 L2,"
    " accept L2 A3, accepted A2 L2, accepted A3 L2"
)
LOWER_VOTE = (
    f"{L1_ASKS}, {L2_ASKS}, accept L2 A1, accept L2 A3, accept L1 A1, L1, prepare L1 A1,"
    f" promise A1 L1, prepare L1 A2, promise A2 L1, {L1_WINS}"
)
ONE_VOTE = f"{L1_ASKS}, accept L1 A1, accepted A1 L1, accepted A1 L1"

CASES = {
    "a field is loaded from the wrong key": (
        "state_machine",
        {
            "saved or Stable()": "load(saved) if saved else Stable()",
            "class Acceptor:": "def load(data):\n    promised = data[1]  # here\n"
            "    return Stable(promised, *data[1:])\n\nclass Acceptor:",
            "save(self.state)\n            self.node.promise": (
                "save([[*self.state.promised], self.state.voted, self.state.value])\n"
                "            self.node.promise"
            ),
        },
        FORGETS,
        "not restored",
    ),
    "a log is counted whole": (
        "sets",
        {"self.promises if each[0] == ballot}": "self.promises}  # here"},
        OLD_PROMISE,
        "stale promise",
    ),
    "a log is counted by message": (
        "message_log",
        {'{m["from"] for m in messages}) > len(self.node.acceptors) // 2': "messages) > 1  # here"},
        ONE_VOTE,
        "repeated vote",
    ),
    "a late promise picks again": (
        "tables",
        {" and number not in self.values:": ":  # here"},
        LATE_PROMISE,
        "proposes again",
    ),
    "a vote leaves the promise in a dict as it is": (
        "tables",
        {
            'self.disk["promised"] = number\n        self.disk["votes"][number] = value': (
                'self.disk["votes"][number] = value  # here'
            ),
            'last = max(self.disk["votes"], default=(0, 0))': (
                'last = [(0, 0), *self.disk["votes"]][-1]'
            ),
        },
        LOWER_VOTE,
        "vote is no promise",
    ),
    "the last report wins": (
        "state_machine",
        {"if voted > attempt.highest:": "if value:  # here"},
        f"{L1_ASKS}, accept L1 A1, {L2_ASKS}, {L2_WINS}, L1, prepare L1 A2, promise A2 L1,"
        f" prepare L1 A1, promise A1 L1, {L1_WINS}",
        "wrong report",
    ),
    "a helper ignores the number that it is given": (
        "state_machine",
        {" or number != self.attempt.number:": ":  # here"},
        f"{L1_ASKS}, accept L1 A1, {L1_ASKS}, accepted A1 L1, accept L1 A2, accepted A2 L1",
        "stale vote",
    ),
    "a helper is given the wrong messages": (
        "message_log",
        {'self.current("accepted")):': 'self.current("promise")):  # here'},
        ONE_VOTE,
        "small quorum",
    ),
    "a reset of several attributes misses one": (
        "integers",
        {"self.sent, self.oks, self.acks = None, {}, []": "self.sent, self.oks = None, {}  # here"},
        f"{L1_ASKS}, accept L1 A1, accepted A1 L1, {L1_ASKS}, accept L1 A2, accepted A2 L1",
        "kept vote",
    ),
    "old votes count for a number that was saved too early": (
        "integers",
        {
            "        self.node.save(self.seen)\n": "",
            "        self.n = self.seen =": "        self.node.save(self.seen)  # here\n"
            "        self.n = self.seen =",
            "self.node.learn(self.sent)": "self.node.learn(self.sent or self.node.value)",
        },
        f"{L1_ASKS}, accept L1 A2, {L2_ASKS}, accept L2 A2, accept L2 A3, crash L2, L2,"
        " accepted A2 L2, accepted A3 L2",
        "saved early",
    ),
    "a restart makes up a number without a value": (
        "integers",
        {
            "[-1, -1, None]": "[-1, -1, None]\n        self.n_a = self.n_p  # here",
            "= number, value": "= number, value or self.node.value",
        },
        f"{L2_ASKS}, accept L2 A1, accept L2 A2, crash A3, L1, L1, prepare L1 A3, promise A3 L1,"
        f" prepare L1 A1, promise A1 L1, {L1_WINS}",
        "false report",
    ),
    "a vote for the same value is not noted": (
        "integers",
        {
            "self.n_p, self.n_a, self.v_a = saved or [-1, -1, None]": (
                'self.n_p, self.disk = -1, {"vote": (-1, None)}'
            ),
            "            self.node.save([self.n_p, self.n_a, self.v_a])\n": "",
            "promise(n, self.n_a, self.v_a)": 'promise(n, *self.disk["vote"])',
            "self.n_p, self.n_a, self.v_a = n, n, v\n            self.node.save([n, n, v])": (
                'self.n_p = n\n            if v != self.disk["vote"][1]:  # here\n'
                '                self.disk["vote"] = n, v'
            ),
        },
        f"{L1_ASKS}, accept L1 A1, {L2_ASKS}, accept L2 A3, {L1_ASKS}, {L1_WINS}, L1,"
        f" prepare L1 A1, promise A1 L1, prepare L1 A3, promise A3 L1, {L1_WINS}",
        "vote not noted",
    ),
    "defaults replace the saved counter": (
        "integers",
        {
            "class Proposer:": "class Store:\n    def __init__(self, saved, **defaults):\n"
            "        self.data = {**(saved or {}), **defaults}  # here\n\nclass Proposer:",
            "self.seen = saved or 0": "self.db, self.seen = Store(saved, last=0), 0",
            "self.n = self.seen = (self.seen //": 'self.n = (self.db.data["last"] //',
            "self.node.save(self.seen)": (
                'self.db.data["last"] = self.n\n        self.node.save(self.db.data)'
            ),
        },
        f"{L1_ASKS}, {L1_WINS}, crash L1, L1, accepted A1 L1, accepted A2 L1",
        "not restored",
    ),
    "a nack lowers the counter through a helper": (
        "integers",
        {
            "self.seen = max(self.seen, n_p)": "self.note(min(n, n_p))  # here\n\n"
            "    def note(self, seen):\n        self.seen = seen",
        },
        f"L1, {L2_ASKS}, prepare L1 A3, accept L2 A3, {L1_ASKS}, {L1_WINS}, nack A3 L1, L1,"
        f" prepare L1 A3, promise A3 L1, promise A1 L1, {L1_WINS}",
        "number repeated",
    ),
    "the wrong collection is counted": (
        "tables",
        {"(self.votes[number]):": "(self.promises[number]):  # here"},
        ONE_VOTE,
        "other answer",
    ),
}


@pytest.mark.parametrize(("style", "edits", "script", "kind"), CASES.values(), ids=CASES)
def test_the_line_at_fault_is_named(tmp_path: Path, style, edits, script, kind) -> None:
    (path := tmp_path / "mine.py").write_text(variant(edits, style))
    with Program(path) as program:
        story = play(program, script)
        assert story is not None
        focus = narrate(program, story).focus
    assert (focus.kind, focus.line) == (kind, line_with(path, "# here")), focus.detail


def test_only_the_changed_fields_of_an_object_are_shown() -> None:
    before = {"a": "Try(phase=<Phase.ONE: 1>, best=Vote(n=0, v='é'), seen={'A1'})", "b": "1"}
    after = {"a": "Try(phase=<Phase.TWO: 2>, best=Vote(n=3, v='é'), seen={'A1'})", "b": "(2"}
    assert dict(_changes(before, after)) == {
        "a.phase": "<Phase.TWO: 2>",
        "a.best.n": "3",
        "b": "(2",
    }
