"""Divides all instances of a run among the few rows of the instance table.

The result depends only on the view and the room. Time alone does not change the ranking, so the
rows of the story stay until something new happens.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator
from itertools import pairwise
from typing import Final, NamedTuple

from paxos_engine import ClusterView
from paxos_engine.trace.view.absences import NETWORK, Absence, AbsenceCause
from paxos_engine.trace.view.coverage import NO_OP
from paxos_engine.trace.view.stretch import count_missed, first_certain, first_seen

RARE: Final = -3
MAJOR: Final = 0
MINOR: Final = 2
SLIGHT: Final = 4
"""The handicaps of episodes: one counts as older than it is, by this many episodes."""

MIN_MAJOR_INSTANCES: Final = 8
"""A shorter absence is among the first to merge."""

MIN_MENDED_INSTANCES: Final = 3
"""A shorter absence gets no row once the node has made up for it."""


class _Episode(NamedTuple):
    """Instances that should have a row. Without any, it only asks for a row to begin at `start`."""

    start: int
    stop: int
    handicap: int = MAJOR


def divide(
    view: ClusterView, rows: int, typed: Iterable[int] = (), violated: Collection[int] = ()
) -> list[range]:
    """Return the instances of each row, from the first instance to the newest.

    Args:
        view: the cluster.
        rows: the room. It is exceeded only for violations and the newest instance.
        typed: the instances of commands that are no part of the load.
        violated: the instances that a violation names.
    """
    newest = view.highest_instance
    cuts = {1, newest, newest + 1}
    for instance in (*view.matrix.coverage.disputed, *violated):
        if 1 <= instance <= newest:
            cuts |= {instance, instance + 1}
    second_values = sum(map(len, view.matrix.conflicts.values()))  # each has a row too
    max_cuts = rows - second_values + 1
    undecided = list(_open_episodes(view))
    overdue_up_to = max([view.absences.overdue_up_to, *(gap.instance for gap in view.open_gaps)])
    overdue = [episode for episode in undecided if episode.start <= overdue_up_to]
    story = _ranked(_story(view, typed, max_each=rows + SLIGHT))
    latest = [_Episode(instance, instance) for instance in range(newest, newest - rows, -1)]
    for episode in (*overdue, *story, *undecided, *latest):
        wanted = cuts | {cut for cut in (episode.start, episode.stop) if 1 < cut < newest}
        if len(wanted) <= max_cuts:
            cuts = wanted
    return [range(start, stop) for start, stop in pairwise(sorted(cuts))]


def _ranked(episodes: Iterable[_Episode]) -> list[_Episode]:
    """Return the episodes, those first that are the last to merge."""
    newest_first = sorted(set(episodes), reverse=True)
    starts = dict.fromkeys(episode.start for episode in newest_first)
    ages = {start: age for age, start in enumerate(starts)}
    return sorted(newest_first, key=lambda episode: ages[episode.start] + episode.handicap)


def _story(view: ClusterView, typed: Iterable[int], max_each: int) -> Iterator[_Episode]:
    """Yield the newest episodes of each kind."""
    coverage = view.matrix.coverage
    for instance in typed:
        yield _Episode(instance, instance + 1)
    for first, last, origin in coverage.origins.spans[-max_each:]:
        yield _Episode(first, last + 1, RARE if origin == NO_OP else MINOR)
    for older, newer in pairwise(coverage.chosen.spans[-max_each:]):
        if older.label and newer.label and older.label < newer.label:
            is_new_primary = older.label.leader != newer.label.leader
            yield _Episode(newer.first, newer.first, MINOR if is_new_primary else SLIGHT)
        if older.last + 1 < newer.first <= first_certain(view):  # those between were not seen
            yield _Episode(older.last + 1, newer.first, MINOR)
    for start in (first_seen(view), *(node.floor + 1 for node in view.acceptors)):
        yield _Episode(start, start)
    for absence in (*view.absences.ended[-2 * max_each :], *view.absences.current.values()):
        if episode := _absence_episode(view, absence):
            yield episode


def _absence_episode(view: ClusterView, absence: Absence) -> _Episode | None:
    if absence.node == NETWORK or absence.first > view.matrix.highest_chosen:
        return None
    node = view.nodes[absence.node]
    first = max(absence.first, node.floor + 1)
    last = absence.last
    if not count_missed(view, node, first, last):
        is_brief = last - first + 1 < MIN_MENDED_INSTANCES
        if is_brief or (absence.cause is AbsenceCause.UNSEEN and node.status_seen):
            return None
        return _Episode(first, last + 1, SLIGHT)
    bounds = view.matrix.coverage.lacking[node.name].bounds(first, last)
    if bounds is not None and node.role == "acceptor":  # a leader's would move as it catches up
        first = bounds[0]
        if absence != view.absences.current.get(node.name):
            last = bounds[1]
    is_brief = last - first + 1 < MIN_MAJOR_INSTANCES
    return _Episode(first, last + 1, SLIGHT if is_brief else MAJOR)


def _open_episodes(view: ClusterView) -> Iterator[_Episode]:
    """Yield each run of open instances, beginning with the one that holds up all others."""
    start = first_certain(view)
    newest = view.highest_instance
    for span in view.matrix.coverage.chosen.between(start, newest):
        if start < span.first:
            yield _Episode(start, span.first)
        start = span.last + 1
    if start <= newest:
        yield _Episode(start, newest + 1)
