"""The keys, signs and words that a lesson lists, each with the feature that introduces it."""

from collections.abc import Collection, Iterable
from typing import Final, NamedTuple

from paxos_engine.scenarios.model import Feature


class Entry(NamedTuple):
    """A key, sign or word with its meaning. Without a `feature` it is known from the start."""

    name: str
    meaning: str
    feature: Feature | None = None


PAGE_KEYS: Final = (
    Entry("enter", "Go to the next page"),
    Entry("backspace", "Go to the previous page"),
    Entry("1 to 9", "Answer a question; y and n answer Yes and No"),
    Entry("J", "Jump to the next lesson"),
    Entry("U", "List all lessons"),
    Entry("q", "Quit; your progress is kept"),
)

TASK_KEYS: Final = (
    Entry(".", "Deliver the marked message, or do what is marked", Feature.MESSAGE_LOG),
    Entry("arrows", "Mark another row or message", Feature.LOSING),
    Entry(">", "Deliver the whole row", Feature.LOSING),
    Entry("l", "Lose the marked message", Feature.LOSING),
    Entry("L", "Lose the whole row", Feature.LOSING),
    Entry("backspace", "Take the last move back", Feature.LOSING),
    Entry("T", "Let the other leader take over", Feature.TAKEOVER),
    Entry("enter", "Explain the marked message", Feature.EXPLANATIONS),
    Entry("tab", "List your attempts, the branches", Feature.BRANCHES),
    Entry("n", "Select the next node", Feature.POWER_CUTS),
    Entry("K", "Cut the power of the selected node", Feature.POWER_CUTS),
    Entry("r", "Restart the nodes that are down", Feature.POWER_CUTS),
    Entry("*", "Duplicate the marked message", Feature.DUPLICATES),
    Entry("s", "Submit a command", Feature.SUBMITTING),
    Entry("p", "Make the primary fail, or bring it back", Feature.FAILURES),
    Entry("D", "Wipe the selected node, or give it a new disk", Feature.NEW_DISKS),
    Entry("home", "Restart the task", Feature.MESSAGE_LOG),
    Entry("H", "Show a hint", Feature.MESSAGE_LOG),
    Entry("V", "Watch the solution", Feature.MESSAGE_LOG),
)

SIGNS: Final = (
    Entry("L1 L2", "Leaders: they propose values"),
    Entry("A1 A2 A3", "Acceptors: they vote"),
    Entry("1.L2", "The number of an attempt, or ballot: round 1 of L2", Feature.NODE_STATE),
    Entry("2/3", "The leader has heard two of the three acceptors", Feature.NODE_STATE),
    Entry("(X)", "The leader wants X, and has not proposed it", Feature.NODE_STATE),
    Entry("#1", "An instance: one decision", Feature.NODE_STATE),
    Entry("prepare", "Phase 1: a leader asks for promises", Feature.NODE_STATE),
    Entry("promise", "I will refuse lower numbers, and here is my last vote", Feature.NODE_STATE),
    Entry("accept", "Phase 2: a leader asks for votes", Feature.NODE_STATE),
    Entry("accepted", "A vote", Feature.NODE_STATE),
    Entry("nack", "A refusal: I have promised a higher number", Feature.NODE_STATE),
    Entry("CHOSEN", "A quorum has voted for one proposal", Feature.MESSAGE_LOG),
    Entry("●", "The sender of a message", Feature.MESSAGE_LOG),
    Entry("▷ ◁", "The message is in flight", Feature.MESSAGE_LOG),
    Entry("▶ ◀", "The message has arrived", Feature.MESSAGE_LOG),
    Entry("○", "A late message stops here, and goes on in a later row", Feature.MESSAGE_LOG),
    Entry("*", "The last move has changed this", Feature.MESSAGE_LOG),
    Entry("!", "A node has noticed or decided something", Feature.MESSAGE_LOG),
    Entry("…", "The line is too long to show in full", Feature.MESSAGE_LOG),
    Entry("SAFE", "The checker has seen no rule of Paxos broken", Feature.CHECKER),
    Entry("✗", "The message is lost", Feature.LOSING),
    Entry("▸", "The selected node", Feature.POWER_CUTS),
    Entry("▼ ╎", "A node goes down; it is down", Feature.POWER_CUTS),
    Entry("proposer", "A leader, as it runs the two phases", Feature.DUPLICATES),
    Entry("learner", "A leader, as it counts the votes", Feature.DUPLICATES),
    Entry("C1", "A client: it submits commands", Feature.INSTANCES),
    Entry("C1#1", "The first command of C1", Feature.INSTANCES),
    Entry("★", "The primary", Feature.INSTANCES),
    Entry("request", "A client sends a command", Feature.INSTANCES),
    Entry("reply", "The primary sends the client the result", Feature.SUBMITTING),
    Entry("◌", "The leader has proposed a value", Feature.INSTANCE_TABLE),
    Entry("□", "The acceptor has voted", Feature.INSTANCE_TABLE),
    Entry("■", "The leader knows what is chosen", Feature.INSTANCE_TABLE),
    Entry("◇", "The leader lacks this instance; a later one is in use", Feature.INSTANCE_TABLE),
    Entry("△", "The node holds another value", Feature.INSTANCE_TABLE),
    Entry("X?", "X is proposed, but has no quorum under one number", Feature.INSTANCE_TABLE),
    Entry("JOINING", "The node has a new disk, and does not vote yet", Feature.NEW_DISKS),
    Entry("rejoin", "A request: let my new disk take part", Feature.NEW_DISKS),
    Entry("admit", "The primary lets a new disk take part", Feature.NEW_DISKS),
    Entry("floor", "The last instance that a new disk skips", Feature.NEW_DISKS),
    Entry("░", "Compacted: the node keeps no vote there", Feature.NEW_DISKS),
)


LOG_LEGEND: Final = (
    Entry("●", "sends"),
    Entry("▷", "in flight"),
    Entry("▶", "arrived"),
    Entry("✗", "lost", Feature.LOSING),
)


def log_legend(hidden: Collection[Feature]) -> str:
    """Return the signs for the heading of the message log."""
    return "  ".join(f"{entry.name} {entry.meaning}" for entry in introduced(LOG_LEGEND, hidden))


def introduced(entries: Iterable[Entry], hidden: Collection[Feature]) -> list[Entry]:
    """Return the entries that do not belong to a hidden feature."""
    return [entry for entry in entries if entry.feature not in hidden]
