"""Each wrong rule as pseudocode, next to the line that it replaces. Lessons show it."""

from typing import Final, NamedTuple


class Pseudocode(NamedTuple):
    """A rule in two lines: who acts and when, and then what it does, `right` or `wrong`."""

    trigger: str
    right: str
    wrong: str


def _value_choice(wrong: str) -> Pseudocode:
    right = "propose the reported value with the highest number"
    return Pseudocode("leader, when a majority has promised, and some report a vote:", right, wrong)


def _vote(wrong: str) -> Pseudocode:
    right = "vote, unless you have promised a higher number"
    return Pseudocode("acceptor, when an accept arrives:", right, wrong)


def _restart(wrong: str) -> Pseudocode:
    right = "read your promise and your last vote from disk"
    return Pseudocode("acceptor, when it restarts:", right, wrong)


def _quorum(wrong: str) -> Pseudocode:
    right = "go on once a majority of the acceptors has answered"
    return Pseudocode("leader, when it counts promises or votes:", right, wrong)


def _apply(wrong: str) -> Pseudocode:
    right = "apply it, unless you have applied it before"
    return Pseudocode("leader, when a chosen command is next in order:", right, wrong)


PSEUDOCODE: Final[dict[str, Pseudocode]] = {
    "last-reply": _value_choice("propose the value that the last promise reports"),
    "first-reply": _value_choice("propose the value that was reported first"),
    "most-common": _value_choice("propose the value that was reported most often"),
    "majority-reports": _value_choice("ignore a report, unless a majority makes the same one"),
    # Which of several reports to take is a later lesson's question.
    "own-value": _value_choice("ignore the reports, and propose your own value")._replace(
        right="propose a reported value instead of your own"
    ),
    "count-messages": Pseudocode(
        "leader, when it counts votes:",
        "count each acceptor once",
        "count each message, even two from one acceptor",
    ),
    "small-quorum": _quorum("go on with one acceptor fewer than a majority"),
    "half-is-enough": _quorum("go on once half of the acceptors have answered"),
    "report-promised": Pseudocode(
        "acceptor, when it promises a higher number:",
        "report your last vote",
        "report that you have not voted",
    ),
    "accept-below": _vote("vote, whatever you have promised"),
    "accept-no-promise": Pseudocode(
        "acceptor, when it votes under a number:",
        "raise your promise to that number",
        "leave your promise as it was",
    ),
    "port-and-count": _vote("vote, unless the leader's rank is below the promised round"),
    "forget-promises": _restart("read only your last vote from disk"),
    "forget-votes": _restart("read only your promise from disk"),
    "answer-first": Pseudocode(
        "acceptor, when it promises or votes:",
        "write it to disk, and only then answer",
        "answer without writing it to disk",
    ),
    "old-copy": Pseudocode(
        "node, when it restarts and records are missing from its disk:",
        "neither vote nor lead",
        "go on with the records that are there",
    ),
    "reuse-numbers": Pseudocode(
        "leader, when it restarts:",
        "go on above the last round that is on your disk",
        "forget which rounds you have used",
    ),
    "compacted-is-empty": Pseudocode(
        "acceptor, when a prepare covers an instance that it has dropped:",
        "say that you have dropped it",
        "report that you have not voted in it",
    ),
    "no-op-at-once": Pseudocode(
        "primary, when it finds a gap:",
        "run both phases, and propose a no-op if no vote is reported",
        "decide alone that it holds a no-op",
    ),
    "apply-past-gaps": Pseudocode(
        "leader, when it learns a command that comes after a gap:",
        "wait until the gap is filled, and then apply it",
        "skip the gap, and apply it now",
    ),
    "apply-twice": _apply("apply it, even if you have applied it before"),
    "highest-sequence": _apply("apply it, unless you have applied a later one of its client"),
    "apply-early": Pseudocode(
        "leader, when a command of an ordered session is next in the log:",
        "skip it if the one submitted before it is missing",
        "apply it",
    ),
    "local-read": Pseudocode(
        "primary, when a client asks to read:",
        "get the read chosen like a write, and then answer",
        "answer at once from your own copy",
    ),
    "lease-read": Pseudocode(
        "primary, when a client asks to read:",
        "get the read chosen like a write, and then answer",
        "answer from your own copy if you heard a majority lately",
    ),
    "count-old-promise": Pseudocode(
        "leader, when a promise shows that an acceptor has a new disk:",
        "drop the promise of its old disk, and ask again",
        "keep counting the promise of its old disk",
    ),
    "admit-at-once": Pseudocode(
        "primary, when a new disk asks to rejoin:",
        "run phase 1 under a new number, and then admit it",
        "admit it at once; it skips only what is known as chosen",
    ),
    "no-floor": Pseudocode(
        "acceptor with a new disk, when asked about earlier instances:",
        "answer that they are compacted",
        "answer that you have accepted nothing",
    ),
    "claim-at-once": Pseudocode(
        "leader, when it has to give way to a higher number:",
        "wait a random time before you try again",
        "try again at once",
    ),
    "never-again": Pseudocode(
        "leader, when an accept gets no answer in time:",
        "send it again",
        "keep waiting",
    ),
    "beat-unheard": Pseudocode(
        "primary, when a heartbeat is due:",
        "send it to the other leaders only if a majority answers you",
        "send it to the other leaders, even if no acceptor answers",
    ),
    "quorum-of-nacks": Pseudocode(
        "leader, when an acceptor refuses its number:",
        "give that number up",
        "keep that number until a majority has refused it",
    ),
    "no-duplicates": Pseudocode(
        "acceptor, when the same accept arrives again:",
        "answer it again",
        "crash",
    ),
}
"""The pseudocode of every wrong rule, by name."""
