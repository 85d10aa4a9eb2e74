"""The test oracle: checks each sentence of an explanation against the raw events."""

from typing import Final

from paxos_engine.why.event import without_opening
from paxos_engine.why.reason import Explanation, Reason
from paxos_engine.why.sentences import openings
from tests.why import (
    oracle_admissions,
    oracle_broken,
    oracle_cells,
    oracle_commands,
    oracle_heard,
    oracle_nodes,
    oracle_waits,
)
from tests.why.oracle_instances import SENTENCE_CHECKS
from tests.why.trace_prefix import TracePrefix

assert all((
    oracle_admissions, oracle_broken, oracle_cells, oracle_commands,
    oracle_heard, oracle_nodes, oracle_waits,
)), "each adds its readings to the others"  # fmt: skip

GENERAL_KINDS: Final = {
    "until", "would take over", "nobody told", "what a promise is",
    "snapshot rule", "history rule", "why dropped", "when a leader asks",
}  # fmt: skip
"""Sentence kinds that describe Paxos in general and make no claim about the run."""


def is_confirmed(moment: TracePrefix, explanation: Explanation, reason: Reason) -> bool:
    """Return whether a sentence is true and cites only events up to `moment`.

    "It" in a sentence may refer to the subject of the first sentence after the opening.
    The opening has its own oracle, in `oracle_openings.py`.
    """
    if max(reason.events, default=0) > moment.last:
        return False
    if reason.kind in GENERAL_KINDS or reason.kind in openings.SENTENCES:
        return True
    subject = without_opening(explanation).title
    return SENTENCE_CHECKS[reason.kind](moment, {**subject.given, **reason.given})


def unconfirmed(moment: TracePrefix, explanation: Explanation) -> list[str]:
    """Return the sentences of an explanation that the events do not support."""
    return [
        reason.text for reason in explanation.lines if not is_confirmed(moment, explanation, reason)
    ]
