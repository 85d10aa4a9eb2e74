"""A cause is true however the proposer keeps track of its answers."""

from pathlib import Path

import pytest

from paxos_engine.grader.narration import narrate
from paxos_engine.grader.program import Program
from tests.grader.bugs import style
from tests.grader.files import line_with
from tests.grader.scripts import ALONE, L1_ASKS, L1_WINS, L2_ASKS, L2_WINS, asks, play

pytestmark = pytest.mark.usefixtures("forked_children")

FILL = "set(self.node.acceptors)"
TICK = "self.missing.discard(sender)"
TEST = "enough(self.missing, self.node.acceptors)"
MAJORITY = "len(self.node.acceptors) // 2 + 1"

FLAGS = {
    FILL: "dict.fromkeys(self.node.acceptors, False)",
    TICK: "self.missing[sender] = True",
    "len(missing)": "[*missing.values()].count(False)",
}
NONES = {
    FILL: "dict.fromkeys(self.node.acceptors)",
    TICK: "self.missing[sender] = (n, self.stage)",
    "len(missing)": "[*missing.values()].count(None)",
}
COUNTDOWN = {FILL: MAJORITY, TICK: "self.missing -= 1", TEST: "self.missing <= 0"}
COLLECTIONS = {"set": {}, "flags": FLAGS, "nones": NONES}

SMALL = {" < len(everyone)": " <= len(everyone) + 1  # here"}
NOT_REFILLED = {'self.enter("tell")': 'self.stage = "tell"  # here'}

ONE_PROMISE = f"{asks('L1', 'A1')}, accept L1 A1, accepted A1 L1"
ONE_VOTE = f"{L1_ASKS}, accept L1 A1, accepted A1 L1"

TOO_FEW = "L1 proposes X with only 1 promise for 11, but a majority of 3 acceptors is 2"
COUNTS_A2 = "L1 counts A2, which has sent no such vote, so it learns X with only 1 vote for 11"

CASES = {
    **{
        f"{name}: a small quorum": ({**edits, **SMALL}, ONE_PROMISE, TOO_FEW)
        for name, edits in COLLECTIONS.items()
    },
    **{
        f"{name}: not refilled for phase 2": ({**edits, **NOT_REFILLED}, ONE_VOTE, COUNTS_A2)
        for name, edits in COLLECTIONS.items()
    },
    "set: never filled": (
        {'self.enter("ask")': 'self.stage = "ask"  # here'},
        f"{asks('L1', 'A1')}, {L1_WINS}, {asks('L2', 'A3')}, {L2_WINS}",
        "L1 counts A2, which has sent no such promise, so it proposes X with only 1 promise for 11",
    ),
    "set: refilling it keeps no answer": (
        {
            'self.top = (-1, None)\n        self.enter("ask")': 'self.enter("ask")  # here',
            "if voted > self.top[0]:": "if value and not self.top[1]:",
        },
        f"{L1_ASKS}, accept L1 A1, {asks('L1', 'A1')}, L2, {L2_ASKS}, {L2_WINS},"
        f" {asks('L1', 'A2', 'A3')}, {L1_WINS}",
        "L1 keeps the promise of A1 for 21 in top when it sends prepare 31, so it proposes X,"
        " although A2 has reported Y under 22",
    ),
    "set: it waits for all": (
        {"2 * len(missing) < len(everyone)": "not missing  # here"},
        ALONE,
        "L1 has got promise 11 from A1 and A2, a majority, but sends no accept"
        " until it hears from A3 too",
    ),
    "set: it discards the number": (
        {TICK: "self.missing.discard(n)  # here"},
        ALONE,
        "L1 has got promise 11 from A1 and A2, a majority, but sends no accept,"
        " since the answer of A2 adds nothing to its count",
    ),
    "countdown: it starts too low": (
        {**COUNTDOWN, " // 2 + 1": " // 2  # here"},
        ONE_PROMISE,
        TOO_FEW,
    ),
    "countdown: it starts too high": (
        {**COUNTDOWN, " // 2 + 1": "  # here", "self.missing <= 0": "not self.missing"},
        ALONE,
        "L1 has got promise 11 from A1 and A2, a majority, but sends no accept,"
        " since it waits for 3",
    ),
    "countdown: it goes on below 0": (
        {**COUNTDOWN, **NOT_REFILLED},
        ONE_VOTE,
        "L1 keeps its count of promises in missing when it sends accept 11,"
        " so it learns X with only 1 vote for 11",
    ),
    "countdown: it is past 0 for good": (
        {**COUNTDOWN, **NOT_REFILLED, "<= 0": "== 0"},
        ALONE,
        "L1 has got accepted 11 from A1 and A2, a majority, but does not call node.learn,"
        " since self.missing is still 0 from step 5",
    ),
}


@pytest.mark.quick_one_in(15)
@pytest.mark.parametrize(("edits", "script", "detail"), CASES.values(), ids=CASES)
def test_the_cause_is_true_and_has_its_line(tmp_path: Path, edits, script, detail) -> None:
    source = style("missing")
    for old, new in edits.items():
        assert old in source
        source = source.replace(old, new)
    (path := tmp_path / "mine.py").write_text(source)
    with Program(path) as program:
        counterexample = play(program, script)
        assert counterexample is not None
        focus = narrate(program, counterexample).focus
    assert (focus.detail, focus.line) == (detail, line_with(path, "# here"))
