"""Finds the cause of any counterexample."""

import re
import warnings
from typing import Final

from paxos_engine.grader.blame.evidence import Cause, Evidence, lines_of
from paxos_engine.grader.blame.idle import with_idle_statement
from paxos_engine.grader.blame.invented import invention_cause
from paxos_engine.grader.blame.stuck import stuck_cause
from paxos_engine.grader.blame.unsafe import error_cause, unsafe_cause
from paxos_engine.grader.counterexample import Counterexample
from paxos_engine.grader.identity import MAX_SHARED_INTEGER
from paxos_engine.grader.outcomes import Fault
from paxos_engine.grader.steps import GraderError

_IDENTITY: Final = re.compile(r"\bis (not )?(self\.[a-z_]|[a-z_]+\b(?<!not))")


def find_cause(evidence: Evidence, counterexample: Counterexample) -> Cause:
    """Return the cause. A bug of ours leaves the verdict, with a warning that fails any test."""
    try:
        if counterexample.fault is Fault.ERROR:
            cause = error_cause(evidence)
        elif counterexample.fault is Fault.STUCK:
            cause = stuck_cause(evidence, counterexample)
        elif counterexample.fault.breaks_validity:
            cause = invention_cause(evidence)
        else:
            cause = unsafe_cause(evidence)
        return _with_identity_hint(evidence, with_idle_statement(evidence, cause))
    except GraderError:
        raise
    except Exception as error:
        text = f"A bug in the grader ({error!r:.80}) has kept it from finding the cause"
        warnings.warn(text, RuntimeWarning, stacklevel=1)
        last = evidence.played[-1].step
        text += f"; this is only where it shows that {last.error or counterexample.fault}"
        lines = lines_of(last.error_line, *(line for _, line in last.sent))
        return Cause(len(evidence.played), "unknown", text, lines)


def _with_identity_hint(evidence: Evidence, cause: Cause) -> Cause:
    """Explain `is`, if the line uses it and the run needs numbers that Python does not share."""
    place = evidence.program.sources.place(cause.lines[0]) if cause.lines else None
    is_large = any(
        sent.message.number.round > MAX_SHARED_INTEGER for sent in evidence.sent("prepare")
    )
    if not (place and is_large and _IDENTITY.search(place.code.partition("#")[0])):
        return cause
    hint = "Use ==: `is` may tell equal integers apart once they are large"
    return cause._replace(text=f"{cause.text}. {hint}")
