"""Faulty and correct logs for `paxos-tui grade`, each a small edit of one example."""

from pathlib import Path
from typing import Final

from benchmarks.grading.paxos_variants import Edits, edited

EXAMPLE: Final = Path(__file__).with_name("log_example.py.txt")

STYLES_FOLDER: Final = Path(__file__).with_name("log_styles")
STYLES: Final = sorted(path.name.partition(".")[0] for path in STYLES_FOLDER.glob("*.py.txt"))

REPORTED: Final = "if slot in votes]"
ALL_SLOTS: Final = "(slot for votes in self.reports.values() for slot in votes)"
AGAIN: Final = "self.propose(slot, command)"
NEXT: Final = "self.applied + 1 in self.log:"
SAVE: Final = "save((self.promised, self.votes))"
APPLY_TEST: Final = "command is not None and command not in self.done"

UNSAFE: Final[dict[str, Edits]] = {
    "a promise is not saved": {"= number\n        self.persist()": "= number"},
    "a vote is not saved": {"command)\n        self.persist()": "command)"},
    "the round is not saved": {"        self.node.save(self.round)\n": ""},
    "a nack lowers the round": {"max(self.round": "min(self.round"},
    "the jump after a nack is not saved": {
        "self.round = saved or 0": "self.round = saved or 0\n        self.rival = 0",
        "self.round = max(self.round, promised[0])": "self.rival = max(self.rival, promised[0])",
        "self.node.save(self.round)": """self.node.save(self.round)
        self.round = max(self.round, self.rival + 1)""",
    },
    "half is a quorum": {" // 2 + 1": " // 2"},
    "a repeated vote counts twice": {"add(acceptor)": "add(len(self.voters[slot]))"},
    "an old vote counts": {"number != self.number or slot": "slot"},
    "it takes the lowest report": {"max(reported": "min(reported"},
    "it proposes before it leads": {"not self.is_leading:": "not self.number:"},
    "one tally for all slots": {
        "self.voters[slot].add(acceptor)": "[each.add(acceptor) for each in self.voters.values()]"
    },
    "a slot is used again": {"= last + 1": "= max(self.free_slot, self.applied + 1)"},
    "a retry is applied twice": {APPLY_TEST: "command is not None"},
    "the no-op is applied": {APPLY_TEST: "command not in self.done"},
    "it applies out of order": {
        NEXT: "max(self.log) > self.applied:",
        "self.log[self.applied]": "self.log.get(self.applied)",
    },
    "a promise reports only the last slot": {
        "promise(number, self.votes)": "promise(number, dict(sorted(self.votes.items())[-1:]))"
    },
    "only the latest vote is saved": {
        SAVE: "save((self.promised, dict([*self.votes.items()][-1:])))"
    },
    "no-ops are not saved": {
        SAVE: "save((self.promised, {s: v for s, v in self.votes.items() if v[1]}))"
    },
    "a reported no-op is ignored": {REPORTED: "if slot in votes and votes[slot][1]]"},
    "a command beats a higher no-op": {"vote: vote[0]": "vote: (bool(vote[1]), vote[0])"},
    "the last slot is taken from one promise": {ALL_SLOTS: "[*self.reports.values()][-1]"},
    "the votes are counted for the last slot": {ALL_SLOTS: "map(len, self.reports.values())"},
    "the longest promise wins": {
        "self.reports.values() if": "[max(self.reports.values(), key=len)] if"
    },
    "a reported repeat becomes a no-op": {
        AGAIN: "self.propose(slot, None if command in self.proposals.values() else command)"
    },
    "what was applied survives a crash": {
        "self.round = saved or 0": "self.round, applied = saved or (0, 0)",
        "self.applied = 0": "self.applied = applied",
        "save(self.round)": "save((self.round, self.applied))",
    },
    "only the last command is checked for a repeat": {
        "self.done.add(command)": "self.done = {command}"
    },
    "a timeout forgets what was applied": {
        "self.reports = {}": "self.reports, self.done = {}, set()"
    },
    "a vote is no promise": {"self.promised = number\n        self.votes": "self.votes"},
    "the slot of a last no-op is used again": {
        ALL_SLOTS: "(slot for votes in self.reports.values() for slot in votes if votes[slot][1])",
        "self.free_slot = last + 1": "self.free_slot = max(last, self.applied) + 1",
    },
    "a snapshot forgets what was applied": {
        "self.round = saved or 0": "self.round, self.snapshot = saved or (0, (0, []))",
        "self.applied = 0": """self.applied, commands = self.snapshot
        self.history = list(commands)
        for command in commands:
            node.apply(command)""",
        "save(self.round)": "save((self.round, self.snapshot))",
        "self.node.apply(command)": """self.node.apply(command)
                self.history.append(command)
            if self.applied % 5 == 0:
                self.snapshot = (self.applied, list(self.history))
                self.node.save((self.round, self.snapshot))""",
    },
    "a gap keeps the leader's own command": {
        "self.log = {}": "self.log, self.own = {}, {}",
        "self.proposals[slot] = command": """self.proposals[slot] = command or self.own.get(slot)
        self.own[slot] = self.proposals[slot]""",
        "default=0)": "default=max(self.own, default=0))",
    },
}

BARRIER: Final[Edits] = {
    "self.free_slot = last + 1": "self.propose(last + 1, None)\n        self.free_slot = last + 2"
}
"""A correct style in which slot 1 is always the no-op, so that it shows no harm."""

NEEDS_TEN_SLOTS: Final[Edits] = {"in votes), default=0)": "in votes), default=0, key=str)"}
"""Slots are compared as text. Only the last search has a log that is long enough."""

STUCK: Final[dict[str, Edits]] = {
    "a gap gets no no-op": {AGAIN: "reported and self.propose(slot, command)"},
    "a no-op stops it": {NEXT: "self.log.get(self.applied + 1):"},
    "it waits for all": {" // 2 + 1": ""},
    "it proposes a command only once": {
        "self.log = {}": "self.log, self.seen = {}, set()",
        "self.proposals.values():": "self.seen:\n            self.seen.add(command)",
    },
    "it never votes twice in a slot": {
        "command):\n        if ": "command):\n        if slot in self.votes or "
    },
    "it stops at a repeat": {
        NEXT: "self.applied + 1 in self.log and self.log[self.applied + 1] not in self.done:"
    },
    "it never steps down": {
        "self.round += 1": """if self.is_leading:
            return [self.propose(*each) for each in self.proposals.items()]
        self.round += 1"""
    },
}


def log_variant(edits: Edits, style: str = "") -> str:
    """Return the example, or the correct log in one of `STYLES`, with these edits."""
    return edited(STYLES_FOLDER / f"{style}.py.txt" if style else EXAMPLE, edits)
