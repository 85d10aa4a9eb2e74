"""Finds the cause of any story."""

from __future__ import annotations

import warnings

from paxos_engine.grader.blame.evidence import Cause, Evidence, lines_of
from paxos_engine.grader.blame.idle import with_idle_statement
from paxos_engine.grader.blame.stuck import stuck_cause
from paxos_engine.grader.blame.unsafe import error_cause, unsafe_cause
from paxos_engine.grader.steps import GraderError
from paxos_engine.grader.story import Fault, Story


def find_cause(evidence: Evidence, story: Story) -> Cause:
    """Return the cause. A bug of ours leaves the verdict, with a warning that fails any test."""
    try:
        if story.fault is Fault.ERROR:
            cause = error_cause(evidence)
        elif story.fault is Fault.STUCK:
            cause = stuck_cause(evidence, story)
        else:
            cause = unsafe_cause(evidence, story.fault)
        return with_idle_statement(evidence, cause)
    except GraderError:
        raise
    except Exception as error:
        text = f"A bug in the grader ({error!r:.80}) has kept it from finding the cause"
        warnings.warn(text, RuntimeWarning, stacklevel=1)
        last = evidence.played[-1].step
        text += f"; this is only where it shows that {last.error or story.fault}"
        lines = lines_of(last.error_line, *(line for _, line in last.sent))
        return Cause(len(evidence.played), "unknown", text, lines)
