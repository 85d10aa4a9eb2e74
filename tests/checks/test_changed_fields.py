"""`check` objects to one changed field in a safe recording, unless that field is harmless."""

import random
from functools import cache
from itertools import islice

import pytest

from paxos_engine.checks.offline import judge_recording
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.events import ALL_EVENTS, Sent
from paxos_engine.roles.messages import KINDS
from paxos_engine.roles.network.coalesce import MIN_COALESCED
from paxos_engine.simulation.plan import PlannedCommand, SimulationPlan
from paxos_engine.simulation.swarm import generate_plan
from paxos_engine.simulation.trial import run_plan
from paxos_engine.trace.recording.json_codec import to_line
from paxos_engine.trace.recording.reader import Recording
from tests.checks.field_changes import field_of, subject_of, with_field
from tests.checks.field_rules import HARMLESS, HARMLESS_SUBJECTS, LIES, Lie, to_zero
from tests.trace.verdicts import engine_verdict

BURST = SimulationPlan(
    seed=0,
    shape=ProtocolConfig(acceptors=3),
    asks=tuple(PlannedCommand(0.0, "C1", f"set a {number}") for number in range(MIN_COALESCED)),
    storm=1.5,
)
"""A run whose commands share messages."""

SEEDS = ((0, False), (5, False), (15, True), (33, True))
"""Short runs with decisions, batches, pages and restarts, and whether they replace disks."""

CASES = [(subject, field) for subject in LIES for field in LIES[subject]]


def verdict(lines: list[bytes]) -> str:
    """Return the verdict of `check`. After a format error, the invariants must object too."""
    judgement = judge_recording(lambda: Recording(lines))
    if not judgement.slip:
        return judgement.verdict
    assert judgement.verdict != "safe"
    return engine_verdict(lines)[0]


@cache
def recordings() -> list[tuple[list, list[bytes]]]:
    """Return safe traces, each as its entries and its lines."""
    plans = [generate_plan(seed, new_disks=disks, small_pages=True) for seed, disks in SEEDS]
    found = []
    for plan in (BURST, *plans):
        trace = []
        run_plan(plan, (trace.append,))
        found.append((trace, [to_line(entry) for entry in trace]))
    return found


def places(subject: str, field: str, lie: Lie, rng: random.Random):
    """Yield the entries in which the lie can be told, in random order, each with its recording."""
    found = []
    for trace, lines in recordings():
        for index, entry in enumerate(trace):
            if subject in (subject_of(entry), entry.event.name):
                found.append((trace, lines, index))
    rng.shuffle(found)
    for trace, lines, index in found:
        has_value = field_of(trace[index], field) not in (None, ()) or lie.change is to_zero
        if has_value and lie.when(trace, trace[index]):
            yield trace[index], lines[:index], lines[index + 1 :]


def test_the_unchanged_recordings_are_safe() -> None:
    assert {verdict(lines) for _, lines in recordings()} == {"safe"}


def test_every_field_is_either_checked_or_listed_as_harmless() -> None:
    fields = {event.name: {"node", *event.__struct_fields__} for event in ALL_EVENTS}
    fields[Sent.name].remove("body")
    fields |= {f"sent {kind}": set(body.__struct_fields__) for body, kind in KINDS.items()}
    for subjects in HARMLESS_SUBJECTS.values():
        for subject in subjects.split(", "):
            del fields[subject]
    listed = {name: sorted([*LIES[name], *HARMLESS.get(name, ())]) for name in LIES}
    assert listed == {name: sorted(names) for name, names in fields.items()}


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize(("subject", "field"), CASES)
@pytest.mark.parametrize("count", [2, pytest.param(60, marks=pytest.mark.soak)])
def test_check_objects_to_a_changed_field(subject: str, field: str, count: int) -> None:
    rng = random.Random(f"{subject}/{field}/{count}")
    lie = LIES[subject][field]
    tried = list(islice(places(subject, field, lie, rng), count))
    assert tried, "no recording has this field"
    for entry, before, after in tried:
        line = to_line(with_field(entry, field, lie.change(field_of(entry, field), rng)))
        assert verdict([*before, line, *after]) == "violated", f"{to_line(entry)} became {line}"
