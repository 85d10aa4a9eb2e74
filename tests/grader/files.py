"""Paxos files for the tests: edits of the example, and correct ones in other styles."""

import compileall
import contextlib
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from benchmarks.grading.paxos_variants import (
    ACCEPT_CHECK,
    PREPARE_CHECK,
    USUAL_BUGS,
    Edits,
    variant,
)
from paxos_engine import grader
from paxos_engine.grader.program import Program

# The grader's child writes no bytecode, so it would compile its modules at every start.
compileall.compile_dir(Path(grader.__file__).parent, quiet=1)

REPEATED_PROMISE: Final = USUAL_BUGS["a repeated promise counts twice"]
TIMEOUT_BODY: Final = "self.round += 1"
FIRST_LINE: Final = "NOTHING = (0, 0)"

TRIES_ONCE: Final[Edits] = {
    TIMEOUT_BODY: f"if self.number:\n            return\n        {TIMEOUT_BODY}"
}

SKIPS_PHASE_ONE: Final[Edits] = {
    "self.node.prepare(self.number)": """if self.number == (1, 1):
            self.proposal = self.node.value
            self.node.accept(self.number, self.proposal)
        else:
            self.node.prepare(self.number)"""
}

SHARES_NUMBERS: Final[Edits] = {
    "self.round, self.node.rank": "self.round, 0",
    PREPARE_CHECK: PREPARE_CHECK.replace("<", "<="),
}

HARMLESS_BREACH: Final[Edits] = {
    "promise(number, self.voted,": "promise(number, self.voted if self.vote else (0, 1),"
}
"""An acceptor without a vote reports a number, but one below all that are used."""

INTEGERS: Final[Edits] = {
    FIRST_LINE: "NOTHING = -1",
    "(self.round, self.node.rank)": "6 * self.round + self.node.rank",
}

OTHER_STYLES: Final[dict[str, Edits]] = {
    "the example": {},
    "counts with integers": INTEGERS,
    "skips phase 1 for the lowest number": SKIPS_PHASE_ONE,
    "shares numbers, and promises each once": SHARES_NUMBERS,
    "accepts only what it has promised": {ACCEPT_CHECK: ACCEPT_CHECK.replace("<", "!=")},
    "retries at once after a nack": {
        "    def on_accepted": """    def on_nack(self, acceptor, number, promised):
        if number == self.number:
            self.round = max(self.round, promised[0])
            self.on_timeout()

    def on_accepted"""
    },
    "catches up with every nack": {
        "    def on_accepted": """    def on_nack(self, acceptor, number, promised):
        self.round = max(self.round, promised[0])

    def on_accepted"""
    },
    "rests once it has learned, also after a crash": {
        "self.round = saved or 0": "self.round, self.done = saved or (0, False)",
        TIMEOUT_BODY: f"if self.done:\n            return\n        {TIMEOUT_BODY}",
        "save(self.round)": "save((self.round, False))",
        "self.node.learn(self.proposal)": """self.done = True
                self.node.save((self.round, True))
                self.node.learn(self.proposal)""",
    },
    "keeps voters in a bit mask": {
        "self.voters = set()": "self.voters = 0",
        "self.voters.add(acceptor)": "self.voters |= 1 << self.node.acceptors.index(acceptor)",
        "len(self.voters)": "self.voters.bit_count()",
    },
    "uses dataclasses, an enum, a sentinel, a closure and a logger": {
        FIRST_LINE: """from __future__ import annotations
import enum, logging
from collections import defaultdict
from dataclasses import dataclass, field
from typing import NamedTuple

logging.basicConfig(level=logging.INFO)
UNSET, IDLE = object(), "not begun"
Phase = enum.Enum("Phase", "ONE TWO")

class Ballot(NamedTuple):
    round: int
    rank: int

@dataclass(slots=True)
class Tally:
    names: dict[Ballot, set[str]] = field(default_factory=lambda: defaultdict(lambda: set()))
    def add(self, name): self.names[0].add(name)
    def __len__(self): return len(self.names[0])

NOTHING = Ballot(0, 0)

if __name__ == "__main__":
    raise SystemExit("this must not run")""",
        "self.begin(None)": """self.marks, self.log = (UNSET, IDLE, Phase.ONE), logging.getLogger()
        self.propose = lambda: self.node.accept(self.number, self.proposal)
        self.begin(None)""",
        "self.voters = set()": "self.voters = Tally()",
        "(self.round, self.node.rank)": "Ballot(self.round, self.node.rank)",
        TIMEOUT_BODY: """assert self.marks[0] is UNSET and self.marks[1] is IDLE
        self.log.info("attempt in %s", self.marks[2])
        self.round += 1""",
        "self.node.accept(number, self.proposal)": "self.propose()",
    },
}


def write(folder: Path, edits: Edits) -> Path:
    """Write the example with these edits."""
    path = folder / "mine.py"
    path.write_text(variant(edits), encoding="utf-8")
    return path


def line_with(path: Path, text: str) -> int:
    """Return the number of the first line that contains `text`."""
    return next(
        number for number, line in enumerate(path.read_text().splitlines(), 1) if text in line
    )


@contextlib.contextmanager
def loaded(folder: Path, edits: Edits, **options: float) -> Iterator[Program]:
    """Load the example with these edits."""
    with Program(write(folder, edits), **options) as program:
        yield program
