"""Paces, which say when a proposer acts, and classic mistakes, as edits of the two examples."""

from benchmarks.grading.log_variants import log_variant
from benchmarks.grading.paxos_variants import CHOICE, variant

TIMEOUT = "def on_timeout(self):"
BEGIN = "self.reports = {}"
COUNTS_TICKS = {BEGIN: f"{BEGIN}\n        self.ticks = 0"}
HAS_MAJORITY = "len(self.reports) >= self.majority"
HAS_ALL = "len(self.reports) == len(self.node.acceptors)"

RESENDS = COUNTS_TICKS | {
    TIMEOUT: f"""{TIMEOUT}
        if self.number and self.ticks < 2:
            self.ticks += 1
            return self.node.prepare(self.number)"""
}

# --- one value ---------------------------------------------------------------------------

_PROPOSAL = f"""\
            _, value = {CHOICE}
            self.proposal = value or self.node.value
            self.node.accept(number, self.proposal)
"""
_HAS_METHODS = {
    "if number == self.number:": "if number == self.number and self.proposal:",
    _PROPOSAL: f"""\
            self.take_over()

    def take_over(self):
        _, value = {CHOICE}
        self.proposal = value or self.node.value
        self.node.accept(self.number, self.proposal)

    def on_nack(self, acceptor, number, promised):
        self.round = max(self.round, promised[0])
""",
}
"""With these, most edits fit both exercises."""


def _waits(has_proposed, *, ticks, or_else):
    """Return the edits with which it uses a majority after some timeouts, `or_else` at once."""
    return COUNTS_TICKS | {
        f"if {HAS_MAJORITY}:": f"if {or_else}:",
        TIMEOUT: f"""{TIMEOUT}
        if {HAS_MAJORITY} and not {has_proposed}:
            self.ticks += 1
            return self.ticks == {ticks} and self.take_over()""",
    }


VALUE_PACES = {
    "at once": {},
    "waits for all": _waits("self.proposal", ticks=1, or_else=HAS_ALL),
    "waits for a timeout": _waits("self.proposal", ticks=1, or_else=False),
    "waits for three timeouts": _waits("self.proposal", ticks=3, or_else=HAS_ALL),
    "resends twice": RESENDS,
}

LATE_NACK = {"max(self.round, promised[0])": "promised[0]"}
UNSAVED_RAISE = {
    "self.node = node": "self.node = node\n        self.prepared = saved[0] if saved else (0, 0)",
    "save((self.promised,": "save((self.prepared,",
    "self.promised = number": "self.promised = self.prepared = number",
}
_PICKS = {
    "a table by value": "max({v: (n, v) for n, v in REPORTS}.values(), key=lambda it: it[0])",
    "it compares with the previous report": (
        "[b for a, b in zip([((0, 0), None), *REPORTS], REPORTS) if b[0] >= a[0]][-1]"
    ),
    "it compares with the first report": "[it for it in REPORTS if it[0] >= [*REPORTS][0][0]][-1]",
    "the lowest report": "min(REPORTS, key=lambda it: (not it[1], it[0]))",
}

VALUE_MISTAKES = {
    **{
        name: {CHOICE: pick.replace("REPORTS", "self.reports.values()")}
        for name, pick in _PICKS.items()
    },
    "a late nack lowers the round": LATE_NACK,
    "a raised promise is not saved": UNSAVED_RAISE,
    "a vote is no promise": {"self.promised = self.voted =": "self.voted ="},
    "a promise reports its own number": {"(number, self.voted": "(number, self.promised"},
    "a vote for the same value keeps its number": {
        "self.promised = self.voted = number": """self.promised = number
        self.voted = self.voted if value == self.vote else number"""
    },
    "the round is not saved": {"        self.node.save(self.round)\n": ""},
    "an old promise counts": {"number != self.number or": "not self.number or"},
    "old promises are kept": {"reports = {}": 'reports = getattr(self, "reports", {})'},
}

# --- the log -----------------------------------------------------------------------------

_NOT_LEADING = "if not self.is_leading:\n"
_KEEPS_A_COMMAND = {
    "self.log = {}": "self.log, self.pending = {}, None",
    "self.free_slot = last + 1": """self.free_slot = last + 1
        if self.pending:
            self.on_request(self.pending)""",
}
_PREPARES_FOR_A_REQUEST = {
    TIMEOUT: f"{TIMEOUT}\n        self.begin(None)\n\n    def campaign(self):",
    _NOT_LEADING: f"""{_NOT_LEADING}\
            self.pending = command
            if not self.number:
                self.campaign()
""",
}

LOG_PACES = {
    "at once": {},
    "prepares for a request": _KEEPS_A_COMMAND | _PREPARES_FOR_A_REQUEST,
    "prepares at the timeout after a request": _KEEPS_A_COMMAND
    | {
        TIMEOUT: f"{TIMEOUT}\n        if not self.pending:\n            return",
        _NOT_LEADING: f"self.pending = command\n        {_NOT_LEADING}",
    },
    "waits for all": _waits("self.is_leading", ticks=1, or_else=HAS_ALL),
    "waits for three timeouts": _waits("self.is_leading", ticks=3, or_else=HAS_ALL),
    "resends twice": RESENDS,
}

PREPARES_FOR_EACH_COMMAND = """\
class Leader:
    def __init__(self, node, saved):
        self.node = node
        self.majority = len(node.acceptors) // 2 + 1
        self.round = saved or 0
        self.queue, self.log = [], []
        self.number = self.proposal = None

    def on_request(self, command):
        if command not in self.log:
            self.queue = [command]
            self.begin()

    def on_timeout(self):
        pass

    def begin(self):
        self.number = self.proposal = None
        if not self.queue:
            return
        self.round += 1
        self.node.save(self.round)
        self.number = (self.round, self.node.rank)
        self.reports, self.voters = {}, set()
        self.node.prepare(self.number)

    def on_promise(self, acceptor, number, votes):
        if number != self.number or self.proposal:
            return
        slot = len(self.log) + 1
        self.reports[acceptor] = votes.get(slot)
        if len(self.reports) >= self.majority:
            found = [vote for vote in self.reports.values() if vote]
            self.proposal = max(found)[1] if found else self.queue[0]
            self.node.accept(number, slot, self.proposal)

    def on_nack(self, acceptor, number, promised):
        self.round = max(self.round, promised[0])

    def on_accepted(self, acceptor, number, slot):
        if number != self.number or not self.proposal or slot != len(self.log) + 1:
            return
        self.voters.add(acceptor)
        if len(self.voters) >= self.majority:
            if self.proposal not in self.log:
                self.node.apply(self.proposal)
            self.log.append(self.proposal)
            self.queue = [command for command in self.queue if command != self.proposal]
            self.begin()
"""
"""A correct leader that runs both phases for each command, and ignores timeouts."""

_LOG_CHOICE = "max(reported, key=lambda vote: vote[0], default=(None, None))"
LOG_MISTAKES = {
    **{
        name: {_LOG_CHOICE: f"{pick.replace('REPORTS', 'reported')} if reported else (None, None)"}
        for name, pick in _PICKS.items()
    },
    "a late nack lowers the round": LATE_NACK,
    "a raised promise is not saved": UNSAVED_RAISE,
    "a vote is no promise": {"self.promised = number\n        self.votes": "self.votes"},
    "a promise reports its own number": {
        "(number, self.votes)": "(number, {s: (number, c) for s, (_, c) in self.votes.items()})"
    },
    "a vote for the same value keeps its number": {
        "self.votes[slot] = (number": """if self.votes.get(slot, (0, 0))[1] != command:
            self.votes[slot] = (number"""
    },
}


def paced(pace, mistake="", *, is_log=False):
    """Return the source of a solution with this pace, and with one mistake or none."""
    paces, mistakes = (LOG_PACES, LOG_MISTAKES) if is_log else (VALUE_PACES, VALUE_MISTAKES)
    edits = paces[pace] | (mistakes[mistake] if mistake else {})
    return log_variant(edits) if is_log else variant(_HAS_METHODS | edits)
