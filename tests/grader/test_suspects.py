"""Helpers that are right are not blamed for the mistakes of the lines that use them."""

from pathlib import Path

import pytest

from benchmarks.grading.paxos_variants import Edits, variant
from paxos_engine.grader.narration import Focus, narrate
from paxos_engine.grader.program import Program
from paxos_tui.grade_report.node_state import _changes
from tests.grader.files import line_with
from tests.grader.scripts import ALONE, L1_ASKS, L1_WINS, L2_ASKS, L2_WINS, asks, play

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
X_THEN_Y = f"{L1_ASKS}, {L1_WINS}, {L2_ASKS}, {L2_WINS}"
TWO_REPORTS = f"{L1_ASKS}, accept L1 A1, {L2_ASKS}, {L2_WINS}, {L1_ASKS}, {L1_WINS}"

SETTER = {
    "    def on_prepare": "    def commit(self, state):\n        self.state = state\n"
    "        self.node.save(state)\n\n    def on_prepare",
    "self.state = Stable(number, number, value)": "self.commit(Stable(number, number, value))",
}
COUNTER = {
    "self.sent, self.oks, self.acks = None, {}, []": (
        "self.sent, self.oks, self.acks, self.count = None, {}, [], 0"
    ),
    "self.oks[acceptor] = (n_a, v_a)": (
        "self.oks[acceptor] = (n_a, v_a)\n            self.count = len(self.oks)"
    ),
    "self.node.accept(self.n, self.sent)": "self.node.accept(self.n, self.sent)  # here",
    "self.acks.append(acceptor)": "self.acks.append(acceptor)\n            self.count += 1",
}
REFUSALS = {
    "self.oks, self.acks = {}, []": "self.oks, self.acks, self.noes = {}, [], set()",
    "self.seen = max(self.seen, n_p)": (
        "self.seen = max(self.seen, n_p)\n        self.noes.add(acceptor)"
    ),
    "if n == self.n:": "if n == self.n and acceptor not in self.noes:",
    "= None, {}, []": "= None, {}, []  # here",
}
REFUSED = f"L2, prepare L2 A1, {ALONE}"
ONE_VALUE_ONLY = {
    "        if n >= self.n_p:": "        if n < self.n_p:\n            return\n"
    "        if self.v_a in (None, v):  # here"
}
HAS_VOTED = (
    f"{asks('L2', 'A1', 'A3')}, accept L2 A1, L1, {asks('L1', 'A2', 'A3')}, accept L1 A2, {ALONE}"
)
PLAIN_AGAIN = {
    "PROPOSERS = 3": "PROPOSERS = 3\nNumber = __import__('collections').namedtuple('N', 'n rank')",
    "self.n_p, self.n_a, self.v_a = saved or [-1, -1, None]": (
        "self.n_p, self.n_a, self.v_a = saved[:3] if saved else [-1, -1, None]\n"
        "        self.top = saved[3] if saved else Number(0, 0)  # here"
    ),
    "self.n_p = n\n": "self.n_p, self.top = n, Number(self.top.n + 1, 1)\n",
    "self.n_a, self.v_a])": "self.n_a, self.v_a, tuple(self.top)])",
}
NOTE = {
    "if voted > attempt.highest:\n            attempt.highest, attempt.value = voted, value": (
        "self.note(attempt, voted, value)"
    ),
    "    def on_promise": "    def note(self, attempt, voted, value):\n        if value is None:\n"
    "            return\n        if voted > attempt.highest:\n"
    "            attempt.highest, attempt.value = voted, value\n\n    def on_promise",
}
TALLY = {
    "class Proposer:": "class Tally:\n    def __init__(self):\n"
    "        self.names = set()\n        self.size = 3\n\n"
    "    def add(self, name):\n        self.names.add(name)\n\nclass Proposer:",
    "self.sent, self.oks, self.acks = None, {}, []": "self.oks = {}\n        self.votes = Tally()",
    " and acceptor not in self.acks": "",
    "self.acks.append(": "self.votes.add(",
    "len(self.acks)": "len(self.votes.names)",
}
COMPARES = {
    "self.phase, attempt.agreed = Phase.ACCEPTING, []": (
        "attempt.agreed = []\n            self.phase == Phase.ACCEPTING  # here"
    )
}
RESTART = "L1, prepare L1 A1, crash A1, L2, prepare L2 A1"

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
        "forgotten",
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
        "forgotten",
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
    "refusals are kept": ("integers", REFUSALS, REFUSED, "not reset"),
    "a helper that resets misses one": (
        "integers",
        {
            "self.sent, self.oks, self.acks = None, {}, []": "self.reset()",
            "    def on_nack": "    def reset(self):\n        self.sent = None\n"
            "        self.oks.clear()  # here\n\n    def on_nack",
        },
        f"{L1_ASKS}, accept L1 A1, accepted A1 L1, {L1_ASKS}, accept L1 A2, accepted A2 L1",
        "kept vote",
    ),
    "a flag in a dict is kept": (
        "integers",
        {
            "self.n = self.sent = None": 'self.n, self.state = None, {"busy": False, "tries": 0}',
            "= None, {}, []": '= None, {}, []  # here\n        self.state["tries"] += 1',
            "if self.sent is None and": 'if not self.state["busy"] and',
            "            best, self.sent = -1,": '            self.state["busy"] = True\n'
            "            best, self.sent = -1,",
        },
        f"{L1_ASKS}, {ALONE}",
        "not reset",
    ),
    "votes are counted on from the promises": (
        "integers",
        {**COUNTER, "len(self.acks) >": "self.count >"},
        ONE_VOTE,
        "other answer",
    ),
    "the count of votes begins past the quorum": (
        "integers",
        {**COUNTER, "len(self.acks) > len(self.node.acceptors) / 2": "self.count == 2"},
        ALONE,
        "not reset",
    ),
    "promises and votes are one list": (
        "state_machine",
        {
            ", attempt.agreed = Phase.ACCEPTING, []": " = Phase.ACCEPTING  # here",
        },
        ALONE,
        "not reset",
    ),
    "two tallies are one object": (
        "integers",
        {
            "self.sent, self.oks, self.acks = None, {}, []": (
                "self.sent = None\n        self.oks = self.acks = {}  # here"
            )
        },
        ALONE,
        "not reset",
    ),
    "the phase stays the first": (
        "state_machine",
        {
            "self.phase, attempt.agreed = Phase.ACCEPTING, []": "attempt.agreed = []",
            "attempt.number, attempt.value)": "attempt.number, attempt.value)  # here",
        },
        ALONE,
        "not reset",
    ),
    "promises are filed by report": (
        "integers",
        {"self.oks[acceptor] = (n_a, v_a)": "self.oks[n_a] = (n_a, v_a)  # here"},
        ALONE,
        "not counted",
    ),
    "the accept has another number": (
        "integers",
        {"accept(self.n, self.sent)": "accept(self.n - 1, self.sent)  # here"},
        ALONE,
        "other number",
    ),
    "an earlier vote binds the acceptor": ("integers", ONE_VALUE_ONLY, HAS_VOTED, "accept refused"),
    "a number comes back as a plain tuple": ("integers", PLAIN_AGAIN, RESTART, "not restored"),
    "a proposal is not saved, so a late vote fails": (
        "sets",
        {
            "choice))\n            self.node.save((self.ballots, self.proposals))": (
                "choice))  # here"
            ),
        },
        f"{L1_ASKS}, {L1_WINS}, crash L1, accepted A1 L1, accepted A2 L1",
        "not saved",
    ),
    "a setter is given a state without the vote": (
        "state_machine",
        {**SETTER, "self.state.promised = number": "self.commit(Stable(number))  # here"},
        X_THEN_Y,
        "false report",
    ),
    "a setter saves before it stores": (
        "state_machine",
        {
            **SETTER,
            "self.state = state\n        self.node.save(state)": (
                "self.node.save(self.state)  # here\n        self.state = state"
            ),
            "value))\n            self.node.save(self.state)": "value))",
        },
        f"{L1_ASKS}, {L1_WINS}, crash A2, {L2_ASKS}, {L2_WINS}",
        "saved early",
    ),
    "the promise goes into a misspelt attribute": (
        "integers",
        {"self.n_p = n\n": "self.np = n  # here\n"},
        f"{L1_ASKS}, {L2_ASKS}, {L1_WINS}, {L2_WINS}",
        "promise not noted",
    ),
    "a case before the test of the number is no suspect": (
        "integers",
        {
            "        if n >= self.n_p:": "        match v:\n            case None:\n"
            "                return\n        if n >= self.n_p:",
            "self.n_p, self.n_a, self.v_a = n, n, v": "self.n_p, self.v_a = n, v  # here",
        },
        X_THEN_Y,
        "vote not noted",
    ),
    "the promise is reported as a vote": (
        "integers",
        {"promise(n, self.n_a, self.v_a)": "promise(n, self.n_p, self.v_a)  # here"},
        L1_ASKS,
        "false report",
    ),
    "its own number is noted as the highest report": (
        "state_machine",
        {"attempt.value = voted, value": "attempt.value = number, value  # here"},
        TWO_REPORTS,
        "wrong report",
    ),
    "a filter drops the report that an attempt holds": (
        "state_machine",
        {
            "        if voted > attempt.highest:\n": "",
            "    attempt.highest, attempt.value = voted, value": "attempt.refused.append(value)",
            "            self.phase, attempt.agreed =": (
                "            seen = [each for each in attempt.refused if each == 'Z']  # here\n"
                "            attempt.value = seen[0] if seen else self.node.value\n"
                "            self.phase, attempt.agreed ="
            ),
        },
        X_THEN_Y,
        "report ignored",
    ),
    "a constructor is not where a reset is missing": (
        "integers",
        {**TALLY, "prepare(self.n)": "prepare(self.n)  # here"},
        f"{L1_ASKS}, {ALONE}",
        "not reset",
    ),
    "a tally is given the number for the sender": (
        "integers",
        {
            **TALLY,
            "self.oks = {}": "self.sent, self.oks = None, {}",
            "add(acceptor)": "add(n)  # here",
        },
        ALONE,
        "not counted",
    ),
    "a test for an empty report is passed": (
        "state_machine",
        {**NOTE, "voted > attempt.highest:": "attempt.highest == (0, 0):  # here"},
        TWO_REPORTS,
        "wrong report",
    ),
    "a helper is given the attempt's number for the reported one": (
        "state_machine",
        {**NOTE, "self.note(attempt, voted, value)": "self.note(attempt, number, value)  # here"},
        TWO_REPORTS,
        "wrong report",
    ),
    "a refused value is noted": (
        "integers",
        {
            "        if n >= self.n_p:": "        self.v_a = v  # here\n        if n >= self.n_p:",
            "if number > best:": "if value:",
        },
        f"{L1_ASKS}, {L2_ASKS}, accept L2 A2, accept L2 A3, prepare L2 A1, accept L1 A1, L1,"
        f" prepare L1 A2, promise A2 L1, prepare L1 A1, promise A1 L1, {L1_WINS}",
        "false report",
    ),
    "a round has room for too few proposers": (
        "integers",
        {"PROPOSERS = 3": "PROPOSERS = 1  # here", "n > self.n_p": "n >= self.n_p"},
        f"L1, {L1_ASKS}, {L2_ASKS}, {L1_WINS}, {L2_WINS}",
        "shared number",
    ),
    "an answer that is filed under another number is not counted": (
        "tables",
        {"2 * len(answers) > len(self.node.acceptors)": "len(answers) > 0  # here"},
        f"{asks('L1', 'A2')}, {asks('L1', 'A1')}, accept L1 A1, accepted A1 L1",
        "small quorum",
    ),
    "the phase is compared, not set": ("state_machine", COMPARES, ALONE, "no effect"),
    "a flag is compared, not set": (
        "tables",
        {
            "self.round += 1": "self.round += 1\n        self.sent = False",
            "        if number not in self.promises:": "        if self.sent:",
            " and number not in self.values:": ":\n            self.sent == True  # here",
        },
        LATE_PROMISE,
        "no effect",
    ),
    "the value is compared, so None is proposed": (
        "",
        {"self.proposal = value or self.node.value": "self.proposal == value or 'X'  # here"},
        L1_ASKS,
        "error",
    ),
    "clear is not called": (
        "integers",
        {", self.acks = None, {}, []": " = None, {}\n        self.acks.clear  # here"},
        f"{L1_ASKS}, accept L1 A1, accepted A1 L1, {L1_ASKS}, accept L1 A2, accepted A2 L1",
        "no effect",
    ),
    "a helper that saves is not called": (
        "",
        {"= number\n        self.persist()": "= number\n        self.persist  # here"},
        FORGETS,
        "no effect",
    ),
    "a union is thrown away": (
        "",
        {"self.voters.add(acceptor)": "self.voters.union({acceptor})  # here"},
        ALONE,
        "no effect",
    ),
    "a statement without effect has no part in it": (
        "integers",
        {
            "self.acks.append(acceptor)": "self.acks.append(acceptor)\n            self.seen == n",
            "len(self.acks) > len(self.node.acceptors) / 2:": "len(self.acks) > 0:  # here",
        },
        ONE_VOTE,
        "small quorum",
    ),
}


def _focus(path: Path, style: str, edits: Edits, script: str) -> Focus:
    path.write_text(variant(edits, style))
    with Program(path) as program:
        counterexample = play(program, script)
        assert counterexample is not None
        return narrate(program, counterexample).focus


@pytest.mark.quick_one_in(35)
@pytest.mark.parametrize(("style", "edits", "script", "kind"), CASES.values(), ids=CASES)
def test_the_line_at_fault_is_named(tmp_path: Path, style, edits, script, kind) -> None:
    focus = _focus(path := tmp_path / "mine.py", style, edits, script)
    assert (focus.kind, focus.line) == (kind, line_with(path, "# here")), focus.detail


@pytest.mark.parametrize(
    ("decorator", "call", "result"),
    [
        ("", "self.ballot()", "self.n"),
        ("@property", "self.ballot", "self.n"),
        ("", "self.ballot()", "self.base() + 1"),
    ],
)
def test_a_helper_that_returns_the_number_has_not_chosen_the_value(
    tmp_path, decorator, call, result
):
    edits = {
        "    def on_timeout": f"    {decorator}\n    def ballot(self):\n        return {result}\n\n"
        "    def base(self):\n        return self.n - 1\n\n    def on_timeout",
        "if number > best:": "if number < best:  # here",
        "accept(self.n,": f"accept({call},",
    }
    focus = _focus(path := tmp_path / "mine.py", "integers", edits, X_THEN_Y)
    assert focus.line == line_with(path, "# here")


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("accept(self.n, self.sent)", "accept(self.ballot(), self.node.value)  # here"),
        ("learn(self.sent)", "learn({}.get(self.ballot(), self.node.value))  # here"),
        (
            "self.node.accept(",
            "if best < self.ballot():  # here\n"
            "                self.sent = self.node.value\n            self.node.accept(",
        ),
    ],
)
def test_the_line_that_misuses_the_number_or_the_value_is_blamed(tmp_path, old, new):
    helper = "    def ballot(self):\n        return self.n\n\n"
    edits = {"    def on_timeout": f"{helper}    def on_timeout", old: new}
    script = f"{X_THEN_Y}, accepted A2 L2, accepted A3 L2"
    focus = _focus(path := tmp_path / "mine.py", "integers", edits, script)
    assert focus.line == line_with(path, "# here")


def test_a_helper_that_returns_the_number_in_an_empty_report_is_blamed(tmp_path):
    edits = {
        "    def on_timeout": "    def pick(self):\n"
        "        return max([*self.oks.values(), (self.n, None)])  # here\n\n    def on_timeout",
        "self.node.accept(": "self.sent = self.pick()[1] or self.node.value\n"
        "            self.node.accept(",
    }
    focus = _focus(path := tmp_path / "mine.py", "integers", edits, X_THEN_Y)
    assert focus.line == line_with(path, "# here")


def test_a_helper_that_chooses_by_numbers_alone_is_blamed(tmp_path):
    edits = {
        "    def on_timeout": "    def newest(self):\n        return min(self.numbers)  # here\n\n"
        "    def on_timeout",
        "self.node.accept(": "values = dict(self.oks.values())\n"
        "            self.numbers = list(values)\n"
        "            self.sent = values[self.newest()] or self.node.value\n"
        "            self.node.accept(",
    }
    focus = _focus(path := tmp_path / "mine.py", "integers", edits, X_THEN_Y)
    assert focus.line == line_with(path, "# here")


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize(
    ("edits", "script", "ending"),
    [
        (REFUSALS, REFUSED, "sends no accept, since self.noes is still {'A1'} from step 6"),
        (ONE_VALUE_ONLY, HAS_VOTED, ", because it has accepted Y under 4 in step 6"),
        (
            PLAIN_AGAIN,
            RESTART,
            "no attribute 'n'. The restart in step 3 sets self.top to (1, 1),"
            " but it was N(n=1, rank=1)",
        ),
    ],
)
def test_the_cause_names_what_is_behind_a_failure(tmp_path: Path, edits, script, ending) -> None:
    assert _focus(tmp_path / "mine.py", "integers", edits, script).detail.endswith(ending)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("holder", "field"),
    [("Box()", "self.box.busy"), ("{'busy': False}", 'self.box["busy"]')],
)
def test_a_field_is_named_as_the_code_writes_it(tmp_path: Path, holder, field) -> None:
    edits = {
        "class Proposer:": "class Box:\n    busy = False\n\nclass Proposer:",
        "self.seen = saved or 0": f"self.seen, self.box = saved or 0, {holder}",
        "self.node.save(self.seen)": f"self.node.save(self.seen)\n        {field} == False",
        "if self.sent is None and": f"if not {field} and",
        "best, self.sent =": f"{field} = True\n            best, self.sent =",
    }
    focus = _focus(tmp_path / "mine.py", "integers", edits, f"{L1_ASKS}, {ALONE}")
    assert focus.detail.endswith(
        f"since {field} is still True from step 5. The statement at line 42 has no effect,"
        " because it compares with == instead of assigning with ="
    )


@pytest.mark.slow
def test_only_the_changed_fields_of_an_object_are_shown() -> None:
    before = {"a": "Try(phase=<Phase.ONE: 1>, best=Vote(n=0, v='é'), seen={'A1'})", "b": "1"}
    after = {"a": "Try(phase=<Phase.TWO: 2>, best=Vote(n=3, v='é'), seen={'A1'})", "b": "(2"}
    assert dict(_changes(before, after)) == {
        "a.phase": "<Phase.TWO: 2>",
        "a.best.n": "3",
        "b": "(2",
    }
