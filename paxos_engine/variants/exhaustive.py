"""Chooses the exhaustive searches for a variant, and tells how much of it they have exercised."""

from collections.abc import Sequence
from contextlib import closing, suppress
from dataclasses import replace
from pathlib import PurePath
from types import CodeType, FunctionType
from typing import Final, NamedTuple

from paxos_engine.roles.assembly.config import RIGHT, Rules
from paxos_engine.roles.assembly.variant import Variant, has_own_leaders
from paxos_engine.roles.leader import PaxosLeader
from paxos_engine.roles.learner import Learner
from paxos_engine.roles.quorum import Quorums
from paxos_engine.roles.values import NOOP, ProposalNumber
from paxos_engine.scenarios.variant_file import overridden, own_classes
from paxos_engine.simulation.exhaustive.moves import Bounds, Moves
from paxos_engine.simulation.exhaustive.search import MAX_ACCEPTORS, ProgressCallback, Search
from paxos_engine.simulation.exhaustive.steps import RoleSteps
from paxos_engine.simulation.variant_quorums import quorum_sizes
from paxos_engine.trace.wording import counted, listed
from paxos_engine.user_code.line_tracer import LineTracer
from paxos_engine.variants.effect import Effect

_ONE_INSTANCE_CLASSES: Final = (RIGHT.acceptor_protocol, RIGHT.leader_protocol)
"""The search gives their methods every input that its cluster can have in one instance."""

_VOTE_HANDLERS: Final = ("receive", "_dispatch")
"""The methods of a leader that the search calls with every message but the votes."""

MAX_SMALL_STATES: Final = 10_000
"""For one round with 3 acceptors. Two rounds or 5 acceptors would then have millions."""


def default_searches(variant: Rules, quorums: Quorums | None) -> list[Bounds]:
    """Return the bounds of the usual exhaustive searches: for `quorums`, or 3 to 5 acceptors."""
    small = Bounds(rounds=1, rules=variant)
    if quorums is not None:
        count = len(quorums.acceptors)
        small = replace(small, acceptors=count, phase1=quorums.phase1, phase2=quorums.phase2)
    searches = [replace(small, crashes=True), replace(small, mode="classic")]
    if quorums is None:
        searches.append(replace(small, acceptors=4))
        if not has_own_leaders(variant):  # under every naming, it takes as long as all the others
            searches.append(replace(small, acceptors=5))
    if small.acceptors <= Bounds().acceptors:
        searches.append(replace(small, rounds=2))
    return searches if small.acceptors <= MAX_ACCEPTORS else []


def has_too_many_states(first: Bounds, told: ProgressCallback) -> bool:
    """Return whether a variant's leaders keep so much that the usual searches would take hours."""
    if not has_own_leaders(first.rules):
        return False
    small = replace(first, crashes=False)
    if small.acceptors > Bounds().acceptors:
        small = Bounds(rounds=1, rules=small.rules)
    with suppress(Exception):  # the usual searches report that
        result = Search(small, max_states=MAX_SMALL_STATES).run(told)
        if result.is_interrupted:
            raise KeyboardInterrupt
        return bool(result.unfinished)
    return False


def chosen_search(
    variant: Rules, quorums: Quorums, leaders: int, rounds: int, mode: str, crashes: bool | None
) -> Bounds:
    """Return the bounds of the exhaustive search that the options ask for.

    If `crashes` is None, nodes crash only if the variant can change what they store or restore.
    """
    if crashes is None:
        restores_leader = variant.leader.restore is not RIGHT.leader.restore
        crashes = restores_leader or variant.acceptor is not RIGHT.acceptor
    sizes = (quorums.phase1, quorums.phase2)
    return Bounds(len(quorums.acceptors), leaders, rounds, mode, variant, crashes, *sizes)


class SearchSteps(NamedTuple):
    """The steps of single roles that a search has computed, without its millions of states."""

    bounds: Bounds
    roles: Sequence[RoleSteps]

    @classmethod
    def of(cls, moves: Moves) -> SearchSteps:
        """Return the steps of a search that has ended."""
        return cls(moves.bounds, [moves.acceptor_steps, *moves.leader_steps])

    def effect(self) -> Effect | None:
        """Return the first of the steps in which the built-in rules act differently."""
        where = f"the exhaustive search with {counted(self.bounds.acceptors, 'acceptor')}"
        config = self.bounds.shape
        _, votes_needed = quorum_sizes(config)
        if votes_needed != config.quorums.phase2:
            ours = f"a leader learns from {counted(votes_needed, 'vote')}"
            return Effect(where, ours, f"it needs {config.quorums.phase2}")
        for steps in self.roles:
            if difference := steps.first_difference(steps.under(RIGHT)):
                return Effect(where, *(_describe_sent(steps, sent) for sent in difference))
        return None


def _describe_sent(steps: RoleSteps, sent: int) -> str:
    messages = dict.fromkeys(packet.message.describe() for packet in steps.packets.decode(sent))
    return f"{steps.name} sends {listed(messages) if messages else 'nothing'}"


def changes_one_instance_only(variant: Variant) -> bool:
    """Return whether a variant replaces nothing but the rules of a single instance."""
    others = replace(
        variant, acceptor_protocol=RIGHT.acceptor_protocol, leader_protocol=RIGHT.leader_protocol
    )
    return not own_classes(others)


def unexercised_code(variant: Variant, moves: Moves) -> str:
    """Say which code of a variant a finished search has not run; return "" if there is none.

    The search leaves out votes, heartbeats, snapshots and more. So outside of the rules of one
    instance, a method counts only if each of its lines has run.
    """
    for method in overridden(variant.leader, RIGHT.leader):
        if method in _VOTE_HANDLERS:
            return f"it never hands a vote to leader.{method}"
    coverage = _Coverage(_own_methods(variant, moves))
    with closing(LineTracer({code.co_filename for code in coverage.unseen})) as tracer:
        tracer.on_line = coverage.note_line
        moves.votes_to_learn(ProposalNumber(1, 1), NOOP, moves.shape.acceptor_names)
        for steps in SearchSteps.of(moves).roles:
            for _ in steps.repeat_steps():
                if not coverage.unseen:
                    return ""
    for code, lines in coverage.unseen.items():
        place = f"{PurePath(code.co_filename).name}:{min(lines)}"
        return f"it never runs {place}, in {code.co_name}"
    return ""


def _own_methods(variant: Variant, moves: Moves) -> dict[CodeType, bool]:
    """Return the code of a variant's methods, each with whether all its lines have to run."""
    steps = moves.leader_steps[0]
    leader = steps.role(steps.start)
    assert isinstance(leader, PaxosLeader)
    learners = [kind for kind in type(leader.learner).__mro__ if kind not in Learner.__mro__]
    methods = {}
    for kind in (*own_classes(variant), *learners):
        is_one_instance = issubclass(kind, _ONE_INSTANCE_CLASSES)
        for name, member in vars(kind).items():
            if name == "__annotate_func__":  # Python's own, for the annotations
                continue
            function = member.fget if isinstance(member, property) else member
            function = getattr(function, "__wrapped__", function)  # such as a static method
            is_override = any(hasattr(base, name) for base in kind.__bases__)
            if isinstance(function, FunctionType) and (is_override or not is_one_instance):
                methods[function.__code__] = not is_one_instance
    return methods


class _Coverage:
    """Notes which lines of some methods run. `unseen` has the others, by method."""

    def __init__(self, needs_every_line: dict[CodeType, bool]) -> None:
        self._needs_every_line = needs_every_line
        self.unseen = {code: _lines_of(code) for code in needs_every_line}

    def note_line(self, code: CodeType, line: int) -> None:
        """Note that a line runs."""
        if lines := self.unseen.get(code):
            lines.discard(line)
            if not (lines and self._needs_every_line[code]):
                del self.unseen[code]


def _lines_of(code: CodeType) -> set[int]:
    """Return the lines of a function's body that have code, or else its only line."""
    lines = {line for _, _, line in code.co_lines() if line and line > code.co_firstlineno}
    return lines or {code.co_firstlineno}
