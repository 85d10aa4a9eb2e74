"""Makes a real gap in the log of a running cluster, with partitions and a node failure.

1. The primary is cut off while it proposes a command. If the value is to be found, one acceptor
   (the witness) stays on its side.
2. The network heals for the next command, which is chosen in a higher instance.
3. The primary fails. The next primary finds the gap, and fills it by the ordinary protocol.

A primary retransmits after 50 ms, so the faults cannot be timed from another thread. They are
injected from a trace hook, after the event that calls for them and before its messages leave.
"""

import asyncio
import contextlib
import threading
from collections.abc import Callable, Iterator
from typing import Final, NamedTuple

from paxos_engine.faults.plan import FaultPlan
from paxos_engine.faults.rules import CALM, FaultRules
from paxos_engine.roles import events as ev
from paxos_engine.roles.clients.flow import MIN_WINDOW
from paxos_engine.roles.values import MAX_COMMAND_BYTES, commands_of
from paxos_engine.runtime.cluster import Cluster
from paxos_engine.runtime.failures import OutcomeUnknown
from paxos_engine.trace.level import TraceLevel

GAP_VALUE: Final = "X"
LATER_VALUE: Final = "Y"
LONG_LATER_VALUE: Final = LATER_VALUE * (MAX_COMMAND_BYTES // 2)
STAGED_VALUES: Final = frozenset({GAP_VALUE, LATER_VALUE, LONG_LATER_VALUE})

MAX_ATTEMPTS: Final = 8
"""An election or a delayed message from earlier faults can spoil an attempt."""

DRAIN_SECONDS: Final = 2.0
"""The longest wait for the last unanswered commands, which would become gaps as well."""

POLL_INTERVAL: Final = 0.02


class GapError(RuntimeError):
    """No gap was made and filled; the text gives the reason in one line."""


class MadeGap(NamedTuple):
    """A gap that was made and filled.

    Args:
        filled: the event that filled it.
        submitted_seq: the event that began the accident, in which `GAP_VALUE` was submitted.
        opened_seq: the event in which the leader that filled it found it.
    """

    filled: ev.GapFilled
    submitted_seq: int
    opened_seq: int


def check_can_make_gap(cluster: Cluster) -> None:
    """Raise `GapError` if the configuration, or the nodes that are down, rule out a gap."""
    if cluster.config.pipeline == 1:
        raise GapError("a pipeline of 1 leaves no gaps: each instance waits for the one before it")
    if cluster.config.trace_level is TraceLevel.COUNTERS:
        raise GapError("gaps cannot be seen at trace level counters")
    if not _up(cluster, cluster.leaders):
        raise GapError("a gap needs a leader that is up: recover one first")
    up = len(_up(cluster, cluster.acceptors))
    needed = max(cluster.quorums.phase1, cluster.quorums.phase2)
    if up < needed:
        raise GapError(f"a gap needs a quorum of acceptors: {up} up, {needed} needed")


async def make_gap(cluster: Cluster, *, found: bool = False) -> MadeGap:
    """Make a gap and wait until it is filled. Afterwards nodes and faults are as they were.

    Args:
        cluster: a running cluster.
        found: let one acceptor accept the value, so that it fills the gap instead of a no-op.

    Raises:
        GapError: it is impossible, or did not succeed.
    """
    check_can_make_gap(cluster)
    with _suspended(cluster.faults):
        for _ in range(MAX_ATTEMPTS):
            attempt = _Attempt(cluster, found)
            filled = await attempt.run()
            if filled is not None and filled.outcome == ("found" if found else "no-op"):
                return MadeGap(filled, attempt.submitted_seq, attempt.opened_seq)
    raise GapError(f"elections got in the way of the gap {MAX_ATTEMPTS} times: try again")


class _Attempt:
    """One run of the three steps. The `_on_` methods run on the threads of the nodes."""

    def __init__(self, cluster: Cluster, found: bool) -> None:
        self._cluster = cluster
        self._found = found
        self._needs_spare_acceptors = cluster.quorums.phase2 > cluster.quorums.phase1
        self._lock = threading.RLock()
        self._primary = ""
        self._instance = 0  # of the gap
        self._witnesses: tuple[str, ...] = ()
        self._isolated = False
        self._later_submitted = False
        self._stopped_primary = False
        self._primary_is_down = False
        self._finished = False
        self._filled: ev.GapFilled | None = None
        self._found_seqs: dict[str, int] = {}  # by leader
        self.submitted_seq = 0
        self.opened_seq = 0  # of the `GapFound` event of the leader that filled the gap

    async def run(self) -> ev.GapFilled | None:
        """Return the event that filled the gap, or None if the instance never became a gap."""
        cluster = self._cluster
        await self._wait_for_room()
        try:
            with cluster.trace.hooked(self._on_entry):
                answer = cluster.submit(GAP_VALUE)
                await self._wait(
                    lambda: self._primary_is_down or answer.done(), "nothing was chosen"
                )
                if self._primary_is_down and cluster.status(self._primary) == "crashed":
                    self._recover_primary()
                await self._wait(answer.done, "no leader took over")
        finally:
            with self._lock:
                self._finished = True
                self._heal()
            self._recover_primary()
        if isinstance(error := answer.exception(), OutcomeUnknown):  # given up, or stopped
            raise GapError(f"gave up on the gap: {error}")
        return self._filled

    async def _wait_for_room(self) -> None:
        """Wait until few commands are unanswered, however long their number keeps falling."""
        cluster = self._cluster
        capacity = min(cluster.config.pipeline, MIN_WINDOW) // 2
        fewest = cluster.unanswered

        def has_fallen() -> bool:
            return cluster.unanswered < fewest

        while fewest >= capacity:
            await self._wait(has_fallen, "too many commands are waiting")
            fewest = min(fewest - 1, cluster.unanswered)
        deadline = self._cluster.now + DRAIN_SECONDS
        while cluster.unanswered and self._cluster.now < deadline:
            await asyncio.sleep(POLL_INTERVAL)

    async def _wait(self, condition: Callable[[], bool], failure: str) -> None:
        seconds = 10 + 10 * self._cluster.config.election_timeout
        deadline = self._cluster.now + seconds
        while not condition():
            if self._cluster.now > deadline:
                raise GapError(f"gave up on the gap after {seconds:g} s: {failure}")
            await asyncio.sleep(POLL_INTERVAL)

    def _recover_primary(self) -> None:
        if self._stopped_primary:
            try:
                self._cluster.recover(self._primary)
            except ValueError as error:  # it was wiped in the meantime
                raise GapError(str(error)) from error

    def _on_entry(self, entry: ev.Entry) -> None:
        event = entry.event
        if isinstance(event, ev.FaultsChanged):
            return  # published under the fault plan's lock, so taking ours could deadlock
        with self._lock:
            if self._finished:
                return
            if not self._instance:
                if isinstance(event, ev.Submitted) and event.command.value == GAP_VALUE:
                    self.submitted_seq = entry.seq
                elif isinstance(event, ev.Proposed):
                    self._on_first_proposal(entry.node, event)
            elif isinstance(event, ev.GapFound) and event.instance == self._instance:
                self._found_seqs[entry.node] = entry.seq
            elif isinstance(event, ev.GapFilled) and event.instance == self._instance:
                if event.outcome in ("found", "no-op"):
                    self._filled = event
                    self.opened_seq = self._found_seqs.get(entry.node, entry.seq)
            elif not self._primary_is_down:
                if entry.node == self._primary:
                    self._on_primary_event(event)
                else:
                    self._on_other_event(event)
            elif self._witnesses and self._needs_spare_acceptors:
                self._on_takeover_event(event)

    def _on_first_proposal(self, leader: str, event: ev.Proposed) -> None:
        if all(command.value != GAP_VALUE for command in commands_of(event.value)):
            return
        cluster = self._cluster
        self._primary = leader
        self._instance = event.instance
        if self._found:
            # A thrifty primary sends the accept to these acceptors only.
            asked = cluster.quorums.pick_phase2(event.instance, _up(cluster, cluster.acceptors))
            self._witnesses = asked[:1]
        self._isolate()
        if not self._found:
            self._submit_later_value()

    def _on_primary_event(self, event: ev.Event) -> None:
        match event:
            case ev.Proposed(instance=instance) | ev.Prepared(to_instance=int(instance)):
                if instance > self._instance and self._later_submitted:
                    self._heal()
            case ev.TimerRanOut(due) if "retransmission" in due and not self._isolated:
                self._isolate()
                if not self._stopped_primary:
                    self._submit_later_value()  # the last one may be lost with the retransmission
            case ev.Failed() | ev.Crashed():
                self._primary_is_down = True
                self._heal()
                if not self._needs_spare_acceptors:
                    self._force_witness_into_quorum()
            case ev.Yielded() | ev.Prepared():
                self._finished = True
                self._heal()

    def _on_other_event(self, event: ev.Event) -> None:
        match event:
            case ev.AcceptedValue(instance=self._instance) if not self._later_submitted:
                self._submit_later_value()
            case ev.ValueChosen(instance) if instance > self._instance:
                self._stop_primary()

    def _on_takeover_event(self, event: ev.Event) -> None:
        """Narrow the network for phase 1 only: the pre-vote and phase 2 need more acceptors."""
        match event:
            case ev.Prepared():
                self._force_witness_into_quorum()
            case ev.Proposed(instance=self._instance):
                self._witnesses = ()
                self._heal()

    def _submit_later_value(self) -> None:
        """Submit a full batch, by count or by size: a partial one would wait for the gap."""
        self._later_submitted = True
        batch = self._cluster.config.batch
        is_small = batch <= MIN_WINDOW // 4
        values = [LATER_VALUE] * batch if is_small else [LONG_LATER_VALUE] * 2
        for value in values:
            self._cluster.submit(value)

    def _stop_primary(self) -> None:
        cluster = self._cluster
        if self._stopped_primary or cluster.is_failed(self._primary):
            return
        self._stopped_primary = True
        if len(_up(cluster, cluster.leaders)) > 1:
            cluster.fail(self._primary)
        else:  # it will be the next primary too, so it has to forget its proposal
            cluster.crash(self._primary)

    def _isolate(self) -> None:
        self._isolated = True
        self._cluster.faults.partition([(self._primary, *self._witnesses)])
        if self._cluster.quorums.phase2 == 1:  # one vote would tell the primary what is chosen
            for witness in self._witnesses:
                self._cluster.faults.cut(witness, self._primary)

    def _heal(self) -> None:
        self._isolated = False
        if self._cluster.faults.is_partitioned:
            self._cluster.faults.heal()

    def _force_witness_into_quorum(self) -> None:
        cluster = self._cluster
        others = [name for name in _up(cluster, cluster.acceptors) if name not in self._witnesses]
        if self._witnesses and (spare := others[cluster.quorums.phase1 - 1 :]):
            cluster.faults.partition([spare])


def _up(cluster: Cluster, nodes: list[str]) -> list[str]:
    return [name for name in nodes if not cluster.is_failed(name)]


@contextlib.contextmanager
def _suspended(faults: FaultPlan) -> Iterator[None]:
    """End all faults during a `with` block. A fault that is set meanwhile replaces the old one."""
    before = faults.rules
    if before != CALM:
        faults.clear()
    try:
        yield
    finally:
        _restore(faults, before)


def _restore(faults: FaultPlan, before: FaultRules) -> None:
    """Bring back each kind of fault of which the plan has none now."""
    now = faults.rules
    if before.everywhere != CALM.everywhere and now.everywhere == CALM.everywhere:
        faults.set_everywhere(before.everywhere)
    if not now.links:
        for (sender, to), link_faults in sorted(before.links.items()):
            faults.set_link(sender, to, link_faults)
    if before.groups and not now.groups:
        faults.partition(before.groups)
    if not now.cuts:
        for sender, to in sorted(before.cuts):
            faults.cut(sender, to)
    if before.bandwidth and not now.bandwidth:
        faults.set_bandwidth(before.bandwidth.bytes_per_second, before.bandwidth.max_queued)
    if before.disk_delay and not now.disk_delay:
        faults.set_disk_delay(before.disk_delay)
    if not now.disk_delays:
        for node, seconds in before.disk_delays.items():
            faults.set_disk_delay(seconds, [node])
