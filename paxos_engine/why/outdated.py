"""Drops or rewords the sentences about a wait that stop being true as the run goes on."""

from collections.abc import Iterable, Iterator
from typing import Final

from paxos_engine.why.reason import Explanation, Reason
from paxos_engine.why.sentences import SENTENCES

WAITING: Final = ("waits", "wants session")

_IN_FLIGHT: Final = (
    "not arrived", "still delayed", "will arrive", "will arrive late", "will be lost",
)  # fmt: skip

_REASSURANCES: Final = ("goes on", "help: wait", "help: fail")
"""The kinds of reason which say that a command will be answered without help."""

_UNTIL_ANSWERED: Final = (*WAITING, *_REASSURANCES, "answer is missing", "help: fill gaps")

_WITHOUT_TAKEOVER: Final = {"leader gone": "no longer leads", "leader cut off": "reaches too few"}
"""The kinds that promise a takeover before "help: wait", and those with only their facts."""


def after_a_while(lines: Iterable[Reason]) -> Iterator[Reason]:
    """Yield the sentences that stay true while messages arrive and the client retries."""
    for line in lines:
        if line.kind == "asked again":
            yield line._replace(given={**line.given, "times": f"at least {line.given['times']}"})
        elif line.kind not in _IN_FLIGHT:
            yield line


def after_the_wait(explanation: Explanation) -> Explanation:
    """Return the explanation of a slow command as it reads once that waits no more."""
    wait = next(line for line in explanation.lines if line.kind in WAITING)
    kept = [line for line in after_a_while(explanation.lines) if line.kind not in _UNTIL_ANSWERED]
    has_remedy = any(line.kind.startswith("help: ") for line in kept)
    return Explanation(
        wait._replace(kind="waits no more"),
        tuple(map(_in_past_tense, kept)),
        explanation.remedy if has_remedy else (),
    )


def without_reassurances(lines: Iterable[Reason]) -> Iterator[Reason]:
    """Yield the sentences, apart from what says that waiting is enough."""
    for line in lines:
        if line.kind not in _REASSURANCES:
            yield line._replace(kind=_WITHOUT_TAKEOVER.get(line.kind, line.kind))


def _in_past_tense(line: Reason) -> Reason:
    past = f"past {line.kind}"
    return line._replace(kind=past) if past in SENTENCES else line
