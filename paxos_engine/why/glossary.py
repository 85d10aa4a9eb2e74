"""Short definitions of the terms of the console, the literature and related protocols."""

import re
from typing import Final

GLOSSARY: Final = {
    "acceptor": "A node that votes. What enough acceptors accept is chosen.",
    "accept": "To vote for a proposal, which also promises its number. Or a request to vote.",
    "applied": "A leader applies chosen commands to its state, in the order of the instances.",
    "backup": (
        "A leader that waits. To replace a silent primary, it needs a quorum of pre-votes, and then"
        " of promises."
    ),
    "batch": "Several commands that one instance holds together. They are applied in this order.",
    "chosen": "A quorum has accepted the value under one number. It can never change.",
    "client": "A node that submits commands and waits for the answers.",
    "gap": "An open instance with chosen ones after it. They have to wait for it.",
    "heartbeat": "The primary's regular sign of life. Without it, backups begin a pre-vote.",
    "instance": "One slot in the history: #4 is the fourth. Paxos chooses one value for each.",
    "leader": "A node that proposes values. Usually just one leads: the primary.",
    "learned": "A leader has found out what is chosen, from the votes or from another leader.",
    "nack": "An acceptor's no to a prepare or an accept: it has promised a higher number.",
    "no-op": "A value that does nothing. It fills a gap, so that later commands can be applied.",
    "number": "Orders proposals: 2.L1 is round 2 of leader L1. The highest number wins.",
    "pre-vote": (
        "A poll before an election, so that one cut link cannot unseat a working leader. Here a"
        " backup first asks the acceptors whether they still hear the primary."
    ),
    "prepare": "A leader asks acceptors for promises, and for what they have accepted.",
    "primary": "The leader that leads at the moment. It proposes what clients submit.",
    "promise": "An acceptor agrees to refuse every lower number, and reports what it has accepted.",
    "proposal": "A value for an instance, under a number. Acceptors vote on it.",
    "quorum": "Enough acceptors, usually a majority. Those that promise overlap those that vote.",
    "session": "Each client opens one first, so that a command that is sent twice is applied once.",
    "snapshot": "The state after an instance. It replaces the history before that.",
    "vote": "An acceptor's yes to a proposal. It counts once it is on the acceptor's disk.",
}
"""Definitions, by the base form of each term."""

_LITERATURE: Final = {
    "paxos": "An algorithm by which nodes agree on a value, despite crashes and lost messages.",
    "multi-paxos": "Paxos for many instances. A leader runs phase 1 once, for all of them.",
    "consensus": "Agreement on one of the proposed values. Once chosen, it never changes.",
    "phase 1": "Prepare and promise: a leader shuts out lower numbers and hears what was accepted.",
    "phase 2": "Accept and accepted: a leader proposes a value, and the acceptors vote on it.",
    "accept request": "Phase 2a: a leader asks the acceptors to vote for a value under its number.",
    "majority": "More than half of the acceptors. Any two majorities share an acceptor.",
    "proposer": "A node that proposes values. Here it is called a leader: L1, L2.",
    "learner": "A node that finds out what is chosen. Here every leader is also a learner.",
    "distinguished proposer": "The one proposer that is active, to avoid duels. Here: the primary.",
    "distinguished learner": "The one learner that receives the votes, and tells the others.",
    "ballot": "One attempt to get a value chosen, under one proposal number such as 2.L1.",
    "round": "The first part of a proposal number. A leader raises it for each new attempt.",
    "agent": "A proposer, an acceptor or a learner. One process may be all three.",
    "value": "What the nodes agree on. Here it is a client's command, or the no-op.",
    "command": "What a client asks the state machine to do, such as set x 1.",
    "state machine": "The program that applies the commands. The same order gives the same state.",
    "history": "The chosen values, in the order of their instances.",
    "stable storage": "A disk: what is written there survives a crash. Promises and votes need it.",
    "safety": "Only a proposed value is chosen, only one, and nobody learns any other.",
    "liveness": "Some value is chosen in the end. It needs a quorum, and one leader left alone.",
    "duel": "Two leaders keep outbidding each other in phase 1, so that nothing is chosen.",
    "election": (
        "How a leader becomes the primary. Who tries, and when, matters only for progress. Safety"
        " needs the phase 1 that it then runs, which is what Raft calls the election."
    ),
    "asynchronous": "Nodes and messages may take any time. Paxos is safe all the same.",
    "byzantine": "A node that lies or forges messages. Paxos assumes that there is none.",
    "non-byzantine": "Nodes may stop, and messages may be lost or repeated, but nothing is forged.",
    "alpha": "How many instances a leader may propose ahead of those chosen. Here: the pipeline.",
    "reconfiguration": "Changing the set of acceptors by a chosen command. Here the set is fixed.",
    "p1": "An acceptor accepts the first proposal that reaches it. P1a refines this.",
    "p1a": "An acceptor may accept a proposal unless it has promised a higher number.",
    "p2": "Once a value is chosen, every chosen proposal with a higher number has that value.",
    "p2a": "Once a value is chosen, every accepted proposal with a higher number has that value.",
    "p2b": "Once a value is chosen, every proposal made with a higher number has that value.",
    "p2c": "A leader proposes the highest-numbered value that a quorum reports, if there is one.",
}
"""Terms of "Paxos Made Simple" and of textbooks. They can be looked up, but get no footnotes."""

_ELSEWHERE: Final = {
    "raft": (
        "A close relative of Multi-Paxos. It elects only a leader whose log is at least as up to"
        " date as those of its voters. For a comparison: paxos-tui help raft"
    ),
    "epoch": "Zab's name for the number under which one leader leads. Here: a number such as 2.L1.",
    "view": (
        "Viewstamped Replication's name for the number under which one primary leads. Here: a"
        " number such as 2.L1."
    ),
    "view change": "How Viewstamped Replication replaces its primary. Here: a takeover.",
    "lease": (
        "A time in which no other leader may take over, so that the primary can answer reads by"
        " itself. It relies on clocks. There is none here: reads go through the log. Scenario S27"
        " shows the risk."
    ),
    "flexible paxos": (
        "Paxos whose quorums need not be majorities. Each quorum of phase 1 must only overlap each"
        " quorum of phase 2. Here: --phase1 and --phase2, and paxos-tui learn flexible"
    ),
    "follower": (
        "A Raft server that neither leads nor tries to. Here two roles share its work: an acceptor"
        " stores entries, and a backup applies them and may take over."
    ),
    "candidate": "A Raft server that asks for votes in order to lead. Here: a leader in phase 1.",
    "commit index": (
        "The last log index that a Raft server knows to be committed, like all before it. Here a"
        " leader learns each instance on its own, so what it knows may have gaps."
    ),
    "split vote": (
        "Raft candidates share a term, and none gets a majority. There is none here: a number"
        " belongs to one leader. But leaders can keep outbidding each other, in a duel."
    ),
    "InstallSnapshot": (
        "The message in which a Raft leader sends a snapshot to a follower that is far behind. Here"
        " a leader that is behind fetches one from another leader."
    ),
    "joint consensus": (
        "How Raft changes its members: for a while, it needs a majority of the old ones and of the"
        " new ones. There is none here: the members are fixed."
    ),
}
"""Terms of other protocols and of variants, each with what this program has in its place."""

_RAFT: Final = {
    "term": ("number", "ballot", "epoch", "view"),
    "leader": ("primary", "distinguished proposer"),
    "leader election": ("phase 1", "view change"),
    "log replication": ("phase 2",),
    "RequestVote": ("prepare",),
    "granted vote": ("promise",),
    "AppendEntries": ("accept request",),
    "log": ("history",),
    "log index": ("instance",),
    "log entry": ("proposal",),
    "committed": ("chosen",),
    "persistent state": ("stable storage",),
    "membership change": ("reconfiguration",),
}
"""Raft's term -> the Paxos terms for the same thing, the closest first."""

_SYNONYMS: Final = {
    "phase 1": ("phase one", "prepare phase"),
    "phase 2": ("phase two", "accept phase"),
    "prepare": ("prepare request", "phase 1a"),
    "promise": ("phase 1b",),
    "accept request": ("phase 2a",),
    "vote": ("phase 2b",),
    "number": ("proposal number", "ballot number"),
    "majority": ("majorities",),
    "instance": ("slot",),
    "chosen": ("choose", "decided"),
    "liveness": ("progress",),
    "duel": ("livelock", "duelling proposers", "dueling proposers"),
    "paxos": ("synod",),
    "epoch": ("epoch number",),
    "view": ("view number",),
    "lease": ("leader lease", "read lease", "master lease"),
    "flexible paxos": ("fpaxos", "flexible quorum"),
    "committed": ("commit",),
    "log index": ("index",),
    "log entry": ("entry", "entries", "log entries"),
}

_FORMS: Final = {
    "acceptors": "acceptor", "accepted": "accept", "accepts": "accept", "apply": "applied",
    "backups": "backup", "batches": "batch", "clients": "client",
    "gaps": "gap", "heartbeats": "heartbeat", "instances": "instance", "leaders": "leader",
    "lead": "primary", "leads": "primary", "led": "primary", "learn": "learned",
    "nacks": "nack", "pre-votes": "pre-vote",
    "numbers": "number", "open session": "session", "promises": "promise",
    "promised": "promise", "proposed": "proposal", "propose": "proposal", "proposes": "proposal",
    "quorums": "quorum", "sessions": "session", "votes": "vote", "voted": "vote",
}  # fmt: skip
"""Inflected form -> its key in `GLOSSARY`."""


def _normalise(word: str) -> str:
    return re.sub(r"[\s_-]", "", word.lower())


_DEFINITIONS: Final = GLOSSARY | _LITERATURE | _ELSEWHERE

TERMS: Final = tuple(sorted({*_DEFINITIONS, *_RAFT}, key=str.lower))
"""Every term that `meaning` knows, in its base form."""

_SPELLINGS: Final = {
    **{_normalise(form): term for form, term in _FORMS.items()},
    **{_normalise(form): term for term, forms in _SYNONYMS.items() for form in forms},
    **{_normalise(term): term for term in TERMS},
}


def _base_form(word: str) -> str:
    plain = _normalise(word)
    return _SPELLINGS.get(plain) or _SPELLINGS.get(plain.removesuffix("s"), "")


def raft_counterpart(word: str) -> str:
    """Return the Raft term that is closest to a Paxos term, or ""."""
    term = _base_form(word)
    return next((raft for raft, paxos in _RAFT.items() if term in paxos), "")


def meaning(word: str) -> str:
    """Return the definition of `word`, or "" if it is not in the glossary."""
    term = _base_form(word)
    if term in _RAFT and term not in _DEFINITIONS:
        paxos = _RAFT[term][0]
        return f'Raft\'s counterpart of "{paxos}". {_DEFINITIONS[paxos]}'
    return _DEFINITIONS.get(term, "")


def words_in(text: str) -> list[str]:
    """Return the glossary terms in `text`, in order of first use."""
    found = (_FORMS.get(word, word) for word in re.findall(r"[a-z]+(?:-[a-z]+)?", text.lower()))
    return [word for word in dict.fromkeys(found) if word in GLOSSARY]
