"""The legend: the meanings of glyphs, status labels, notation and column headings."""

from collections.abc import Iterator, Mapping
from typing import Final

from paxos_engine.why.glossary import meaning, raft_counterpart
from paxos_tui.picture.heads import CUT_OFF, MAJORITY_LABELS, PHASES, STATUS_LABELS
from paxos_tui.picture.parts import GLYPHS, Glyphs, Part

LEGEND: Final = {
    "sender": ("primary", "sends a message; the line leads to the receiver"),
    "right": ("primary", "receives it"),
    "flying_right": ("primary", "the message is in flight: it has not arrived yet"),
    "sent_earlier": (
        "primary",
        "a late message: it stops here in one row, and goes on in a later one",
    ),
    "lost": ("lost", "the message was lost on the way"),
    "alive": ("dim", "the node is up"),
    "down": ("down", "the node is down"),
    "cut_off": ("dim", "the node is cut off from the side that can work, or the largest"),
    "fails": ("down", "a node fails, crashes or is paused here"),
    "other": ("primary", "something else happens to a node here"),
    "leads": ("primary", "a leader is primary, or believes so"),
    "focus": ("primary", "the selected node: f, C, K, D and v act on it; in the log, an incident"),
    "across": ("fault", "the network changes here"),
    "folded": ("dim", "folded rows; enter or a click opens them"),
    "knows": ("chosen", "this leader knows that the value is chosen"),
    "accepted": ("chosen", "this acceptor has accepted the value"),
    "differs": ("accepted", "this node has accepted another value; a wide column adds its number"),
    "unsynced": ("fault", "accepted, but not on disk yet: a power cut would lose it"),
    "proposed": ("accepted", "this leader has proposed a value"),
    "gap": ("gap", "this leader lacks the instance, although a later one is in use"),
    "compacted": ("dim", "this acceptor's new disk calls the instance compacted, and has no vote"),
    "nothing": ("dim", "nothing yet; in the heartbeats, a missed one"),
    "beat": ("primary", "a heartbeat was sent or heard; a dot in its place was missed"),
    "tall_beat": ("primary", "a heartbeat too: about every fifth is taller, to show time passing"),
}
"""Glyph name -> (style name, meaning)."""

NOTATION: Final = {
    "#4": "the fourth instance of the history",
    "1.L2": "a proposal number: round 1 of leader L2. The higher one wins",
    "3 of 5": "how many of the acceptors' promises or votes in this row have reached the leader",
    "by 3 of 5": "how many have voted so far, in earlier rows too; votes in flight may be missing",
    "L1 heard": "whose replies have reached L1; a leader acts only on what it has heard",
    "doubled": "the network has made a duplicate of the message",
    "+35 ms": "how long the slowest message of this row was under way",
    "[CHOSEN]": "a quorum has accepted it under one number: no other value can be chosen any more",
    "X?": "X is not chosen yet: no quorum has accepted it under one number. Another value may win",
    "#43…": "a stretch: all instances from #43 up to the next row of the instance table",
    "63%": "a node has this share of what is chosen in a stretch; with ?, a part was not seen",
    "2 of 5 votes": "in a leader's pane: the votes of two of the five acceptors have reached it",
    "not synced": "in a node's pane: this record is not on disk yet, so a power cut would take it",
    "nack": "an acceptor's no to a prepare or an accept: it has promised a higher number",
    "no-op": "a value that does nothing, and fills a gap",
    "ordered": "the answer to text that is no store command: it is chosen, but changes nothing",
    "open session": (
        "the first command of each client: with a session, a command that is sent twice is applied"
        " once"
    ),
}

STATUS: Final = {
    "primary": "the leader that proposes",
    "prepares": "a leader that asks for promises, to become primary",
    "backup": "a leader that waits. To take over, it needs a quorum of pre-votes, then of promises",
    "up": "an acceptor that can vote",
    "DOWN": "failed: it neither sends nor receives, but keeps its memory",
    "CRASHED": "it lost its memory, but not its disk",
    "NO POWER": "it lost its memory, and what was not on disk yet",
    "PAUSED": "it does not run, and messages to it wait",
    "WIPED": "it lost its disk, and neither votes nor leads until D gives it a new one",
    "JOINING": "it has a new disk, and neither votes nor leads until it is admitted",
    "BROKEN": "it stopped because of an error, which Enter explains",
    "quorum": "it is on the side of a partition that has a quorum of acceptors",
    "cut off": "a partition keeps it from the side that can work, or the largest",
}
"""The meaning of each status label in the column headers."""

TIMERS: Final = {
    "██▌_": "a follower's election timer: it runs down, and each heartbeat winds it up",
    "?": "the timer is not known, as when a heavy load moved it too often to be recorded",
    "●──▶": "a heartbeat has just gone from ● to each ▶ or ◀. The other nodes did not get it",
    "▶2": "while several leaders send heartbeats: this one came from L2; with +, several came",
    "pre-vote": "before its timer runs out, it asks the acceptors if they still hear a primary",
    "asks again": "too few have answered so far, so it will repeat the question",
    "claim": "enough acceptors hear no primary, so it will start phase 1",
    "new try": "it has given way to a rival, and waits a random time before its next pre-vote",
}
"""The signs and words of the timers in slow motion."""

MARKS: Final = {
    "failure": "third row: a node failed",
    "recovery": "a node recovered, or a partition ended",
    "takeover": "a leader took over",
    "partition": "a partition began",
    "network": "the network changed, as when the adversary is switched on or off",
}
"""The meaning of each kind of mark in the activity chart."""

ABBREVIATIONS: Final = {
    full: rest
    for full, *rest in (*STATUS_LABELS.values(), *PHASES.values(), MAJORITY_LABELS, CUT_OFF[0])
}
"""The abbreviations of each status label, used in narrow columns."""


def status(word: str) -> str:
    """Return the meaning of a status label, with its abbreviations."""
    shorter = ABBREVIATIONS.get(word)
    return STATUS[word] + (f"; in narrow columns: {', '.join(shorter)}" if shorter else "")


def activity_legend(glyphs: Glyphs) -> list[tuple[Part, str]]:
    """Return the signs of the activity chart, each with its meaning."""
    from paxos_tui.picture.activity_parts import mark_signs, signs_for  # noqa: PLC0415 - slow

    signs = signs_for(glyphs)
    bars = signs.bars[1::3]
    return [
        (Part(bars, "primary"), "first row: answers per second, in the colour of the primary"),
        (Part(bars, "plain"), "second row: the longest wait, of unanswered commands too"),
        (Part(bars, "fault"), "in this colour, waits of 250 ms or more go on"),
        (Part(signs.idle, "dim"), "no command was waiting"),
        (Part(signs.stalled, "down"), "commands were waiting, and none was answered"),
        (Part(signs.missing, "dim"), "events are missing"),
        *((sign, MARKS[kind]) for kind, sign in mark_signs(glyphs).items()),
        (Part(signs.cursor, "key"), "the cursor is here; a click moves it"),
    ]


def glyphs_in(text: str, glyphs: Glyphs, area: str) -> Iterator[tuple[str, str]]:
    """Yield (glyph, meaning) for each glyph in `text`, which was drawn in an area of `AREAS`."""
    for name in AREAS[area]:
        if (glyph := getattr(glyphs, name)) in text:
            yield glyph, LEGEND[name.replace("left", "right")][1]


AREAS: Final = {
    "ladder": (
        "sender", "right", "left", "flying_right", "flying_left", "sent_earlier", "lost",
        "down", "cut_off", "fails", "other", "leads", "across", "folded",
    ),
    "instances": ("knows", "accepted", "differs", "unsynced", "proposed", "gap", "compacted"),
    "heads": ("leads", "focus"),
    "nodes": ("leads", "knows", "accepted", "unsynced", "proposed"),
}  # fmt: skip
"""The glyphs that an explanation defines, by area: in ASCII, one character has several uses."""

HEADINGS: Final[Mapping[str, Mapping[str, str]]] = {
    "heads": {
        "state": "What the node is doing. A word in capitals says why it is down.",
        "heartbeats": (
            "The latest ones that it sent or heard, newest last. A dot is a missed one."
            " While several leaders send them, L1 or 1+2 says whose."
        ),
        "number": (
            "A leader's proposal number, or the highest that an acceptor has promised."
            ' A " repeats the one to its left.'
        ),
    },
    "nodes": {
        "a pane": "Has only what its node knows. This explanation also knows the other nodes.",
        "→ ←": "The last message of each kind that the node has sent or received.",
    },
    "node": {
        "instance": "A slot in the history: #4 is the fourth.",
        "state": "What this node knows about the instance.",
        "number": "The proposal number that belongs to this state.",
        "value": "What it has proposed or accepted there, or learned.",
        "nacks": "How many nacks it has sent, because it had promised a higher number.",
    },
    "log": {
        "time": "When the message left, in seconds since the cluster began.",
        "from  to": "Who sent the message, and to whom.",
        "kind": "What the message is: a prepare, a promise, an accept and so on.",
        "instance": "The instances that it is about.",
        "number": "The proposal number under which it was sent.",
        "value": "What it proposes, asks for or reports.",
        "fate": "→ it arrived   » it is late   ✗ it was lost   ~ it is on its way.",
    },
    "gaps": {
        "time": "When the gap was found, in seconds since the cluster began.",
        "by": "The leader that found it.",
        "instance": "What was open, while later ones were known. A catch-up is one range.",
        "why": (
            "Whether the leader found it when it took over, or had missed it: because it was down,"
            " or because messages were lost or late."
        ),
        "outcome": "What the instance holds now. ◇ it is still open.",
    },
    "disks": {
        "node": "Whose disk it is.",
        "disk": "Where the records are kept: on a disk, or only in memory.",
        "pending": "Records that are written and not on disk yet. ! an answer waits for them.",
        "synced": "How many records are on disk: they survive a power cut.",
        "bytes": "How much was written to the disk.",
        "last sync": "How long ago the disk last confirmed what was written.",
    },
    "clients": {
        "commands": "What became of the commands that were submitted.",
        "count": "The number of such commands.",
        "pending": "They have no answer yet.",
        "answered": "They are chosen and applied, and the client has the result.",
        "outcome unknown": "The client gave up waiting. They may or may not be chosen.",
        "retried": "How often a client asked again, because no answer came.",
        "duplicates suppressed": "They were chosen twice, and applied once.",
        "latency": "Time from submitting to the answer. The newest command is at the right.",
    },
    "state": {
        "leader or key": "First each leader, then each key of the store.",
        "progress or value": (
            "How far a leader has applied the history, and a hash of its state: equal states have"
            " equal hashes. For a key, its value."
        ),
    },
    "hearts": {
        "node": "The node that receives heartbeats. ★ marks the primary.",
        "hears": "Whose heartbeats it hears. The primary sends them.",
        "since": "How long ago the last one came.",
        "beats": "╻ or ┃ a heartbeat   · a missed one. The newest is at the right.",
    },
}
"""Pane -> heading -> meaning. The key `heads` is for the node column headers."""


def meanings(word: str) -> list[str]:
    """Return all meanings of a term, heading or glyph; they may differ between panes."""
    raft = raft_counterpart(word)
    found: list[str | None] = [meaning(word), raft and f"In Raft: {raft}."]
    glyphs = {getattr(GLYPHS, name): text for name, (_, text) in LEGEND.items()}
    glyphs |= {GLYPHS.left: glyphs[GLYPHS.right], GLYPHS.flying_left: glyphs[GLYPHS.flying_right]}
    found += [glyphs.get(word), NOTATION.get(word), TIMERS.get(word)]
    found += [pane.get(word.lower()) for pane in HEADINGS.values()]
    for full in STATUS:
        if word.lower() == full.lower():
            found.append(status(full))
        elif word.lower() in map(str.lower, ABBREVIATIONS.get(full, ())):
            found.append(f"{full}: {STATUS[full]}")
    return list(dict.fromkeys(text for text in found if text))
