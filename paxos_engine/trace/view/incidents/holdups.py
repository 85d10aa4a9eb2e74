"""`Holdups`: when each recent cause was in force, and which of them a command has waited for."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from itertools import pairwise
from math import inf
from typing import Final, NamedTuple

from paxos_engine.trace.view.incidents.causes import Cause, Mechanism
from paxos_engine.trace.view.incidents.incident import MIN_NOTABLE_WAIT
from paxos_engine.trace.view.incidents.kinds import Condition

AFTERMATH_SECONDS: Final = 2.0
"""How long after its end a block still accounts for a wait or a takeover."""

PASSING_SECONDS: Final = 0.1
"""A state that lasts less is only a step of one change, such as the repair of several faults."""

TAKEOVER_SECONDS: Final = 0.6
"""A lost primary alone explains so much of a wait. Other causes may share the rest."""

MIN_SHARE: Final = 1 / 4
"""What accounts for less of a wait is not a part of its cause."""

MAX_HOLDUPS: Final = 64
"""Older ones are dropped even if a command still waits. They have had their share by then."""


class Fault(NamedTuple):
    """A member of a cause. Faults sort by age."""

    incident_id: int
    condition: Condition


class Holdup(NamedTuple):
    """A time in which one cause was in force."""

    cause: Cause
    faults: tuple[Fault, ...]  # those of the cause, and of a greater one that it is left over from
    start: float
    end: float = inf
    outage_id: int | None = None  # the incident of the outage that it is
    is_sequel: bool = False  # it took the place of another block, though no fault began

    @property
    def felt_until(self) -> float:
        """The end of a delay's effect: what has begun to wait by its own end waits in full."""
        return self.end + self.cause.delay

    def has_counted(self, now: float) -> bool:
        """Return whether it is, by `now`, more than a step in the repair of several faults."""
        return not self.is_sequel or now - self.start >= PASSING_SECONDS


class Share(NamedTuple):
    """A part of a wait, and the holdups that together account for it, the greatest first."""

    holdups: tuple[Holdup, ...]
    start: float
    end: float

    @property
    def faults(self) -> tuple[Fault, ...]:
        """The whole cause, oldest first."""
        return tuple(sorted({fault for holdup in self.holdups for fault in holdup.faults}))

    @property
    def seconds(self) -> float:
        """The duration."""
        return self.end - self.start

    @property
    def certain_end(self) -> float:
        """Up to when its causes are sure to account for the wait, whatever comes to light later."""
        causes = [holdup.cause for holdup in self.holdups]
        if any(cause.is_erratic for cause in causes):
            return self.end
        return min(self.end, self.start + sum(cause.delay for cause in causes))


class Holdups(NamedTuple):
    """The recent holdups of a run, in the order in which they were noticed."""

    recent: tuple[Holdup, ...] = ()

    @property
    def current(self) -> list[Holdup]:
        """Those that are in force."""
        return [holdup for holdup in self.recent if holdup.end == inf]

    def reviewed(
        self, causes: Sequence[Cause], ids: Mapping[Condition, int], now: float, first_new_id: int
    ) -> Holdups:
        """Return the holdups once exactly `causes` are in force.

        Args:
            causes: what holds up commands.
            ids: the incidents of the present conditions.
            now: the time.
            first_new_id: the lowest id that an incident can have if it has just begun.
        """
        before = self.current
        lasting = [holdup.cause for holdup in before]
        if lasting == causes:
            return self
        recent = [
            holdup._replace(end=now) if holdup in before and holdup.cause not in causes else holdup
            for holdup in self.recent
        ]
        counted = [it for it in recent if it.end == inf or it.has_counted(now)]
        ended = [it for it in counted if it.cause.blocks and now - PASSING_SECONDS < it.end < inf]
        for cause in causes:
            if cause not in lasting:
                faults = tuple(Fault(ids[condition], condition) for condition in cause.faults)
                outage_id = ids[cause.outage] if cause.outage else None
                # A queue shows only when a message has waited in it.
                start = now - cause.delay if cause.mechanism is Mechanism.LONG_QUEUES else now
                holdup = Holdup(cause, faults, start, outage_id=outage_id)
                is_new_fault = faults[-1].incident_id >= first_new_id
                counted.append(holdup if is_new_fault else _after(ended, holdup))
        return _bounded(counted)

    def including(self, holdup: Holdup) -> Holdups:
        """Return the holdups with one that was noticed only after its end."""
        return _bounded(sorted((*self.recent, holdup), key=lambda it: it.start))

    def since(self, t: float) -> Holdups:
        """Return the holdups without those that ended before `t`."""
        return Holdups(tuple(holdup for holdup in self.recent if holdup.end >= t))

    def without(self, fault: Fault) -> Holdups:
        """Return the holdups without those that a fault is part of."""
        return Holdups(tuple(holdup for holdup in self.recent if fault not in holdup.faults))

    def takeover_cause(self, now: float) -> Holdup | None:
        """Return what has lately stopped the primary, or else has lost or delayed its messages."""
        recent = [it for it in self.since(now - AFTERMATH_SECONDS).recent if not it.cause.client]
        blocks = [it for it in recent if it.cause.blocks]
        if blocks:
            return max(reversed(blocks), key=lambda it: it.end)
        networks = [it for it in recent if it.cause.mechanism is not Mechanism.SLOW_SYNCS]
        if not networks:
            return None
        # Nothing tells which of them has kept the heartbeats away, so the cause is all of them.
        return networks[-1]._replace(faults=Share(tuple(networks), now, now).faults)

    def block_before(self, holdup: Holdup) -> Holdup | None:
        """Return the last block that consisted only of earlier faults than `holdup`."""
        blocks = (it for it in reversed(self.recent) if it.cause.blocks and not it.cause.client)
        return next((it for it in blocks if it.faults[-1] < holdup.faults[0]), None)

    def present_causes(self, since: float, now: float, client: str) -> list[Cause]:
        """Return what holds up a command now, the greatest first."""
        shares = Holdups(tuple(self.current)).shares(since, now, client)
        return [holdup.cause for holdup in shares[-1].holdups] if shares else []

    def shares(self, since: float, now: float, client: str = "") -> list[Share]:
        """Divide the wait of a command among its causes, in order. Some of it may have none."""
        during = [
            holdup
            for holdup in self.recent
            if holdup.end >= since and holdup.cause.client in ("", client)
        ]
        blocks = _blocked_parts((it for it in during if it.cause.blocks), since, now)
        last = blocks.pop() if blocks else Share((), since, now)
        delays = [it for it in during if not it.cause.blocks and it.felt_until >= last.start]
        shares = [*blocks, *(it for it in _with_delays(last, delays, now) if it.holdups)]
        assert all(one.end <= other.start for one, other in pairwise(shares)), "one cause at a time"
        return shares


def _bounded(holdups: Sequence[Holdup]) -> Holdups:
    """Return the holdups, without the oldest that are over if there are too many."""
    spare = [it for it in holdups if it.end < inf][: max(0, len(holdups) - MAX_HOLDUPS)]
    return Holdups(tuple(it for it in holdups if it not in spare))


def _after(ended_blocks: Sequence[Holdup], holdup: Holdup) -> Holdup:
    """Return a new holdup of old faults, as it relates to the blocks that have just ended."""
    before = [it for it in ended_blocks if it.cause.client == holdup.cause.client]
    if not (holdup.cause.blocks and before):
        return holdup
    # A part of a cause goes on blocking only because the whole has cost the primary its lead.
    wholes = (it.faults for it in before if set(holdup.faults) <= set(it.faults))
    return holdup._replace(faults=next(wholes, holdup.faults), is_sequel=True)


def _blocked_parts(blocks: Iterable[Holdup], since: float, now: float) -> list[Share]:
    """Return the parts of a wait in which something blocked it. Of two at once, the older did."""
    parts: list[Share] = []
    for block in blocks:
        start = max(since, block.start, parts[-1].end if parts else since)
        end = min(block.end, now)
        if start >= end and (parts or start > end):
            continue
        if parts and parts[-1].faults == block.faults:
            parts[-1] = Share((*parts[-1].holdups, block), parts[-1].start, end)
        else:
            parts.append(Share((block,), start, end))
    return parts


def _with_delays(blocked: Share, delays: Sequence[Holdup], now: float) -> list[Share]:
    """Return the last part of a wait up to `now`, with the delays that have added much to it."""
    seconds = now - blocked.start
    older = (it for it in delays if it.start < blocked.start <= it.end)
    enough = next((it for it in older if it.cause.delay >= seconds), None)
    if blocked.holdups and enough:  # the block has changed nothing
        return [Share((enough,), blocked.start, now)]
    explained = blocked.seconds if blocked.holdups else 0.0
    if blocked.holdups and blocked.holdups[-1].cause.mechanism is Mechanism.LOST_PRIMARY:
        electing = blocked.end - max(blocked.start, blocked.holdups[-1].start)
        explained -= max(0.0, electing - TAKEOVER_SECONDS)
    added = _needed_delays(delays, seconds, explained, now)
    if not added:
        return [blocked._replace(end=min(now, blocked.end + AFTERMATH_SECONDS))]
    if blocked.end < now and explained < MIN_SHARE * seconds:
        return [blocked, *_in_turn(added, blocked.end, now)]
    is_block_greater = explained >= seconds / 2
    holdups = (*blocked.holdups, *added) if is_block_greater else (*added, *blocked.holdups)
    return _in_turn(holdups, blocked.start, now)


def _in_turn(holdups: Sequence[Holdup], start: float, end: float) -> list[Share]:
    """Return one share for holdups that were in force together, and else one for each time."""
    last_start = max(holdup.start for holdup in holdups)
    over = [holdup for holdup in holdups if holdup.end < last_start]
    if not over:
        return [Share(tuple(holdups), start, end)]
    lasting = tuple(holdup for holdup in holdups if holdup.end >= last_start)
    turn = max(start, last_start)  # the time before `start` has gone to a block
    return [*_in_turn(over, start, turn), Share(lasting, turn, end)]


def _needed_delays(
    delays: Sequence[Holdup], seconds: float, explained: float, now: float
) -> list[Holdup]:
    """Return the fewest delays that account for a wait, beyond the `explained` seconds."""
    unexplained_from = now - seconds + explained

    def added_by(holdup: Holdup) -> float:
        end = min(holdup.felt_until, now)
        return min(holdup.cause.delay, end - max(holdup.start, unexplained_from))

    def is_explained() -> bool:
        return seconds < MIN_NOTABLE_WAIT or seconds - explained < MIN_SHARE * seconds

    needed: dict[Mechanism, Holdup] = {}
    for holdup in sorted(delays, key=added_by, reverse=True):
        is_new = holdup.cause.mechanism not in needed
        if is_new and not is_explained() and added_by(holdup) >= MIN_SHARE * seconds:
            needed[holdup.cause.mechanism] = holdup
            explained += added_by(holdup)
    if not is_explained():
        for holdup in reversed(delays):
            if holdup.cause.is_erratic:
                needed.setdefault(holdup.cause.mechanism, holdup)
    return list(needed.values())
