"""The moments at which a lab can begin: the built-in starts, a live run, or a recording."""

import contextlib
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Final

from msgspec import structs

from paxos_engine.checks.linearizability import ClientHistory
from paxos_engine.checks.safety import SafetyChecker
from paxos_engine.faults.plan import FaultPlan
from paxos_engine.journal.codec import JournalError
from paxos_engine.journal.past import Past
from paxos_engine.journal.recorded import RecordedPast
from paxos_engine.journal.replay import InputPosition
from paxos_engine.progress import Progress, ignore_progress, stages
from paxos_engine.roles.assembly.config import RIGHT, Rules
from paxos_engine.roles.assembly.rule_set import RIGHT_RULES, RuleSet
from paxos_engine.roles.assembly.variant import Variant
from paxos_engine.roles.events import Answered, Entry, Header, Sent, Submitted, Violation
from paxos_engine.roles.messages import Accept
from paxos_engine.scenarios.actions import parse_action
from paxos_engine.scenarios.lab_world import HOUSEKEEPING
from paxos_engine.scenarios.model import SINGLE_START, Scenario, Setup
from paxos_engine.scenarios.scripted_world import ScriptedWorld, plan_of
from paxos_engine.scenarios.single import CLIENT, SingleInstanceLeader, single_instance_rules
from paxos_engine.scenarios.wrong_rules import rule_sets
from paxos_engine.simulation.cut import LabError, RunCut
from paxos_engine.simulation.past_cut import PastCut, cut_past, network_at
from paxos_engine.simulation.variant_errors import VariantError
from paxos_engine.simulation.variant_quorums import quorum_sizes
from paxos_engine.trace.recording.json_codec import TraceFormatError
from paxos_engine.trace.recording.pinned_file import PinnedFile
from paxos_engine.trace.version import TRACE_VERSION

LAB_COMMAND: Final = "paxos-tui lab"

_last_recording: Final[dict[tuple[object, ...], RecordedPast]] = {}
"""The recording that was last cut. Its checkpoints make the next cut of it quick."""


@dataclass(frozen=True, slots=True)
class Origin:
    """The starting point of a lab: a snapshot of the cluster, and the run that led to it.

    Args:
        cut: the state to continue from.
        start: the `[start]` table that names this moment. It has no source for a journal.
        entries: the trace up to the cut; only the header if there is a `past`.
        past: the journal of a live or recorded run.
        positions: how far the inputs of each node in `past` lie before the cut.
        note: one line for the user, if the cut is not where they may expect it.
        clients_from: the first entry that counts for linearizability.
        code: the user's own Paxos or variant, if moves may switch to it.
        scenario: the one that was played up to the cut, if any.
    """

    cut: RunCut
    start: Setup
    entries: Sequence[Entry]
    past: Past | None = None
    positions: Sequence[InputPosition] = ()
    note: str = ""
    clients_from: int = 0
    code: RuleSet | None = None
    scenario: Scenario | None = None

    @property
    def revision(self) -> int:
        """The revision of the protocol that the nodes run."""
        return self.cut.config.revision

    def header(
        self,
        command: str = LAB_COMMAND,
        *,
        has_wrong_rule: bool = False,
        rules: RuleSet = RIGHT_RULES,
    ) -> Entry:
        """Return the run's header, as that of the lab or scenario that goes on under `rules`."""
        first = self.entries[0]
        fields = {"command": command, "is_scripted": True, "has_wrong_rule": has_wrong_rule}
        fields["version"] = TRACE_VERSION  # an earlier release may have recorded only its start
        if rules.is_variant:
            with contextlib.suppress(VariantError):  # the switch to such a variant says why
                quorum = quorum_sizes(replace(self.cut.config, rules=rules.classes))
                fields |= {"variant_file": rules.name, "quorum": quorum}
        return structs.replace(first, event=structs.replace(first.event, **fields))

    def history(self, first: int) -> Iterator[Entry]:
        """Yield the entries from number `first` up to the cut."""
        if self.past is not None:
            return self.past.entries(first, self.cut.seq)
        return (entry for entry in self.entries if entry.seq >= first)

    def check_linearizable(self, later: Iterable[Entry]) -> Violation | None:
        """Check the client history for linearizability, up to the end of the `later` entries.

        After a journal, the store counts as unknown at the cut, and only new commands are judged.

        Raises:
            NotDecided: the search gave up.
        """
        history = ClientHistory()
        submitted = set()
        history.inherited = self.clients_from > 0
        for entry in (*(e for e in self.entries if e.seq >= self.clients_from), *later):
            event = entry.event
            if isinstance(event, Submitted):
                submitted.add((event.client, event.sequence))
            if not isinstance(event, Answered) or (event.client, event.sequence) in submitted:
                history.observe(entry)
        return history.check()


def built_in_origin(start: Setup, rules: Rules = RIGHT) -> Origin:
    """Return the default start or the textbook start, with the cluster that `start` describes.

    Raises:
        LabError: `rules`, which play the opening, elect no primary.
    """
    entries: list[Entry] = []
    if start.source == SINGLE_START:
        setup = replace(start, timers=False, distinguished=True)
        world = ScriptedWorld(plan_of(setup, single_instance_rules(rules)), [entries.append])
        world.begin_at_round(setup.first_round)
        for node in world.cluster.nodes.values():
            if isinstance(node.role, SingleInstanceLeader):
                wanted = node.role.wanted
                world.publish(CLIENT, Submitted(CLIENT, wanted.sequence, wanted))
    else:
        setup = replace(start, primary=start.primary or "L1", hold=())
        world = ScriptedWorld(plan_of(setup, rules), [entries.append])
        if error := world.set_up(setup):
            raise LabError(error)
        world.execute(parse_action(f"submit X at {setup.primary}"))
        before = world.count
        world.run(world.now + 10, lambda: any(map(_sends_accept, entries[before:])))
    assert isinstance(entries[0].event, Header)
    checker = SafetyChecker.of(entries[0].event)
    for entry in entries:
        checker.observe(entry)
    return Origin(world.cut(checker), start, entries)


def _sends_accept(entry: Entry) -> bool:
    return isinstance(entry.event, Sent) and isinstance(entry.event.body, Accept)


def past_origin(
    past: Past, at: int | None, progress: Progress | None = None, code: RuleSet | None = None
) -> Origin:
    """Return the state at entry `at`; by default at the end or, if idle, at the last accept.

    Raises:
        LabError: the run cannot be continued there.
    """
    progress = progress or ignore_progress
    if not past.run_config.tells_messages:
        raise LabError("this run does not trace its messages, so it cannot be continued")
    if at is not None and at < 0:
        raise LabError(f"there is no event {at:,}: the first is 0")
    if not past.wait_for(at or 0) or past.header is None:
        raise LabError(past.error or f"there is no event {at or 0:,}: the last is {past.newest:,}")
    note = ""
    if at is None:
        (cut, positions), note = _cut_at_end(past, progress)
    else:
        cut, positions = cut_past(past, at, progress)
    try:
        FaultPlan.from_dict(cut.faults)
    except ValueError as error:
        raise LabError(f"this moment cannot be continued: {error}") from error
    if code is None and isinstance(played := cut.config.rules, Variant):
        code = RuleSet(played.name, "the variant of this run", played)
    return Origin(cut, Setup(at=cut.seq), [past.header], past, positions, note, cut.seq + 1, code)


def _cut_at_end(past: Past, progress: Progress) -> tuple[PastCut, str]:
    """Return the last cut that is possible or, if idle, the last accept; and why it is earlier."""
    end = past.last_event
    to_the_end, cutting = stages(progress, 9, 1)  # the cut then starts at a checkpoint
    reached, network = network_at(past, end, to_the_end)
    is_quiet = all(type(e.message) in HOUSEKEEPING for e in network.in_flight())
    goes_back = is_quiet and network.last_accept > past.oldest
    found = cut_past(past, network.last_accept if goes_back else reached, cutting)
    note = ""
    if reached < end:
        place = "there" if found.cut.seq == reached else "earlier"
        note = f"The recorded inputs end at event {reached:,}, so the lab begins {place}."
    elif goes_back:
        note = "No message was under way, so the lab went back to the last accept."
    elif found.cut.seq < end and past.ends_at(end):
        note = f"The recording ends within a turn, so the lab begins at event {found.cut.seq:,}."
    return found, note


def recording_origin(
    path: Path, at: int | None, progress: Progress | None = None, code: RuleSet | None = None
) -> Origin:
    """Like `past_origin`, for a recording made under any built-in rules, or the variant `code`."""
    reading, replaying = stages(progress, 1, 3)
    return past_origin(recorded_past(path, at, reading, code=code), at, replaying, code)


def recorded_past(
    path: Path | PinnedFile,
    at: int | None,
    progress: Progress | None = None,
    name: str = "",
    code: RuleSet | None = None,
) -> Past:
    """Return a recording's journal, read up to `at` or its end. A LabError calls it `name`."""
    rules = [rule_set.classes for rule_set in rule_sets(code).values()]
    report = progress or ignore_progress
    name = name or str(path)
    try:
        stat = path.stat()
        version = (name, stat.st_dev, stat.st_ino, stat.st_size, stat.st_mtime_ns, code)
        past = _last_recording.pop(version, None)  # it returns only if the loading succeeds
        if past is None or not past.is_reusable:
            past = RecordedPast(path, rules, name, report)
        past.load(at, report)
    except OSError as error:
        raise LabError(f"{name} cannot be read: {error.strerror or error}") from error
    except (JournalError, TraceFormatError) as error:
        raise LabError(str(error)) from error
    _last_recording.clear()
    _last_recording[version] = past
    return past
