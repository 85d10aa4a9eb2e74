"""Has a trace judged by the engine's checker and by the independent one."""

from collections.abc import Iterable

from paxos_engine import SafetyChecker
from paxos_engine.roles.events import Entry, Violation
from paxos_engine.simulation import trial
from paxos_engine.simulation.swarm import generate_plan
from paxos_engine.trace.recording.json_codec import to_line
from paxos_engine.trace.recording.reader import Recording
from tests.trace.reference_checker import judge
from tests.trace.reference_values import ValueStranger


def engine_verdict(lines: Iterable[bytes]) -> tuple[str, int, set[str]]:
    """Return the engine's verdict, the line of the first violation, and the rules broken."""
    recording = Recording(lines)
    checker = SafetyChecker.of(recording.header)
    claims: set[str] = set()
    for entry in recording:
        if recording.hole:
            checker.miss(recording.hole)
        checker.observe(entry)
        if checker.violations:
            return "violated", recording.line, {violation.rule for violation in checker.violations}
        if isinstance(entry.event, Violation):
            claims.add(entry.event.rule)
    if recording.hole:
        checker.miss(recording.hole)
    unchecked = recording.damage is not None or not checker.checked
    return "violated" if claims else "not checked" if unchecked else "safe", 0, claims


def agreed_verdict(lines: list[bytes], what: str = "") -> tuple[str, int, set[str]]:
    """Run both checkers on a trace, assert that they agree, and return the verdict."""
    mine = engine_verdict(lines)
    theirs = judge(lines, ValueStranger())
    assert mine[:2] == theirs[:2], (what, mine, theirs)
    assert mine[2] & theirs[2] or not mine[2], (what, mine, theirs)
    return mine


def simulated(seed: int) -> list[bytes]:
    """Return the trace of the simulated run of `seed`, with its faults."""
    entries: list[Entry] = []
    trial.run_plan(generate_plan(seed), (entries.append,))
    return [to_line(entry) for entry in entries]
