"""Records failing runs, complete or shrunk, with the violation as the last entry.

A trace depends only on its seed, the rules and the command line in its header, so any process
reproduces it byte for byte.
"""

from collections.abc import Iterable
from pathlib import Path
from types import TracebackType
from typing import Final, Self

from paxos_engine.caller import user_path
from paxos_engine.roles.assembly.config import RIGHT, ProtocolConfig, Rules
from paxos_engine.roles.events import Answered, Applied, Entry, Submitted, Violation
from paxos_engine.roles.quorum import Quorums
from paxos_engine.simulation.campaign import BREAKS_OFF, LIVENESS, Tally, format_error
from paxos_engine.simulation.input_log import InputLog
from paxos_engine.simulation.plan import SimulationPlan
from paxos_engine.simulation.shrink.liveness import Stuck
from paxos_engine.simulation.shrink.safety import Shrunk, replay_steps, shrink
from paxos_engine.simulation.swarm import generate_plan
from paxos_engine.simulation.trial import RunResult, run_plan
from paxos_engine.trace.recording.recorder import CHUNK, TraceWriter

CHECKER_NODE: Final = "checker"
"""The node name of a `Violation` entry."""

SMALL_DELIVERIES: Final = 15
"""Number of deliveries up to which a run is small enough for the user to follow."""


def record_run(
    seed: int,
    path: Path | str,
    rules: Rules = RIGHT,
    command: str = "",
    quorums: Quorums | None = None,
    new_disks: bool = False,
    small_pages: bool = False,
    liveness: bool = False,
) -> Tally:
    """Simulate one seed, write its trace, and return its tally.

    Args:
        seed: the run's seed.
        path: the file, which is replaced. A suffix of `.gz` or `.zst` compresses it.
        rules: the classes that implement the roles.
        command: the command line that reproduces the run, for the header.
        quorums: the acceptors and quorum sizes; by default, each seed has its own majorities.
        new_disks: whether disks are lost and replaced in the run.
        small_pages: whether promises are split into small pages.
        liveness: whether to test progress under lasting faults, takeovers and bursts.

    Raises:
        OSError: the file cannot be written.
    """
    tally = Tally()
    plan = generate_plan(seed, rules, quorums, new_disks, small_pages, liveness)
    with RunWriter(path, plan.shape) as writer:
        try:
            outcome = run_plan(plan, (writer.observe,), command, writer.input_log.write)
        except OSError:
            raise
        except Exception as error:
            tally.broke(seed, error, rules)
            writer.end(Violation(BREAKS_OFF, writer.last, format_error(error)))
        else:
            tally.take(outcome)
            writer.end_with_result(outcome)
    return tally


def record_small(run: Shrunk, path: Path | str, command: str = "") -> Shrunk:
    """Replay a shrunk safety failure, write its trace, and return the replayed run.

    Args:
        run: a shrunk run from `shrink_run` or `smallest_of`.
        path: see `record_run`.
        command: the command line that reproduces the run, for the header.

    Raises:
        OSError: the file cannot be written.
    """
    with RunWriter(path, run.plan.shape) as writer:
        small = replay_steps(
            run.plan, run.steps, (writer.observe,), command, writer.input_log.write
        )
        assert small is not None, "what was made small breaks its rule again"
        writer.end(small.violation)
    return small


def shrink_run(plan: SimulationPlan) -> Shrunk | None:
    """Simulate one plan and shrink its safety violation.

    Returns:
        The shrunk run, or None if no violation can be reproduced step by step.
    """
    outcome = run_plan(plan)
    if outcome.violation is None:
        return None
    return shrink(plan, outcome.steps, outcome.violation.rule)


def smallest_of(
    plans: Iterable[SimulationPlan], enough: int = SMALL_DELIVERIES
) -> tuple[int, Shrunk] | None:
    """Shrink the runs of several plans, and return the smallest.

    Stops at the first result that is small enough. Most are, but a few get stuck in a local
    minimum.

    Args:
        plans: plans whose runs fail in the same way.
        enough: the number of deliveries that is small enough.

    Returns:
        The seed and its shrunk run, or None if no run violates an invariant.
    """
    best: tuple[int, Shrunk] | None = None
    for plan in plans:
        small = shrink_run(plan)
        if small is not None and (best is None or small.deliveries < best[1].deliveries):
            best = (plan.seed, small)
        if best is not None and best[1].deliveries <= enough:
            break
    return best


def record_stuck(run: Stuck, path: Path | str, command: str = "") -> None:
    """Rerun a shrunk liveness failure, and write its trace.

    Args:
        run: the result of `shrink_stuck`.
        path: see `record_run`.
        command: the command line that reproduces the run, for the header.

    Raises:
        OSError: the file cannot be written.
    """
    with RunWriter(path, run.plan.shape) as writer:
        outcome = run_plan(run.plan, (writer.observe,), command, writer.input_log.write)
        assert outcome.stuck == run.stuck, "the same plan has the same end"
        writer.end_with_result(outcome)


class RunWriter:
    """Writes the trace of one run, with deterministic block boundaries.

    Args:
        path: the file, which is replaced.
        config: the protocol configuration.

    Raises:
        OSError: the file cannot be opened.
    """

    def __init__(self, path: Path | str, config: ProtocolConfig) -> None:
        self.input_log = InputLog()
        self._config = config
        self._writer = TraceWriter(user_path(path))
        self._block: list[Entry] = []
        self._seq = 0
        self._t = 0.0
        self._pending: dict[tuple[str, int], int] = {}  # unanswered command -> its `seq`
        self._applied: dict[str, int] = {}  # leader -> `seq` of its last `Applied`

    def __enter__(self) -> Self:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, _: BaseException | None, __: TracebackType | None
    ) -> None:
        try:
            if kind is None:
                self._flush()
        finally:
            self._writer.close()

    @property
    def last(self) -> tuple[int, ...]:
        """The entry that was written last, as evidence."""
        return (self._seq,)

    @property
    def unfinished(self) -> tuple[int, ...]:
        """Evidence of a stall: the unanswered commands, or else each leader's last apply."""
        return tuple(sorted((self._pending or self._applied).values()))

    def observe(self, entry: Entry) -> None:
        """Write an entry."""
        self._seq = entry.seq
        self._t = entry.t
        match entry.event:
            case Submitted(client=client, sequence=sequence):
                self._pending[client, sequence] = entry.seq
            case Answered(client=client, sequence=sequence):
                self._pending.pop((client, sequence), None)
            case Applied():
                self._applied[entry.node] = entry.seq
        self._block.append(entry)
        if len(self._block) >= CHUNK:
            self._flush()

    def end(self, violation: Violation | None) -> None:
        """Write the node inputs, then `violation`, if any, as the last entry."""
        self.observe(self.input_log.entry(self._seq + 1, self._t, self._config))
        if violation is not None:
            self.observe(Entry(self._seq + 1, self._t, CHECKER_NODE, violation))

    def end_with_result(self, outcome: RunResult) -> None:
        """End the trace, converting a stall or an exception in `outcome` to a violation."""
        violation = outcome.violation
        if violation is None and outcome.broke:
            violation = Violation(BREAKS_OFF, self.last, outcome.stuck)
        elif violation is None and outcome.stuck:
            violation = Violation(LIVENESS, self.unfinished, outcome.stuck)
        self.end(violation)

    def _flush(self) -> None:
        self._writer.write(self._block)
        self._block = []
