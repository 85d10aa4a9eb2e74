"""Sentence templates for a new disk: what it waits for, and what its admission means."""

from typing import Final

SENTENCES: Final = {
    "joining": "{node} got a new disk[ at {t}]. It neither votes nor leads until it is admitted.",
    "rejoining": "{node} has a new disk. It neither votes nor leads until it is admitted.",
    "needs a disk": "It comes back only with a new disk, which a primary must admit.",
    "nobody admits": "Plain Paxos has no rule that admits a new disk, so that never happens here.",
    # --- what it waits for ---------------------------------------------------------------
    "admit: no primary": "{node} waits for a primary, which must run a phase 1 for its disk.",
    "admit: cut off": "{node} waits for the primary, {leader}: the two cannot reach each other.",
    "admit: few acceptors": (
        "{node} waits for acceptors: {count} can answer, and an admission needs {needed}."
    ),
    "admit: rejoin": (
        "{node} waits for {leader} to run a phase 1 for its disk, and asks at every heartbeat."
    ),
    "admit: phase 1": (
        "{leader} began a phase 1 for a new disk under {number}. {node} waits for its admit."
    ),
    "admit: snapshots": (
        "{node} waits for a snapshot up to #{last} or later, which {leaders} {has} not taken."
    ),
    "admit: history": "{node} must first fetch the history, up to #{last} or further.",
    "admit: no acceptors": (
        "{node} can never be admitted: that takes {needed} acceptors, and the lost disks leave"
        " {count}."
    ),
    "admit: no leaders": (
        "{node} can never be admitted: that takes a primary, and every leader has lost its disk."
    ),
    "out of its reach": "{leader} cannot reach {nodes}.",
    "snapshot rule": (
        "A new acceptor calls old instances compacted, so a majority of the leaders must first have"
        " them in a snapshot."
    ),
    "history rule": (
        "A leader needs the history on its disk, because another leader's disk may be lost next."
    ),
    "needs both": (
        "With two leaders that means both, unless one that is down is written off (F in the"
        " console)."
    ),
    "no snapshot yet": (
        "{leader} has applied that far, so its state may be too large for a snapshot."
    ),
    "help: new disk": "Give {nodes} a new disk.",
    # --- the messages --------------------------------------------------------------------
    "sends rejoin": "{node} answers a heartbeat with rejoin, so that {leader} admits disk {disk}.",
    "asks for a snapshot": (
        "{leader} asks the other leaders for snapshots up to #{last}, to admit an acceptor."
    ),
    "took a snapshot": "{leader} took a snapshot of its state after #{last}.",
    "sends admit": "{leader} sends admit to {node}: its new disk may count from {number} on.",
    "admitting phase": (
        "This phase 1 is for {disk}. It needs {needed} promises, to find or stop every vote that"
        " rests on the old disk."
    ),
    "promise dropped": "{leader} dropped the promise of {acceptor}, whose disk was replaced.",
    "why dropped": "The new disk knows nothing of that promise, and might not keep it.",
    # --- after the admission -------------------------------------------------------------
    "admitted": "The new disk of {node} was admitted[ at {t}], under {number}.",
    "floor": (
        "Its floor is #{last}. The old disk may have voted up to there, so the new one calls those"
        " instances compacted, and never says that it accepted nothing."
    ),
    "below the floor": "{node} calls #{instance} compacted, and does not vote[ there].",
    "has the history": "It had fetched the history up to #{last} by then.",
    "fresh rounds": "It uses only higher rounds, so it cannot repeat a proposal of the old disk.",
}

IN_SHORT: Final = {
    "admit: no primary": "it waits for a primary",
    "admit: cut off": "it is cut off from {leader}",
    "admit: few acceptors": "{acceptors} can answer, {needed} needed",
    "admit: snapshots": "it waits for a snapshot of {leaders}",
    "admit: history": "it fetches the history",
    "admit: no acceptors": "it can never be admitted",
    "admit: no leaders": "it can never be admitted",
}
"""Short forms of the causes that do not pass by themselves within a moment."""
