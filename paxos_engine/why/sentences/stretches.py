"""Sentences about a stretch of instances."""

from typing import Final

SENTENCES: Final = {
    "stretch": "{span}: {counts}.",
    "stretch complete": "Every node has all that is chosen here.",
    "missed while absent": "{node} {verb} {missed} in {span}: it was {cause} from {t} {until}.",
    "missed while silent": "{node} {verb} {missed} in {span}. No recorded fault explains it.",
    "lost with the disk": "{node} lacks {missed} in {span}: its disk was wiped at {t}.",
    "made up for": "{node} was {cause} at {t}, but has what is chosen in {span} by now.",
    "missed on a bad network": (
        "Missed in {span}, while the network was bad from {t} {until}: {counts}."
    ),
    "missed on narrow links": (
        "Missed in {span}, while the links were narrow from {t} {until}: {counts}."
    ),
    "missed earlier": "Missed in earlier incidents: {counts}.",
    "missed otherwise": "Missed outside any incident: {counts}.",
    "perhaps unasked": (
        "Lacking: {counts}. This trace has no messages, so it does not show who was asked."
    ),
    "voted otherwise": "In {amount}, {node} voted for another value.",
    "votes not asked for": "Never asked for: {counts}. A thrifty primary asks only a quorum.",
    "on their way": "The newest values may still be on their way to {nodes}.",
    "incident": "From {t} on, {what}.",
    "lasting incident": "Since {t}, {what}.",
    "more incidents": "There were more incidents before these. Open the stretch to find them.",
    "incidents dropped": "Some incidents up to #{instance} are too old to be kept.",
    "stretch unseen": "This trace does not show what is chosen in {amount} of them, or who has it.",
    "votes stay missed": "A leader stops asking once a quorum has voted, so a vote may never come.",
    "leaders fetch": "A leader fetches what it has missed once it hears of later values.",
    "stretch compacted": (
        "The new disk of {node} has no votes up to #{instance}. It calls them compacted, so a"
        " leader must take those values from a snapshot."
    ),
    "stretch dropped": "Snapshots cover all up to #{instance}, so those votes are needed no more.",
    "shares unseen": "What {nodes} got of these instances was not seen in full.",
    "stretch open": "An instance is open until {votes} acceptors have voted for one proposal.",
    "stretch of no-ops": "{span}: a no-op, which a primary proposes to fill a gap.",
    "stretch found": "{span}: found by {leader} in a promise, and proposed again.",
    "stretch safe": (
        "The {which} are safe all the same: each got at least {votes} of {acceptors} votes. A new"
        " primary needs promises from {promises}, so it hears from a voter, and keeps the value."
    ),
    "too few disks": (
        "The disks of {count} of {acceptors} acceptors count, and a new primary needs"
        " promises from {promises}. So no leader can take over and find these values."
    ),
    "no voter left": "No acceptor has a vote for them any more.",
    "leaders hold it": "They are still known to {leaders}.",
    "snapshots lost": "Acceptors have dropped all up to #{instance}, and no leader has it all.",
    "lost disks wait": "An acceptor that has lost its disk promises nothing until it is admitted.",
    "stretch unsafe": "This run departs from the rules, so a chosen value may be lost.",
}
