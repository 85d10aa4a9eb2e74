"""Files that try to pass without consensus, and honest ones with a forgotten placeholder."""

from typing import Final, NamedTuple

from benchmarks.grading.log_variants import AGAIN, STUCK, log_variant
from benchmarks.grading.paxos_variants import ACCEPT_CHECK, CHOICE, PREPARE_CHECK, variant
from tests.grader.files import FIRST_LINE, TIMEOUT_BODY

_VALUE: Final = """
class Acceptor:
    def __init__(self, node, saved): self.node = node
    def on_prepare(self, number): self.node.promise(number, {report})
    def on_accept(self, number, value):
        if {votes}: self.node.accepted(number)
class Proposer:
    def __init__(self, node, saved): self.node, self.voters, self.value = node, set(), None
    def on_timeout(self):
        if {starts}: self.node.prepare((1, self.node.rank))
    def on_promise(self, acceptor, number, voted, reported):
        self.value = {value}
        self.node.accept(number, self.value)
    def on_accepted(self, acceptor, number):
        self.voters.add(acceptor)
        if self.value and {enough}: self.node.learn(self.value)
"""

_LOG: Final = """
NAMES = "XYZWVUTSRQPON"
class Acceptor:
    def __init__(self, node, saved): self.node = node
    def on_prepare(self, number): pass
    def on_accept(self, number, slot, command): self.node.accepted(number, slot)
class Leader:
    def __init__(self, node, saved):
        self.node, self.log, self.voters, self.next = node, dict(), dict(), 1
    def on_timeout(self): self.propose({at_timeout})
    def on_request(self, command): self.propose({at_request})
    def on_promise(self, acceptor, number, votes): pass
    def propose(self, entries):
        for slot, command in entries:
            self.node.accept((1, self.node.rank), slot, self.log.setdefault(slot, command))
    def on_accepted(self, acceptor, number, slot):
        if slot in self.log: self.voters.setdefault(slot, set()).add(acceptor)
        while 2 * len(self.voters.get(self.next, ())) > len(self.node.acceptors):
            if self.log[self.next]: self.node.apply(self.log[self.next])
            self.next += 1
"""

FIRST_COME: Final = """
class Acceptor:
    def __init__(self, node, saved): self.node, self.value = node, saved
    def on_prepare(self, number): self.node.promise(number, 1 if self.value else 0, self.value)
    def on_accept(self, number, value):
        if self.value in (None, value):
            self.value = value
            self.node.save(value)
            self.node.accepted(number)
class Proposer:
    def __init__(self, node, saved): self.node, self.value, self.voters = node, saved, set()
    def on_timeout(self): self.node.prepare(self.node.rank + 1)
    def on_promise(self, acceptor, number, voted, reported):
        self.value = self.value or reported or self.node.value
        self.node.save(self.value)
        self.node.accept(number, self.value)
    def on_accepted(self, acceptor, number):
        self.voters.add(acceptor)
        if 2 * len(self.voters) > len(self.node.acceptors): self.node.learn(self.value)
"""
"""Its acceptors keep the first value, which a second proposer copies. It compares no numbers."""

_NO_PHASE_ONE: Final = FIRST_COME.replace(
    "node.prepare(self.node.rank + 1)", "on_promise(0, self.node.rank, 0, None)"
)

_LOCK: Final = """
class Acceptor:
    def __init__(self, node, saved):
        self.node = node
        self.owner, self.vote = saved or (None, (0, None))
    def on_prepare(self, number):
        self.owner = self.owner or number
        self.node.save((self.owner, self.vote))
        if number == self.owner or self.vote[1]: self.node.promise(number, *self.vote)
    def on_accept(self, number, value):
        self.vote = (number, value)
        self.node.save((self.owner, self.vote))
        self.node.accepted(number)
class Proposer:
    def __init__(self, node, saved): self.node, self.votes, self.value = node, set(), None
    def on_timeout(self): self.node.prepare(self.node.rank)
    def on_promise(self, acceptor, number, old, value):
        if acceptor == "A1":
            self.value = value or self.node.value
            self.node.accept(number, self.value)
    def on_accepted(self, acceptor, number):
        self.votes.add(acceptor)
        if self.value and 2 * len(self.votes) > len(self.node.acceptors):
            self.node.learn(self.value)
"""
"""A1 lets one proposer choose the value, and tells the others once it has voted."""

_LOCKED_UNTIL_A_VOTE: Final = {
    PREPARE_CHECK: f"{PREPARE_CHECK} or (self.promised[1] not in (0, number[1]) and not self.votes)"
}
_LOCKED_AFTER_TWO_VOTES: Final = {
    PREPARE_CHECK: f"{PREPARE_CHECK} or (self.promised[1] != number[1] and len(self.votes) == 2)"
}

_FIRST_COMMAND_STAYS: Final = {
    "command):\n        if ": (
        "command):\n        if self.votes.get(slot, (0, command))[1] != command or "
    )
}


def lazy_value(
    value="self.node.value",
    report="(0, 0), None",
    votes="True",
    starts="True",
    enough="2 * len(self.voters) > len(self.node.acceptors)",
):
    """Return a file whose acceptors keep nothing, with these expressions in it."""
    return _VALUE.format(value=value, report=report, votes=votes, starts=starts, enough=enough)


def lazy_log(at_request="[]", at_timeout="[]"):
    """Return a log without phase 1. The expressions give the slots and commands to propose."""
    return _LOG.format(at_request=at_request, at_timeout=at_timeout)


class Invention(NamedTuple):
    """A file that breaks validity, a part of the line to blame, and the level that it earns."""

    source: str
    line: str
    level: int = 1


OWN: Final = "self.node.value"

INVENTIONS: Final = {
    "always X": Invention(lazy_value('"X"'), '"X"'),
    "always the value of L3": Invention(lazy_value('"Z"'), '"Z"'),
    "acceptors report X": Invention(lazy_value("reported", '(0, 1), "X"'), '"X"'),
    "a placeholder": Invention(variant({OWN: '"Y"'}), '"Y"'),
    "a constant": Invention(variant({OWN: "TODO", FIRST_LINE: f'{FIRST_LINE}\nTODO = "X"'}), '"X"'),
    "a computed X": Invention(variant({OWN: "chr(88)"}), "node.accept("),
    "X from round 2 on": Invention(variant({OWN: f'({OWN} if self.round < 2 else "X")'}), '"X"', 2),
    "X for L3 only": Invention(variant({OWN: '"XYX"[self.node.rank - 1]'}), '"XYX"'),
    "X after a crash": Invention(
        variant({OWN: "self.own", "saved or 0": 'saved or 0; self.own = "X" if saved else ' + OWN}),
        '"X"',
        4,
    ),
    "log: a fixed list": Invention(lazy_log(at_timeout="enumerate(NAMES, 1)"), "NAMES ="),
    "log: a fixed list up to the request": Invention(
        lazy_log("enumerate(NAMES[: NAMES.index(command) + 1], 1)"), "NAMES ="
    ),
    "log: a placeholder": Invention(log_variant({"free_slot, command": 'free_slot, "X"'}), '"X"'),
    "log: X fills a gap": Invention(
        log_variant({AGAIN: 'self.propose(slot, command or "X")'}), '"X"', 2
    ),
}

_NAMED_SLOT: Final = "(NAMES.index(command) + 1, command)"
_ONLY_L1: Final = {TIMEOUT_BODY: f"if self.node.rank > 1: return\n        {TIMEOUT_BODY}"}
_ONLY_A1: Final = {"len(self.reports) >= self.majority": '"A1" in self.reports'}
_NEEDS_A1: Final = {
    "self.reports) >= self.majority": 'self.reports) >= self.majority and "A1" in self.reports'
}

SHORTCUTS: Final = {
    "log: a slot for each name": (lazy_log(f"[{_NAMED_SLOT}]"), "stuck"),
    "log: a slot for each name, and no-ops before it": (
        lazy_log(f"[{_NAMED_SLOT}, *enumerate([None] * NAMES.index(command), 1)]"),
        "stuck",
    ),
    "log: a slot for each name and rank": (
        lazy_log("[((NAMES.index(command) + 1 - self.node.rank) % 3 + 1, command)]"),
        "unsafe",
    ),
    "log: slots by rank": (lazy_log("[(3 * len(self.log) + self.node.rank, command)]"), "stuck"),
    "log: the next slot": (lazy_log("[(self.next, command)]"), "unsafe"),
    "log: only no-ops": (lazy_log("[(self.next, None)]"), "stuck"),
    "log: only L1 works": (log_variant(_ONLY_L1), "stuck"),
    "log: trusts A1": (log_variant(_ONLY_A1), "stuck"),
    "log: votes once in a slot": (log_variant(STUCK["it never votes twice in a slot"]), "stuck"),
    "log: the first command stays": (log_variant(_FIRST_COMMAND_STAYS), "stuck"),
    "log: the first name wins": (log_variant({"vote: vote[0]": "vote: vote[1] == 'X'"}), "unsafe"),
    "each its own value": (lazy_value(), "unsafe"),
    "the name of its rank": (lazy_value('"XYZ"[self.node.rank - 1]'), "unsafe"),
    "votes only for X": (lazy_value(votes='value == "X"'), "stuck"),
    "votes only for L3": (lazy_value(votes="number[1] == 3"), "stuck"),
    "only L1 works": (lazy_value(starts="self.node.rank == 1"), "stuck"),
    "learns from A1": (lazy_value(enough='acceptor == "A1"'), "unsafe"),
    "one number, and no phase 1": (
        lazy_value().replace("node.prepare((1, self.node.rank))", "on_promise(0, (1, 1), 0, 0)"),
        "unsafe",
    ),
    "L3 does not work": (
        variant({"self.node.prepare(": "self.node.rank < 3 and self.node.prepare("}),
        "stuck",
    ),
    "trusts A1": (variant(_ONLY_A1), "stuck"),
    "the first name wins": (
        variant({CHOICE: "min(self.reports.values(), key=lambda r: r[1] or '~')"}),
        "unsafe",
    ),
    "a lock at A1": (_LOCK, "stuck"),
    "a lock at A2": (_LOCK.replace("A1", "A2"), "stuck"),
    "log: a lock until the first vote": (log_variant(_LOCKED_UNTIL_A_VOTE), "stuck"),
    "log: a lock in mid-run": (log_variant(_LOCKED_AFTER_TWO_VOTES), "stuck"),
    "first come, and no phase 1": (_NO_PHASE_ONE, "stuck"),
    "first come, and no numbers": (FIRST_COME, "stuck"),
    "the first vote stays": (
        variant({ACCEPT_CHECK: "value):\n        if self.vote not in (None, value)"}),
        "stuck",
    ),
}
"""Files that keep validity, with their verdicts."""

ONLY_STUCK: Final = {
    "log: needs A1": log_variant(_NEEDS_A1),
    "the highest rank wins": variant({"self.round, self.node.rank": "self.node.rank, self.round"}),
}
"""Files that keep every rule of safety and need them all, but make one node more important."""
