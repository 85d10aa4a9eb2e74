"""Short definitions of the Paxos terms that the console uses."""

from __future__ import annotations

import re
from typing import Final

GLOSSARY: Final = {
    "acceptor": "A node that votes. What enough acceptors accept is chosen.",
    "accept": "To vote for a proposal. An acceptor refuses numbers below the one it has promised.",
    "applied": "A leader applies chosen commands to its state, in the order of the instances.",
    "backup": "A leader that waits. It takes over when the primary has been silent for a while.",
    "batch": "Several commands that one instance holds together. They are applied in this order.",
    "chosen": "A quorum has accepted the value under one number. It can never change.",
    "client": "A node that submits commands and waits for the answers.",
    "gap": "An open instance with chosen ones after it. They have to wait for it.",
    "heartbeat": "A message that the primary sends regularly. Without it, a backup takes over.",
    "instance": "One slot in the history: #4 is the fourth. Paxos chooses one value for each.",
    "leader": "A node that proposes values. One at a time leads: the primary.",
    "learned": "A leader has found out what is chosen, from the votes or from another leader.",
    "no-op": "A value that does nothing. It fills a gap, so that later commands can be applied.",
    "number": "Orders proposals: 2.L1 is round 2 of leader L1. The highest number wins.",
    "prepare": "A leader asks acceptors for promises, and for what they have accepted.",
    "primary": "The leader that leads at the moment. It proposes what clients submit.",
    "promise": "An acceptor agrees to refuse every lower number, and reports what it has accepted.",
    "proposal": "A value for an instance, under a number. Acceptors vote on it.",
    "quorum": "Enough acceptors to decide: any two quorums share at least one. Usually a majority.",
    "session": "Each client opens one first, so that a command that is sent twice is applied once.",
    "snapshot": "The state after an instance. It replaces the history before that.",
    "vote": "An acceptor's yes to a proposal. It counts once it is on the acceptor's disk.",
}
"""Definitions, by the base form of each term."""

_FORMS: Final = {
    "acceptors": "acceptor", "accepted": "accept", "accepts": "accept", "apply": "applied",
    "backups": "backup", "batches": "batch", "clients": "client",
    "gaps": "gap", "heartbeats": "heartbeat", "instances": "instance", "leaders": "leader",
    "lead": "primary", "leads": "primary", "led": "primary", "learn": "learned",
    "numbers": "number", "open session": "session", "promises": "promise",
    "promised": "promise", "proposed": "proposal", "propose": "proposal", "proposes": "proposal",
    "quorums": "quorum", "sessions": "session", "votes": "vote", "voted": "vote",
}  # fmt: skip
"""Inflected form -> its key in `GLOSSARY`."""


def meaning(word: str) -> str:
    """Return the definition of `word`, or "" if it is not in the glossary."""
    plain = word.lower()
    return GLOSSARY.get(_FORMS.get(plain, plain), "")


def words_in(text: str) -> list[str]:
    """Return the glossary terms in `text`, in order of first use."""
    found = (_FORMS.get(word, word) for word in re.findall(r"[a-z]+(?:-[a-z]+)?", text.lower()))
    return [word for word in dict.fromkeys(found) if word in GLOSSARY]
