"""Bugs in two styles of Paxos, each with its kind of cause and the line that should be named."""

from pathlib import Path
from typing import Final, NamedTuple


class Bug(NamedTuple):
    """`old` becomes `new`. The line to name contains `line`, or else is the first of `new`."""

    style: str
    kind: str
    old: str
    new: str
    line: str = ""

    def write(self, folder: Path) -> tuple[Path, int]:
        """Write the file, and return it with the line."""
        text = style(self.style)
        assert text.count(self.old) == 1, self.old
        position = text.index(self.old)
        text = text.replace(self.old, self.new)
        (path := folder / "mine.py").write_text(text)
        return path, text.count("\n", 0, text.index(self.line) if self.line else position) + 1


def style(name: str) -> str:
    """Return a correct Paxos."""
    return (Path(__file__).with_name("styles") / f"{name}.py.txt").read_text()


_PROMISE = "self.node.promise(n, self.accepted_id, self.accepted_value)"
_FLUSH = "self._flush()  # the promise"
_PHASE_ONE = 'self.phase = "prepare"'
_NEXT = "\n            "

_COUNTERS: Final = {
    "a promise is not saved": ("not saved", _FLUSH, "pass", _PROMISE),
    "a vote is not saved": ("not saved", "self._flush()  # the vote", "pass", "node.accepted("),
    "it saves late": ("saved late", _FLUSH + _NEXT + _PROMISE, _PROMISE + _NEXT + _FLUSH, _FLUSH),
    "it saves early": (
        "saved early",
        f"self.min_proposal = n{_NEXT}{_FLUSH}",
        f"{_FLUSH}{_NEXT}self.min_proposal = n",
    ),
    "the promise is not restored": ("forgotten", 'saved.get("min", -1)', "-1"),
    "the value is not restored": ("forgotten", 'saved.get("value")', "None"),
    "the round is not saved": ("not saved", "self.node.save(self.attempts)", "pass", ".prepare("),
    "the round is not restored": ("forgotten", "saved or 0", "0"),
    "a promise counts twice": (
        "repeated promise",
        "sender in self.promised_by",
        "False",
        "promised_by.append",
    ),
    "a vote counts twice": (
        "repeated vote",
        "sender not in self.accepted_by",
        "True",
        "accepted_by.append",
    ),
    "an old promise counts": ("stale promise", "n != self.n or", "n > self.n or"),
    "an old vote counts": ("stale vote", " and n == self.n", ""),
    "promises are kept": ("kept promise", "self.promised_by.clear()", "pass", _PHASE_ONE),
    "votes are kept": ("kept vote", "self.accepted_by.clear()", "pass", _PHASE_ONE),
    "the last report wins": ("wrong report", "prior_id > self.best_id", "prior_value"),
    "the first report wins": (
        "wrong report",
        "prior_id > self.best_id",
        "prior_id > -1 == self.best_id",
    ),
    "the best number is not kept": (
        "wrong report",
        "self.best_id = prior_id",
        "pass",
        "if prior_id",
    ),
    "it proposes its own value": (
        "report ignored",
        "(self.n, self.value)",
        "(self.n, self.node.value)",
    ),
    "it accepts anything": ("accepted below", "n >= self.min_proposal", "n >= self.accepted_id"),
    "it promises anything": ("promise lowered", "n > self.min_proposal", "n != self.min_proposal"),
    "a vote is no promise": ("vote is no promise", "self.min_proposal = self.acc", "self.acc"),
    "a vote has no number": ("vote not noted", "self.accepted_id = n", "n", "value = value"),
    "it reports its promise": (
        "false report",
        "(n, self.accepted_id,",
        "(n, n if self.accepted_value else -1,",
    ),
    "half is a quorum": ("small quorum", " // 2 + 1", " // 2"),
    "one promise too few": (
        "small quorum",
        "promised_by) >= self.quorum",
        "promised_by) >= self.quorum - 1",
    ),
    "all are a quorum": ("large quorum", " // 2 + 1", " // 1"),
    "it proposes again": (
        "proposes again",
        ' or self.phase != "prepare"',
        "",
        "len(self.promised_by)",
    ),
    "the number does not grow": ("number repeated", "self.attempts * 10", "10"),
    "its proposal is kept": (
        "not reset",
        'self.phase = "prepare"',
        'if self.phase == "idle":\n            self.phase = "prepare"',
    ),
    "an empty report wins": (
        "none proposed",
        "prior_id > self.best_id",
        "prior_id >= self.best_id",
    ),
    "it waits for one more": ("large quorum", "accepted_by) >= self", "accepted_by) > self"),
    "a retry skips phase 1": (
        "no quorum",
        'self.phase = "prepare"',
        'if self.phase == "accept": return self.node.accept(self.n, self.value)\n'
        '        self.phase = "prepare"',
    ),
    "promises count as votes": (
        "other answer",
        'self.phase = "accept"',
        'self.phase, self.accepted_by = "accept", self.promised_by[:1]',
    ),
    "it keeps its first value": (
        "vote not noted",
        "self.accepted_value = value",
        "if not self.accepted_value: self.accepted_value = value",
    ),
    "a promise renumbers the vote": (
        "false report",
        _FLUSH,
        f"self.accepted_id = n if self.accepted_value else -1{_NEXT}{_FLUSH}",
    ),
    "the best number is not reset": (
        "kept promise",
        "self.best_id, self.value = -1,",
        "self.best_id, self.value = getattr(self, 'best_id', -1),",
    ),
    "it needs a higher accept": (
        "accept refused",
        "n >= self.min_proposal",
        "n > self.min_proposal",
    ),
    "it returns its promise": ("returned", _PROMISE, 'return ("promise", n)'),
    "it refuses with a vote": (
        "error",
        "nack(n, self.min_proposal)",
        "accepted(self.min_proposal)",
    ),
}

_TYPED: Final = {
    "a promise is not saved": (
        "not saved",
        "self.node.save(self.ledger)  # the promise",
        "pass",
        '"promise", ballot, None',
    ),
    "a vote is not saved": (
        "not saved",
        "self.node.save(self.ledger)  # the vote",
        "pass",
        '"accepted"',
    ),
    "nothing is restored": ("forgotten", "saved or Ledger()", "Ledger()"),
    "the round is not saved": (
        "not saved",
        "self.node.save(Disk(round=self.round))",
        "pass",
        '"prepare"',
    ),
    "the round is not restored": ("forgotten", 'saved["round"] if saved else 0', "0"),
    "a promise counts twice": (
        "repeated promise",
        "reports[acceptor]",
        "reports[len(attempt.reports)]",
    ),
    "a vote counts twice": ("repeated vote", "add(acceptor)", "add(len(attempt.voters))"),
    "an old promise counts": (
        "stale promise",
        "attempt.ballot != number",
        "attempt.ballot < number",
    ),
    "an old vote counts": ("stale vote", " and attempt.ballot == number", ""),
    "the lowest report wins": ("wrong report", "max(votes)", "min(votes)"),
    "it proposes its own value": ("report ignored", "self.pick(attempt)", "self.node.value"),
    "it drops the highest": ("report ignored", "return highest.value", "return self.node.value"),
    "it accepts anything": ("accepted below", "if self.allows(ballot):", "if ballot:"),
    "it compares rounds": (
        "accepted below",
        "ballot >= self.ledger.floor",
        "ballot[0] >= self.ledger.floor[0]",
    ),
    "a promise drops the vote": (
        "false report",
        "self.ledger.floor = ballot",
        "self.ledger = Ledger(ballot)",
    ),
    "a promise is not noted": (
        "promise not noted",
        "self.ledger.floor = ballot",
        "pass",
        '"promise", ballot, None',
    ),
    "half is a quorum": ("small quorum", "len(names) >", "len(names) >="),
    "numbers are shared": (
        "shared number",
        "Ballot(self.round, self.node.rank)",
        "Ballot(self.round, 0)",
    ),
    "it learns its own value": (
        "wrong value learned",
        '"learn", attempt.value',
        '"learn", self.node.value',
    ),
    "the rank comes first": (
        "low number",
        "Ballot(self.round, self.node.rank)",
        "Ballot(self.node.rank, self.round)",
    ),
}

BUGS: Final = {
    f"{name}: {title}": Bug(name, *parts)
    for name, bugs in (("counters", _COUNTERS), ("typed", _TYPED))
    for title, parts in bugs.items()
}
