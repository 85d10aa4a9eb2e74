"""`Lab`: a stopped run that advances move by move, with undo and branches."""

import copy
from bisect import bisect_left
from collections.abc import Iterable, Iterator
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING

from paxos_engine.caller import user_path
from paxos_engine.checks.safety import SafetyChecker
from paxos_engine.faults.plan import FaultPlan
from paxos_engine.journal.past import Past
from paxos_engine.lab.acceptor_state import AcceptorState, acceptor_states
from paxos_engine.lab.arguments import known_revision, new_origin
from paxos_engine.lab.branches import Branch, Branches, branch_name
from paxos_engine.lab.choices import Choice
from paxos_engine.lab.moves import actions_of, parse_line, submit_move
from paxos_engine.lab.playthrough import Playthrough
from paxos_engine.lab.save import SavedBranch, moves_of, portable_branch, save_branch
from paxos_engine.progress import Progress
from paxos_engine.roles.assembly.config import RIGHT, ProtocolConfig
from paxos_engine.roles.assembly.rule_set import RuleSet, is_variant_name
from paxos_engine.roles.assembly.variant import Variant
from paxos_engine.roles.effects import Role
from paxos_engine.roles.events import Entry, Proposed, Sent, ValueChosen, Violation
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.leading.election import LeaderState
from paxos_engine.roles.messages import Envelope
from paxos_engine.scenarios.actions import SwitchRules
from paxos_engine.scenarios.expectations import Check, check_expectations
from paxos_engine.scenarios.lab_world import missing_rules
from paxos_engine.scenarios.model import DEFAULT_START, SINGLE_START, Expectations, Scenario, Setup
from paxos_engine.scenarios.origins import Origin, built_in_origin, past_origin, recording_origin
from paxos_engine.scenarios.parser import ScenarioError, parse_scenario, read_scenario
from paxos_engine.scenarios.runner import (
    MAX_ENTRIES,
    scenario_origin,
    source_origin,
    uncopied_origin,
)
from paxos_engine.scenarios.shipped import shipped_scenario
from paxos_engine.scenarios.single import INSTANCE
from paxos_engine.scenarios.variant_file import load_variant
from paxos_engine.scenarios.wrong_rules import rule_sets
from paxos_engine.simulation.cut import LabError, VariantRaised
from paxos_engine.simulation.variant_errors import VariantError
from paxos_engine.trace.value_text import value_text

if TYPE_CHECKING:
    from paxos_engine.runtime.cluster import Cluster


class Lab:
    """A cluster in which time stands still and each message waits for a move.

    `Lab()` begins with L1 as primary and the accepts for X in flight. An impossible move raises
    `LabError` and changes nothing. Only one thread may use a lab at a time.

    Args:
        wrong_rule: the name of a wrong rule to play under, or the Python file of a variant, which
            is run. The grader passes the user's code.
        acceptors: the number of acceptors.
        leaders: the number of leaders.
        revision: the revision of the protocol; by default the current one.
    """

    def __init__(
        self,
        wrong_rule: str | RuleSet = "",
        *,
        acceptors: int = 3,
        leaders: int = 2,
        revision: int | None = None,
    ) -> None:
        self._begin(new_origin(DEFAULT_START, acceptors, leaders, revision), wrong_rule)

    @classmethod
    def single(
        cls,
        wrong_rule: str | RuleSet = "",
        *,
        acceptors: int = 3,
        leaders: int = 2,
        revision: int | None = None,
    ) -> Lab:
        """Return the textbook case: one instance, L1 wants X, L2 wants Y, and nothing is sent."""
        return cls._at(new_origin(SINGLE_START, acceptors, leaders, revision), wrong_rule)

    @classmethod
    def from_cluster(
        cls,
        cluster: "Cluster",  # noqa: UP037 - for `inspect.signature`
        at: int | None = None,
        progress: Progress | None = None,
        wrong_rule: str = "",
    ) -> Lab:
        """Continue a copy of a cluster, which keeps running; see `from_past`."""
        if cluster.past is not None and at is None:
            cluster.past.wait_for(cluster.trace.next_seq - 1)
        return cls.from_past(cluster.past, at, progress, wrong_rule)

    @classmethod
    def from_past(
        cls,
        past: Past | None,
        at: int | None = None,
        progress: Progress | None = None,
        wrong_rule: str = "",
        *,
        variant: RuleSet | None = None,
    ) -> Lab:
        """Continue a run from its journal.

        Args:
            past: the journal.
            at: the `seq` of an event. The default is the end, or the last accept if no message is
                in flight at the end.
            progress: called with the events done and their total. It may raise to cancel.
            wrong_rule: the name of a wrong rule to switch to.
            variant: a variant that later moves may switch to, as in `rule_sets` of another lab.
        """
        if past is None:
            raise LabError("this cluster keeps no past: it needs past_bytes and the built-in store")
        return cls._at(past_origin(past, at, progress, variant), wrong_rule)

    @classmethod
    def from_recording(
        cls,
        path: Path | str,
        at: int | None = None,
        progress: Progress | None = None,
        wrong_rule: str = "",
    ) -> Lab:
        """Continue a recorded run; see `from_past`. That of a variant needs its file."""
        variant = _load(wrong_rule) if is_variant_name(wrong_rule) else None
        return cls._at(
            recording_origin(user_path(path), at, progress, variant), variant or wrong_rule
        )

    @classmethod
    def from_scenario(
        cls,
        scenario: Scenario | Path | str,
        at: int | None = None,
        after: int | None = None,
        wrong: bool = False,
        wrong_rule: str = "",
        *,
        revision: int | None = None,
        progress: Progress | None = None,
    ) -> Lab:
        """Continue a scenario, by default before its first step. Its message rules end there.

        Args:
            scenario: a scenario, its id or its file.
            at: the `seq` of the event to stop at.
            after: the number of the last step to play.
            wrong: whether the scenario runs under its own wrong rule.
            wrong_rule: the name of a wrong rule to switch to.
            revision: the revision of the protocol; by default the scenario's own.
            progress: as for `from_past`, if the scenario continues a recording.
        """
        try:
            if not isinstance(scenario, Scenario):
                scenario = shipped_scenario(str(scenario)) or read_scenario(scenario)
            if revision is not None:
                scenario = scenario.with_revision(known_revision(revision))
            origin = scenario_origin(scenario, at, after, wrong, progress=progress)
            return cls._at(origin, wrong_rule)
        except ScenarioError as error:
            raise LabError(str(error)) from error

    @classmethod
    def from_export(cls, text: str, name: str, progress: Progress | None = None) -> Lab:
        """Make the moves of a branch from `export` again, so that they can be undone.

        It reads no file, and has the limits of a scenario. Errors call the text `name`.
        `progress` gets the moves done and their total, and may raise to cancel.
        """
        try:
            scenario = parse_scenario(text, name)
            if (moves := moves_of(scenario, text, len(scenario.steps))) is None:
                raise LabError(f"{name} has no branch of the lab from a built-in start")
            lab: Lab = cls._at(source_origin(scenario), "")
        except ScenarioError as error:
            raise LabError(str(error)) from error

        def check(*_: int) -> None:
            if len(lab.entries) > MAX_ENTRIES:
                raise LabError(f"{name} makes more than {MAX_ENTRIES:,} events")
            if progress is not None:
                progress(len(lab.moves), len(moves))

        for move in moves:
            lab.do(move, progress=check)
            check()
        return lab

    @classmethod
    def _at(cls, origin: Origin, wrong_rule: str | RuleSet) -> Lab:
        lab: Lab = cls.__new__(cls)
        lab._begin(origin, wrong_rule)
        return lab

    def _begin(self, origin: Origin, wrong_rule: str | RuleSet) -> None:
        if isinstance(wrong_rule, str) and is_variant_name(wrong_rule):
            wrong_rule = _load(wrong_rule)
        if isinstance(wrong_rule, RuleSet):
            origin = replace(origin, code=wrong_rule)
            wrong_rule = wrong_rule.name
        self._origin = origin
        self._play = Playthrough(origin, wrong_rule)
        self._branches = Branches(self._play)

    def fork(self) -> Lab:
        """Return an independent lab at the same moment, with the same moves and branches."""
        other: Lab = copy.copy(self)
        other._play = self._play.fork()
        other._branches = self._branches.fork(other._play)
        return other

    @property
    def entries(self) -> list[Entry]:
        """The events since the lab began, on the current branch."""
        return self._play.entries

    @property
    def moves(self) -> tuple[str, ...]:
        """The moves that led to the present."""
        return self._play.moves

    @property
    def offsets(self) -> list[int]:
        """`offsets[n]` is the number of entries after `n` moves."""
        return self._play.offsets

    @property
    def outcome(self) -> str:
        """One line about the last move, if it did less than one may expect."""
        return self._play.outcome

    # --- events and checks ---------------------------------------------------------------

    @property
    def note(self) -> str:
        """One line that says why the lab began at another moment than asked for, or empty."""
        return self._origin.note

    @property
    def header(self) -> Entry:
        """The first entry of the trace."""
        return self._origin.header(rules=self.rules)

    @property
    def has_past(self) -> bool:
        """Whether it continues a cluster or a recording, so that `export` cannot hold it."""
        return self._origin.past is not None

    @property
    def begins(self) -> int:
        """The `seq` of the last event before the lab."""
        return self._origin.cut.seq

    def history(self, first: int = 0) -> Iterator[Entry]:
        """Yield the events before the lab, from the number `first` on."""
        if first <= 0:
            yield self.header
        yield from self._origin.history(max(first, 1))

    def moves_before(self, seq: int) -> int:
        """Return how many moves it takes to reach the event `seq`."""
        return min(bisect_left(self.offsets, seq - self.begins), len(self.moves))

    @property
    def checker(self) -> SafetyChecker:
        """The checker of the whole run up to the present. An undo replaces it."""
        return self._play.world.checker

    @property
    def violations(self) -> list[Violation]:
        """The violations of invariants so far; see also `linearizability`."""
        return self.checker.violations.copy()

    def linearizability(self) -> Violation | None:
        """Check the client history for linearizability; NotDecided if the search gives up."""
        return self._origin.check_linearizable(self.entries)

    def check(self, expected: Expectations) -> list[Check]:
        """Check the current state against a scenario's `[expect]` table."""
        entries = [*self.history(), *self.entries]
        sent = {e.event.message: e.event.body for e in entries if isinstance(e.event, Sent)}
        agreement = self.checker.agreement
        violations = self._play.all_violations()
        return list(
            check_expectations(expected, entries, self.entries, sent, agreement, violations)
        )

    # --- state ---------------------------------------------------------------------------

    @property
    def config(self) -> ProtocolConfig:
        """The names of the nodes, the quorums and the other protocol parameters."""
        return self._play.world.cluster.shape

    @property
    def is_single(self) -> bool:
        """Whether this is the textbook case with one instance."""
        return self._play.world.is_single

    @property
    def wrong_rule(self) -> str:
        """The name of the wrong rule in force; empty under the right rules."""
        return self.rules.name

    @property
    def rules(self) -> RuleSet:
        """The rules in force."""
        return self._play.world.rules

    @property
    def rule_sets(self) -> dict[str, RuleSet]:
        """The rules that this lab can switch to, by name."""
        return rule_sets(self._origin.code)

    @property
    def variant_needed(self) -> str:
        """The name of the variant without which a saved branch cannot be played, or empty."""
        is_used = self.rules.is_variant or isinstance(self._origin.cut.config.rules, Variant)
        return self._origin.code.name if is_used and self._origin.code else ""

    @property
    def now(self) -> float:
        """The virtual time in seconds."""
        return self._play.world.now

    @property
    def faults(self) -> FaultPlan:
        """A copy of the fault plan."""
        return FaultPlan.from_dict(self._play.world.faults.to_dict())

    @property
    def written_off(self) -> tuple[str, ...]:
        """The leaders declared permanently lost, which compaction does not wait for."""
        return self._play.world.cluster.written_off

    @property
    def unanswered(self) -> int:
        """How many commands wait for an answer."""
        return self._play.world.unanswered

    @property
    def primary(self) -> str:
        """The running primary with the highest number; empty if there is none."""
        leading = [
            leader for leader in self._play.world.leaders if leader.state is LeaderState.PRIMARY
        ]
        return max(leading, key=lambda leader: leader.number).name if leading else ""

    @property
    def focus(self) -> int:
        """The instance that was last proposed; the lowest, if one turn proposed several."""
        proposals: list[Entry] = self.checker.recent.of_kind(Proposed)
        instance = 1
        seq = 0
        for entry in reversed(proposals):
            if entry.seq < seq - 2:  # at most a `gap_found` lies between those of one turn
                break
            assert isinstance(entry.event, Proposed)
            instance = entry.event.instance
            seq = entry.seq
        return instance

    def status(self, node: str) -> str:
        """Return up, failed, paused, crashed or broken."""
        return self._play.world.node(self._known(node)).status

    def needs_disk(self, node: str) -> bool:
        """Return whether a node's disk was wiped or has failed, so that it needs `new-disk`."""
        return self._play.world.node(self._known(node)).needs_disk

    def role(self, node: str) -> Role:
        """Return a node's role, which the caller must not change."""
        return self._play.world.node(self._known(node)).role

    def _known(self, node: str) -> str:
        if node not in self._play.world.cluster.nodes:
            raise LabError(f"there is no node {node!r}")
        return node

    def chosen(self) -> dict[int, str]:
        """Return the first value chosen in each instance that no leader knew at the start."""
        roles = (state.node.role for state in self._origin.cut.nodes.values())
        known = max(role.log.chosen_up_to for role in roles if isinstance(role, PaxosLeader))
        events = (e.event for e in (*self.checker.recent.of_kind(ValueChosen), *self.entries))
        instances = {
            e.instance for e in events if isinstance(e, ValueChosen) and e.instance > known
        }
        values = {i: self.checker.agreement.chosen(i) for i in sorted(instances)}
        return {i: value_text(value) for i, value in values.items() if value is not None}

    def acceptors(self, instance: int | None = None) -> list[AcceptorState]:
        """Return each acceptor's promise and vote in an instance, by default in `focus`."""
        return acceptor_states(self._play.world.cluster, instance or self.focus)

    def acceptor_changes(self, move: int, instance: int) -> dict[int, list[AcceptorState]]:
        """Return `acceptors(instance)` before a move and after each change in it, by `seq`."""
        if not 1 <= move <= len(self.moves):
            raise LabError(f"there is no move {move}: the last is {len(self.moves)}")
        lab: Lab = self.fork()
        lab.rewind(move - 1)
        changes = {self.begins + len(lab.entries): lab.acceptors(instance)}
        names = self.config.acceptor_names

        def sample(entry: Entry) -> None:
            latest = next(reversed(changes.values()))
            if entry.node in names and (states := lab.acceptors(instance)) != latest:
                changes[entry.seq] = states

        lab._play.world = lab._play.world.copy([lab.entries.append, sample])
        lab._play.advance(self.moves[move - 1])
        return changes

    def pending(self) -> list[Envelope]:
        """Return the messages that can be delivered, oldest first."""
        return self._play.world.pending()

    def choices(self) -> list[Choice]:
        """Return the possible moves: rounds of messages, newest first, then the next timer."""
        return self._play.choices().copy()

    # --- moves ---------------------------------------------------------------------------

    def do(self, *actions: str, progress: Progress | None = None) -> list[Entry]:
        """Make one move of one or more scenario actions, and return its events.

        While time passes, `progress` gets the virtual milliseconds done and their limit. It may
        raise to cancel the move.
        """
        return self._move("\n".join(actions), progress=progress)

    def submit(self, *values: str) -> list[Entry]:
        """Submit values, in one move, to the newest primary, or else to the likeliest next one."""
        running = sorted(self._play.world.leaders, key=lambda leader: leader.number)
        fallback = running[-1].name if running else self.config.leader_names[-1]
        return self.do(*(submit_move(value, self.primary or fallback) for value in values))

    def take_over(self, leader: str = "") -> list[Entry]:
        """Make a leader begin phase 1; by default the follower whose last attempt is oldest."""
        candidates = [
            leader
            for leader in self._play.world.leaders
            if (
                not leader.log.knows(INSTANCE)
                if self.is_single
                else leader.state is LeaderState.FOLLOWING
            )
        ]
        if not leader and not candidates:
            reason = "knows the chosen value" if self.is_single else "already leads, or tries to"
            raise LabError(f"no leader can take over: each is down or {reason}")
        return self.do(
            f"claim {leader or min(candidates, key=lambda message: message.number).name}"
        )

    def replay(self, moves: Iterable[str]) -> list[int]:
        """Make moves from another branch, finding their messages by content.

        Returns:
            The positions of the moves that were impossible, and were skipped.
        """
        _refuse_text(moves)
        skipped = []
        for position, move in enumerate(moves):
            try:
                self._move(move, by_content=True)
            except VariantRaised:
                raise
            except LabError:
                skipped.append(position)
        return skipped

    def _move(
        self, move: str, *, by_content: bool = False, progress: Progress | None = None
    ) -> list[Entry]:
        self._play.advance(move, by_content=by_content, progress=progress)
        self._branches.follow()
        return self.entries[self.offsets[-2] :]

    # --- undo and branches ---------------------------------------------------------------

    def undo(self) -> bool:
        """Take back the last move; return False if there is none."""
        if not self.moves:
            return False
        self.rewind(len(self.moves) - 1)
        return True

    def redo(self) -> bool:
        """Make the next move of this branch again; return False at its end."""
        if undone := self._branches.undone:
            self.do(undone[0])
        return bool(undone)

    def rewind(self, count: int) -> None:
        """Go back to the moment after `count` moves. Another move from there starts a branch."""
        if not 0 <= count <= len(self.moves):
            raise LabError(f"there is no move {count}: the last is {len(self.moves)}")
        self._branches.rewind(count)

    def go_to(self, moves: Iterable[str]) -> None:
        """Go to the moment that `moves` reach from the lab's start."""
        _refuse_text(moves)
        before = self.moves
        try:
            self._branches.seek(tuple(moves))
        except LabError:
            self._branches.seek(before)
            raise
        self._branches.follow()

    @property
    def branch(self) -> str:
        """The name of the current branch."""
        return branch_name(self._branches.current)

    def branches(self) -> list[Branch]:
        """Return all branches, each with the instances in which they differ."""
        return self._branches.compare()

    def switch(self, name: str) -> None:
        """Go to the end of the branch called `name`."""
        self._branches.switch(name)

    def switch_rules(self, wrong_rule: str) -> list[str]:
        """Make the same moves under other rules, as a branch; return those that were impossible."""
        switch = parse_line(f"rules {wrong_rule or 'right'}")
        assert isinstance(switch, SwitchRules)
        kept = (
            [line for line in actions_of(move) if not isinstance(parse_line(line), SwitchRules)]
            for move in self.moves
        )
        moves = ["\n".join(lines) for lines in kept if lines]
        if (rules := self.rule_sets.get(switch.name)) is None:
            raise LabError(missing_rules(switch.name))
        is_original = self._play.world.classes_of(rules) == self._origin.cut.config.rules
        self._branches.start_under("" if is_original else switch.name or "right")
        return [moves[position] for position in self.replay(moves)]

    # --- files ---------------------------------------------------------------------------

    def save(
        self, path: Path | str, overwrite: bool = False, progress: Progress | None = None
    ) -> list[Path]:
        """Save the moves so far as a scenario, and return the files written.

        A lab from a cluster or a recording also writes its past, as NAME.jsonl.zst. If the
        beginning of that past is gone, it writes only this file, with the events that are left.
        If that file is the lab's own recording, `overwrite` replaces only the scenario.

        Catch `LabError` first if you overwrite or delete a file that exists. For the lab's own
        scenario, the error is a `FileExistsError` too, but the lab needs that file.

        Raises:
            FileExistsError: a file exists, and `overwrite` is not set.
            LabError: the files cannot be written, or the lab continues one of them.
        """
        return save_branch(self._origin, self._saved_branch(), user_path(path), overwrite, progress)

    def export(self, name: str) -> tuple[str, str]:
        """Return the moves as the text of a scenario `name` that holds no path.

        The second result is the name of a file that must lie beside it, or "" if it needs none.
        """
        return portable_branch(self._origin, self._saved_branch(), name)

    def _saved_branch(self) -> SavedBranch:
        rule = self._play.first_rule
        moves = (f"rules {rule}", *self.moves) if rule else self.moves
        return SavedBranch(moves, self.entries, self.chosen(), self._play.main_violation())


class VariantLab(Lab):
    """A lab at a built-in start whose opening the variant has played itself.

    Unlike in `Lab(variant)`, state that its classes add has seen the whole run. Don't save its
    branches, unless `plays_opening` is false: in a saved branch, the built-in rules play that.
    """

    def __init__(self, variant: RuleSet, start: Setup, *, plays_opening: bool = True) -> None:
        self._begin(built_in_origin(start, variant.classes if plays_opening else RIGHT), variant)
        self._play.checks_copies = False


def origin_of(lab: Lab) -> Origin:
    """Return where a lab begins. This is no property, because those of `Lab` are public."""
    return lab._origin  # noqa: SLF001


def fork_for_search(lab: Lab) -> Lab:
    """Return a fork with quicker moves, which refuses an attribute only when it has to copy it."""
    other = lab.fork()
    other._play.checks_copies = False  # noqa: SLF001
    return other


def played_uncopied(lab: Lab, moves: Iterable[str]) -> Lab:
    """Make `moves` from the origin of `lab`, on nodes that were never copied; only read the result.

    Raises:
        LabError: a move is impossible there.
    """
    fresh = copy.copy(lab)
    play = fresh._play = Playthrough(uncopied_origin(lab._origin), lab._play.first_rule)  # noqa: SLF001
    play.checks_copies = False
    for move in moves:
        play.advance(move, by_content=True)
    return fresh


def _load(file: str) -> RuleSet:
    try:
        return load_variant(file)
    except VariantError as error:
        raise LabError(str(error)) from error


def _refuse_text(moves: Iterable[str]) -> None:
    if moves and isinstance(moves, str):
        raise LabError(f"moves is one text, whose letters are no moves: write [{moves!r}]")
