"""Shortens a branch that violates an invariant.

Removing a move changes the ids of later messages, so each candidate is replayed by content
(`Lab.replay`). What is kept are the exact moves of that replay.
"""

import contextlib
from collections.abc import Generator, Iterator, Sequence
from dataclasses import dataclass
from itertools import groupby
from typing import Final

from paxos_engine.checks.linearizability import LINEARIZABLE
from paxos_engine.checks.linearization_search import NotDecided
from paxos_engine.lab.choices import move_for
from paxos_engine.lab.lab import Lab, played_uncopied
from paxos_engine.lab.moves import actions_of, parse_line
from paxos_engine.roles.events import Violation
from paxos_engine.scenarios.actions import MessageAction
from paxos_engine.simulation.cut import LabError

MAX_REPLAYS: Final = 400
"""The maximum number of candidates that shrinking replays."""


@dataclass(frozen=True, slots=True)
class Finding:
    """The moves that lead from the moment of a search to a violation."""

    moves: tuple[str, ...]
    violation: Violation


def violation_of(lab: Lab, rule: str = "") -> Violation | None:
    """Return the checker's first violation of the invariant `rule`, or of any invariant."""
    return next(
        (violation for violation in lab.checker.violations if rule in ("", violation.rule)), None
    )


def client_violation(lab: Lab) -> Violation | None:
    """Return the violation of linearizability, if one can be shown."""
    with contextlib.suppress(NotDecided):
        return lab.linearizability()
    return None


def confirm(start: Lab, finding: Finding) -> Lab:
    """Return a lab in which nodes that were never copied have played a finding from `start`.

    Raises:
        LabError: they do not break its rule, so it rests on a wrong copy of a variant's node.
    """
    rule = finding.violation.rule
    with contextlib.suppress(LabError):
        lab = played_uncopied(start, (*start.moves, *finding.moves))
        broken = [*lab.violations, *lab.checker.leads, client_violation(lab)]
        if any(violation and violation.rule == rule for violation in broken):
            return lab
    raise LabError(
        f'no verdict on {start.wrong_rule}: copies of its nodes break "{rule}", but nodes that'
        " were never copied do not. It may keep state outside a node, or use `is` or `id`"
    )


def shrink(start: Lab, finding: Finding) -> Iterator[Finding]:
    """Yield the shortest finding so far after each replay. All violate the same invariant."""
    finding = yield from _remove_moves(start, finding)
    yield _join_rounds(start, finding)


def _remove_moves(start: Lab, finding: Finding) -> Generator[Finding, None, Finding]:
    """Remove ever shorter runs of moves, until no single move can go."""
    size = max(1, len(finding.moves) // 2)
    replays = 0
    while True:
        before = len(finding.moves)
        end = before
        while end > 0:
            begin = max(0, end - size)
            candidate = finding.moves[:begin] + finding.moves[end:]
            finding = _replay(start, candidate, finding.violation.rule) or finding
            yield finding
            replays += 1
            if replays == MAX_REPLAYS:
                return finding
            end = min(begin, len(finding.moves))
        if size == 1 and len(finding.moves) == before:
            return finding
        size = max(1, size // 2)


def _replay(start: Lab, moves: Sequence[str], rule: str) -> Finding | None:
    lab = start.fork()
    violation = None
    for move in moves:
        lab.replay([move])
        if violation := violation_of(lab, rule):
            break
    if rule == LINEARIZABLE.name:
        violation = client_violation(lab)
    return Finding(lab.moves[len(start.moves) :], violation) if violation else None


def _join_rounds(start: Lab, finding: Finding) -> Finding:
    """Deliver neighbouring messages of one round in one move, where their order allows it."""
    lab = start.fork()
    rest = finding.moves
    while rest:
        _, neighbours = next(groupby(rest, _round_of))
        deliveries = list(filter(None, map(_delivery, neighbours)))
        ids = {message_id for delivery in deliveries for message_id in delivery.pattern.ids}
        if len(deliveries) > 1:
            joined = move_for(
                "deliver", [envelope for envelope in lab.pending() if envelope.id in ids]
            )
            if shorter := _replay(lab, (joined, *rest[len(deliveries) :]), finding.violation.rule):
                rest = shorter.moves
                finding = Finding(lab.moves[len(start.moves) :] + rest, shorter.violation)
        lab.do(rest[0])
        rest = rest[1:]
    return finding


def _delivery(move: str) -> MessageAction | None:
    action = parse_line(actions_of(move)[0])
    return action if isinstance(action, MessageAction) and action.verb == "deliver" else None


def _round_of(move: str) -> object:
    delivery = _delivery(move)
    return delivery and (delivery.pattern.kinds, delivery.pattern.filters)
