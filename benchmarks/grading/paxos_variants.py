"""Faulty and correct Paxos files for `paxos-tui grade`, each a small edit of one example."""

from pathlib import Path
from typing import Final

type Edits = dict[str, str]
"""Text of the example, and what replaces its first occurrence."""

EXAMPLE: Final = Path(__file__).with_name("paxos_example.py.txt")

STYLES_FOLDER: Final = Path(__file__).with_name("paxos_styles")
STYLES: Final = sorted(path.name.partition(".")[0] for path in STYLES_FOLDER.glob("*.py.txt"))
"""Correct files whose nodes have far more states than those of the example."""

PREPARE_CHECK: Final = "def on_prepare(self, number):\n        if number < self.promised"
ACCEPT_CHECK: Final = "value):\n        if number < self.promised"
CHOICE: Final = "max(self.reports.values(), key=lambda report: report[0])"

USUAL_BUGS: Final[dict[str, Edits]] = {
    "a repeated promise counts twice": {
        "self.reports[acceptor]": "self.reports[len(self.reports)]"
    },
    "a repeated vote counts twice": {"voters.add(acceptor)": "voters.add(len(self.voters))"},
    "half is a quorum": {" // 2 + 1": " // 2"},
    "it proposes its own value": {"value or self.node.value": "self.node.value"},
    "it takes the last report": {CHOICE: "[*self.reports.values()][-1]"},
    "a promise is not saved": {"= number\n        self.persist()": "= number"},
    "a vote is not saved": {"= value\n        self.persist()": "= value"},
    "it accepts below its promise": {ACCEPT_CHECK: "value):\n        if False"},
    "proposers share numbers": {"self.round, self.node.rank": "self.round, 1"},
    "stale votes count": {"if number == self.number:": "if self.proposal:"},
}

RARE_BUGS: Final[dict[str, Edits]] = {
    "a vote does not raise the promise": {"self.promised = self.voted =": "self.voted ="},
    "it takes the first report": {CHOICE: "max(self.reports.values(), key=lambda r: bool(r[1]))"},
    "it takes the greatest value": {"report: report[0]": "report: report[1] or ''"},
    "it proposes again": {" or self.proposal:": ":"},
    "stale promises count": {"number != self.number or": "not self.number or"},
    "it saves after it promises": {
        "self.persist()\n        self.node.promise(number, self.voted, self.vote)": (
            "self.node.promise(number, self.voted, self.vote)\n        self.persist()"
        )
    },
    "the jump after a nack is not saved": {
        "self.round = saved or 0": "self.round = saved or 0\n        self.rival = 0",
        "self.node.save(self.round)": """self.node.save(self.round)
        self.round = max(self.round, self.rival + 1)
        self.begin((self.round, self.node.rank))""",
        "def on_timeout(self):": """def on_nack(self, acceptor, number, promised):
        self.rival = max(self.rival, promised[0])

    def on_timeout(self):""",
    },
    "the quorum is always two": {"len(node.acceptors) // 2 + 1": "2"},
    "half of an even number is a quorum": {
        "len(node.acceptors) // 2 + 1": "(len(node.acceptors) + 1) // 2"
    },
}


def variant(edits: Edits, style: str = "") -> str:
    """Return the example, or the correct file in one of `STYLES`, with these edits."""
    return edited(STYLES_FOLDER / f"{style}.py.txt" if style else EXAMPLE, edits)


def edited(path: Path, edits: Edits) -> str:
    """Return the text of a file with these edits."""
    source = path.read_text(encoding="utf-8")
    for old, new in edits.items():
        if old not in source:
            raise ValueError(f"the example has no {old!r}")
        source = source.replace(old, new, 1)
    return source
