"""Divides all instances of a run among the few rows of the instance table.

The result depends only on the view and the room. Time alone does not change the ranking, so the
rows of notable episodes stay until something new happens.
"""

from collections.abc import Collection, Iterable, Iterator
from itertools import islice, pairwise
from math import ceil
from typing import Final, NamedTuple

from paxos_engine import ClusterView
from paxos_engine.trace.view.coverage import NO_OP
from paxos_engine.trace.view.incidents.incident import MIN_NOTABLE_WAIT, Incident
from paxos_engine.trace.view.incidents.kinds import ABSENCES, LOSSY_KINDS, OUTAGES, IncidentKind
from paxos_engine.trace.view.misses import first_needed, first_seen
from paxos_engine.trace.view.stretch import first_certain

RARE: Final = -3
SEVERE: Final = -2
MAJOR: Final = 0
MINOR: Final = 2
SLIGHT: Final = 4
"""The handicaps of episodes: one counts as older than it is, by this many episodes."""

MIN_MAJOR_INSTANCES: Final = 8
"""A shorter absence is among the first to merge."""

MIN_MENDED_INSTANCES: Final = 3
"""A shorter absence gets no row once the node has made up for it."""

INCIDENTS_PER_ROW: Final = 4
"""Recent incidents that are examined for each row, since several often share one."""

MAX_PARTS: Final = 16
"""The rows into which a stretch opens. If it has joined more, those open in turn."""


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
    overdue_up_to = max(
        [view.incidents.progress.overdue_up_to, *(gap.instance for gap in view.open_gaps)]
    )
    overdue = [episode for episode in undecided if episode.start <= overdue_up_to]
    max_each = rows + SLIGHT
    recent = islice(reversed(view.incidents), INCIDENTS_PER_ROW * max_each)
    notable = _ranked(_notable(view, typed, {*recent, *view.incidents.current}, max_each))
    latest = [_Episode(instance, instance) for instance in range(newest, newest - rows, -1)]
    for episode in (*overdue, *notable, *undecided, *latest):
        wanted = cuts | {cut for cut in (episode.start, episode.stop) if 1 < cut < newest}
        if len(wanted) <= max_cuts:
            cuts = wanted
    return [range(start, stop) for start, stop in pairwise(sorted(cuts))]


def subdivide(view: ClusterView, stretch: range, typed: Iterable[int] = ()) -> list[range]:
    """Return the stretches that `stretch` has joined; none if it is all of one kind."""
    incidents = view.incidents.between(stretch[0], stretch[-1])
    episodes = (*_notable(view, typed, incidents, view.highest_instance), *_open_episodes(view))
    bounds = {cut for episode in episodes for cut in (episode.start, episode.stop)}
    starts = sorted({stretch.start, *(cut for cut in bounds if cut in stretch)})
    if len(starts) == 1:
        return []
    cuts = [*starts[:: ceil(len(starts) / MAX_PARTS)], stretch.stop]
    return [range(start, stop) for start, stop in pairwise(cuts)]


def _ranked(episodes: Iterable[_Episode]) -> list[_Episode]:
    """Return the episodes, those first that are the last to merge."""
    newest_first = sorted(set(episodes), reverse=True)
    starts = dict.fromkeys(episode.start for episode in newest_first)
    ages = {start: age for age, start in enumerate(starts)}
    return sorted(newest_first, key=lambda episode: ages[episode.start] + episode.handicap)


def _notable(
    view: ClusterView, typed: Iterable[int], incidents: Iterable[Incident], max_each: int
) -> Iterator[_Episode]:
    """Yield the episodes of `incidents`, and the newest of each other kind."""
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
    if coverage.chosen.spans and first_seen(view) > 1:  # nothing was seen before the first
        start = coverage.chosen.spans[0].first
        yield _Episode(start, start, MINOR)
    for start in (first_seen(view), *(node.floor + 1 for node in view.acceptors)):
        yield _Episode(start, start)
    for incident in incidents:
        if incident.first <= min(incident.last, view.highest_instance):
            yield from _incident_episodes(view, incident)


def _incident_episodes(view: ClusterView, incident: Incident) -> Iterator[_Episode]:
    if incident.kind in OUTAGES:
        yield _Episode(incident.first, incident.last + 1, SEVERE)
    elif incident.kind in LOSSY_KINDS:
        yield _Episode(incident.first, incident.last + 1)
    elif incident.kind in ABSENCES:
        members = (name for name in incident.nodes if name in view.matrix.coverage.lacking)
        yield from filter(None, (_absence_episode(view, incident, name) for name in members))
    elif incident.traits.slows and incident.longest_wait >= MIN_NOTABLE_WAIT:
        yield _Episode(incident.first, incident.last + 1, MINOR)


def _absence_episode(view: ClusterView, incident: Incident, name: str) -> _Episode | None:
    node = view.nodes[name]
    first = max(incident.first, node.floor + 1)
    last = incident.last_chosen if incident.lost_quorum else incident.last  # the outage has a row
    if first > min(last, view.matrix.highest_chosen):
        return None
    if incident.kind is IncidentKind.UNSEEN:
        return None if incident.is_over else _Episode(first, last + 1, SLIGHT)
    holes = view.matrix.coverage.lacking[name].bounds(max(first, first_needed(node)), last)
    if holes is None:
        is_brief = last - first + 1 < MIN_MENDED_INSTANCES
        if is_brief or incident.kind is IncidentKind.SILENT:
            return None
        return _Episode(first, last + 1, SLIGHT)
    if node.role == "acceptor":  # a leader's holes would move as it catches up
        first = holes[0]
        if incident.is_over:
            last = holes[1]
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
