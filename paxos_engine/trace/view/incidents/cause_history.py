"""Records when each cause blocked or delayed commands, and divides a wait among the causes."""

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from itertools import pairwise
from math import inf
from typing import Final, NamedTuple

from paxos_engine.trace.view.incidents.causes import Cause, Mechanism
from paxos_engine.trace.view.incidents.incident import MIN_NOTABLE_WAIT
from paxos_engine.trace.view.incidents.kinds import Condition

AFTERMATH_SECONDS: Final = 2.0
"""How long after its end a blocking cause still explains a wait or a takeover."""

PASSING_SECONDS: Final = 0.1
"""A state that lasts less is only a step of one change, such as the repair of several faults."""

TAKEOVER_SECONDS: Final = 0.6
"""A lost primary alone explains so much of a wait. Other causes may share the rest."""

MIN_SHARE: Final = 1 / 4
"""A delay that explains less than this fraction of a wait is not reported as its cause."""

MAX_PERIODS: Final = 64
"""Older periods are dropped even if a command still waits. Their effects are stored by then."""


class Fault(NamedTuple):
    """One of the faults that make up a cause, with its incident. Older faults sort first."""

    incident_id: int
    condition: Condition


class CausePeriod(NamedTuple):
    """The time from `start` to `end` during which one cause blocked or delayed commands."""

    cause: Cause
    faults: tuple[Fault, ...]  # those of the cause, and of a greater one that it is left over from
    start: float
    end: float = inf
    outage_id: int | None = None  # the incident of the outage that it is
    is_sequel: bool = False  # it took the place of another block, though no fault began

    @property
    def is_queue(self) -> bool:
        """Whether messages wait for a link of limited bandwidth."""
        return self.cause.mechanism is Mechanism.LONG_QUEUES

    @property
    def felt_until(self) -> float:
        """The last time at which the delay can affect a command.

        That is later than `end`: a message that was delayed just before still arrives late.
        Only a queue empties as soon as its limit is lifted.
        """
        return self.end if self.is_queue else self.end + self.cause.delay

    def has_counted(self, now: float) -> bool:
        """Return whether the period is worth reporting at the time `now`.

        Repairing several faults one by one passes through brief states, which are not.
        """
        return not self.is_sequel or now - self.start >= PASSING_SECONDS


class Share(NamedTuple):
    """A part of a command's wait, with its causes. The main cause comes first in `periods`."""

    periods: tuple[CausePeriod, ...]
    start: float
    end: float

    @property
    def faults(self) -> tuple[Fault, ...]:
        """The faults of all its causes, oldest first."""
        return tuple(sorted({fault for period in self.periods for fault in period.faults}))

    @property
    def seconds(self) -> float:
        """The duration."""
        return self.end - self.start

    @property
    def is_of_deeds(self) -> bool:
        """Whether its causes are deeds. Those never share a part with a fault."""
        return self.periods[0].cause.mechanism is Mechanism.DEED

    @property
    def certain_end(self) -> float:
        """The time up to which its causes explain the wait of a command that is unanswered.

        A fixed delay explains only its own length. The rest may have a cause that shows later.
        """
        causes = [period.cause for period in self.periods]
        if any(cause.is_erratic for cause in causes):
            return self.end
        return min(self.end, self.start + sum(cause.delay for cause in causes))


class CauseHistory(NamedTuple):
    """The recent periods of a run, in the order in which they were noticed."""

    recent: tuple[CausePeriod, ...] = ()

    @property
    def current(self) -> list[CausePeriod]:
        """The periods that have not ended."""
        return [period for period in self.recent if period.end == inf]

    def reviewed(
        self, causes: Sequence[Cause], ids: Mapping[Condition, int], now: float, first_new_id: int
    ) -> CauseHistory:
        """Return the history with a period begun for each new cause, and ended for each past one.

        Args:
            causes: all that blocks or delays commands now.
            ids: the incidents of the present conditions.
            now: the time.
            first_new_id: the lowest id that an incident can have if it has just begun.
        """
        before = self.current
        lasting = [period.cause for period in before]
        if lasting == causes:
            return self
        recent = [
            period._replace(end=now) if period in before and period.cause not in causes else period
            for period in self.recent
        ]
        counted = [it for it in recent if it.end == inf or it.has_counted(now)]
        ended = [it for it in counted if it.cause.blocks and now - PASSING_SECONDS < it.end < inf]
        for cause in causes:
            if cause not in lasting:
                faults = tuple(Fault(ids[condition], condition) for condition in cause.faults)
                outage_id = ids[cause.outage] if cause.outage else None
                # A queue shows only when a message has waited in it.
                start = now - cause.delay if cause.mechanism is Mechanism.LONG_QUEUES else now
                period = CausePeriod(cause, faults, start, outage_id=outage_id)
                is_new_fault = faults[-1].incident_id >= first_new_id
                counted.append(period if is_new_fault else _after(ended, period))
        return _bounded(counted)

    def including(self, period: CausePeriod) -> CauseHistory:
        """Return the history with `period` added, which was noticed only after its end."""
        return _bounded(sorted((*self.recent, period), key=lambda it: it.start))

    def since(self, t: float) -> CauseHistory:
        """Return the periods without those that ended before `t`."""
        return CauseHistory(tuple(period for period in self.recent if period.end >= t))

    def without(self, fault: Fault) -> CauseHistory:
        """Return the periods without those that a fault is part of."""
        return CauseHistory(tuple(period for period in self.recent if fault not in period.faults))

    def takeover_cause(self, now: float) -> CausePeriod | None:
        """Return the period that explains a takeover at the time `now`, or None.

        That is the latest blocking cause. Without one, it is the recent faults of the network.
        """
        recent = [it for it in self.since(now - AFTERMATH_SECONDS).recent if not it.cause.client]
        blocks = [it for it in recent if it.cause.blocks]
        if blocks:
            return max(reversed(blocks), key=lambda it: it.end)
        networks = [it for it in recent if it.cause.mechanism is not Mechanism.SLOW_SYNCS]
        if not networks:
            return None
        # Nothing tells which of them has kept the heartbeats away, so the cause is all of them.
        return networks[-1]._replace(faults=Share(tuple(networks), now, now).faults)

    def block_before(self, period: CausePeriod) -> CausePeriod | None:
        """Return the last blocking period whose faults all began before those of `period`."""
        blocks = (it for it in reversed(self.recent) if it.cause.blocks and not it.cause.client)
        return next((it for it in blocks if it.faults[-1] < period.faults[0]), None)

    def present_causes(self, since: float, now: float, client: str) -> list[Cause]:
        """Return what still blocks or delays a command of `client`, the main cause first."""
        shares = CauseHistory(tuple(self.current)).shares(since, now, client)
        return [period.cause for period in shares[-1].periods] if shares else []

    def shares(self, since: float, now: float, client: str = "") -> list[Share]:
        """Divide the wait from `since` to `now` among its causes, and return the parts in order.

        A part without a known cause is left out.
        """
        during = [
            period
            for period in self.recent
            if period.end >= since and period.cause.client in ("", client)
        ]
        blocks = _blocked_parts((it for it in during if it.cause.blocks), since, now)
        last = blocks.pop() if blocks else Share((), since, now)
        delays = [it for it in during if not it.cause.blocks and it.felt_until >= last.start]
        shares = [*blocks, *(it for it in _with_delays(last, delays, now) if it.periods)]
        assert all(one.end <= other.start for one, other in pairwise(shares)), "one cause at a time"
        return shares


def with_deeds(
    shares: Sequence[Share], deeds: Sequence[CausePeriod], since: float, now: float
) -> list[Share]:
    """Return the `shares` of a wait, with what their faults leave unexplained given to `deeds`."""
    parts: list[Share] = []
    start = since
    for following in (*shares, None):
        end = following.start if following else now
        least = min(MIN_NOTABLE_WAIT, MIN_SHARE * (now - since))
        if start <= end and (share := _deeds_share(deeds, start, end, least)):
            if parts:
                parts[-1] = parts[-1]._replace(end=min(parts[-1].end, share.start))
            parts.append(share)
        if following:
            parts.append(following)
            start = _explained_until(following)
    return parts


def _explained_until(share: Share) -> float:
    """Return the time up to which the faults of a share explain a wait without any deed."""
    if not all(period.cause.blocks for period in share.periods):
        return share.end
    block = share.periods[-1]
    is_election = block.cause.mechanism is Mechanism.LOST_PRIMARY
    return (block.start if is_election else block.end) + TAKEOVER_SECONDS


def _deeds_share(
    deeds: Sequence[CausePeriod], start: float, end: float, least: float
) -> Share | None:
    """Return the share of the deeds that act for `least` seconds from `start` to `end`, if any."""
    during = [period for period in deeds if period.start <= end and start <= period.end]
    seconds: defaultdict[Cause, float] = defaultdict(float)
    for period in during:
        seconds[period.cause] += min(period.end, end) - max(period.start, start)
    named = tuple(period for period in during if seconds[period.cause] >= least)
    if not named:
        return None
    return Share(named, max(start, named[0].start), min(end, max(it.end for it in named)))


def _bounded(periods: Sequence[CausePeriod]) -> CauseHistory:
    """Return a history of `periods`. Beyond `MAX_PERIODS`, the oldest that have ended go."""
    spare = [it for it in periods if it.end < inf][: max(0, len(periods) - MAX_PERIODS)]
    return CauseHistory(tuple(it for it in periods if it not in spare))


def _after(ended_blocks: Sequence[CausePeriod], period: CausePeriod) -> CausePeriod:
    """Return `period`, marked as a sequel if it continues one of `ended_blocks`.

    That happens when one fault is repaired, and the remaining ones still block commands.
    """
    before = [it for it in ended_blocks if it.cause.client == period.cause.client]
    if not (period.cause.blocks and before):
        return period
    # A part of a cause goes on blocking only because the whole cause unseated the primary.
    wholes = (it.faults for it in before if set(period.faults) <= set(it.faults))
    return period._replace(faults=next(wholes, period.faults), is_sequel=True)


def _blocked_parts(blocks: Iterable[CausePeriod], since: float, now: float) -> list[Share]:
    """Return the parts of the wait from `since` to `now` during which commands were blocked.

    Where two blocking periods overlap, the time goes to the older one.
    """
    parts: list[Share] = []
    for block in blocks:
        start = max(since, block.start, parts[-1].end if parts else since)
        end = min(block.end, now)
        if start >= end and (parts or start > end):
            continue
        if parts and parts[-1].faults == block.faults:
            parts[-1] = Share((*parts[-1].periods, block), parts[-1].start, end)
        else:
            parts.append(Share((block,), start, end))
    return parts


def _with_delays(blocked: Share, delays: Sequence[CausePeriod], now: float) -> list[Share]:
    """Divide the end of a wait between its last blocking cause and `delays`; return the parts.

    The parts lie between `blocked.start` and `now`. `blocked` has no periods if nothing blocked the
    command. A delay that added little is left out.
    """
    seconds = now - blocked.start
    older = (it for it in delays if it.start < blocked.start <= it.end)
    enough = next((it for it in older if it.cause.delay >= seconds), None)
    if blocked.periods and enough:  # the block has changed nothing
        return [Share((enough,), blocked.start, now)]
    explained = blocked.seconds if blocked.periods else 0.0
    if blocked.periods and blocked.periods[-1].cause.mechanism is Mechanism.LOST_PRIMARY:
        electing = blocked.end - max(blocked.start, blocked.periods[-1].start)
        explained -= max(0.0, electing - TAKEOVER_SECONDS)
        delays = [it for it in delays if not _spares_takeover(it, blocked.periods[-1], seconds)]
    added = _needed_delays(delays, seconds, explained, now)
    if not added:
        return [blocked._replace(end=min(now, blocked.end + AFTERMATH_SECONDS))]
    # A queue that outlasts the block might have held the command just as long without it.
    is_queued_after = any(it.is_queue and it.end > blocked.end for it in added)
    if blocked.end < now and (is_queued_after or explained < MIN_SHARE * seconds):
        return [blocked, *_in_turn(added, blocked.end, now)]
    is_block_greater = explained >= seconds / 2
    periods = (*blocked.periods, *added) if is_block_greater else (*added, *blocked.periods)
    return _in_turn(periods, blocked.start, now)


def _spares_takeover(delay: CausePeriod, lost_primary: CausePeriod, seconds: float) -> bool:
    """Return whether `delay` ended during a takeover, and added little to a wait of `seconds`.

    A takeover ends only when a quorum has synced and answered, so such a delay adds nothing after
    it. Bad links are an exception, because the timeouts that they have raised stay high.
    """
    if delay.end >= lost_primary.end or delay.cause.mechanism is Mechanism.BAD_LINKS:
        return False
    usual_end = lost_primary.start + TAKEOVER_SECONDS
    return min(delay.felt_until, lost_primary.end) - usual_end < MIN_SHARE * seconds


def _in_turn(periods: Sequence[CausePeriod], start: float, end: float) -> list[Share]:
    """Divide the time from `start` to `end` among `periods`, and return the parts in order.

    Periods that overlap get one part together.
    """
    last_start = max(period.start for period in periods)
    over = [period for period in periods if period.end < last_start]
    if not over:
        return [Share(tuple(periods), start, end)]
    lasting = tuple(period for period in periods if period.end >= last_start)
    turn = max(start, last_start)  # the time before `start` has gone to a block
    return [*_in_turn(over, start, turn), Share(lasting, turn, end)]


def _needed_delays(
    delays: Sequence[CausePeriod], seconds: float, explained: float, now: float
) -> list[CausePeriod]:
    """Return the fewest of `delays` that explain a wait of `seconds`, which ends `now`.

    Its first `explained` seconds already have a blocking cause.
    """
    unexplained_from = now - seconds + explained

    def added_by(period: CausePeriod) -> float:
        end = min(period.felt_until, now)
        return min(period.cause.delay, end - max(period.start, unexplained_from))

    def is_explained() -> bool:
        return seconds < MIN_NOTABLE_WAIT or seconds - explained < MIN_SHARE * seconds

    needed: dict[Mechanism, CausePeriod] = {}
    for period in sorted(delays, key=added_by, reverse=True):
        is_new = period.cause.mechanism not in needed
        if is_new and not is_explained() and added_by(period) >= MIN_SHARE * seconds:
            needed[period.cause.mechanism] = period
            explained += added_by(period)
    if not is_explained():
        for period in reversed(delays):
            if period.cause.is_erratic:
                needed.setdefault(period.cause.mechanism, period)
    return list(needed.values())
