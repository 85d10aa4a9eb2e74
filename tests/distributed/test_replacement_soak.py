"""Every disk is replaced in turn, under load and with kills.

`PAXOS_SOAK_SEED` changes the order of the replacements and the faults.
"""

import contextlib
import itertools
import os
import random
import shutil
import signal
import subprocess
import threading
import time
from collections import Counter
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import psutil
import pytest

from paxos_engine import ChosenCommand, StateReached, connect
from paxos_engine.checks.linearization_search import NEVER, Operation
from paxos_engine.distributed.attach.attached import AttachedCluster
from paxos_engine.distributed.control import Control, SetFaults
from paxos_engine.distributed.init.successor import create_successor
from paxos_engine.distributed.node_store import NodeStore
from paxos_engine.distributed.spec import ClusterSpec, Options
from paxos_engine.faults.plan import FaultPlan
from paxos_engine.roles.new_disks.disks import disk_of
from paxos_tui.commands.reports.check import check_file
from tests.distributed import workload
from tests.distributed.harness import TIMEOUT, LocalCluster, wait_for
from tests.distributed.histories import linearizable
from tests.distributed.inspection import has_ended
from tests.distributed.machines import NODE_FILES, Machine, Program, start_machines
from tests.tui.command import PROGRAM

pytestmark = pytest.mark.soak

SEED = int(os.environ.get("PAXOS_SOAK_SEED", "0"))
GROUPS = ("L1 A1 C1", "L2 A2 C2", "L3 A3 C3")
TROUBLES = ("kill primary", "kill replace", "kill the new node", "kill another node")

SLOW_DISK_SECONDS = 0.3
"""Makes an admission last long enough to be hit."""


class Operator:
    """Loses disks, replaces them, and kills processes. `counts` says what has happened."""

    def __init__(self, machines: Sequence[Machine], program: Program) -> None:
        self.counts: Counter[str] = Counter()
        self.spans: list[tuple[int, int]] = []  # from each loss to its admission
        self._machines = machines
        self._program = program
        self._home = {name: machine for machine in machines for name in machine.names}
        self._rng = random.Random(SEED)

    def replace_every_disk(self) -> None:
        """Replace each disk under a running supervisor, and then each machine as a whole."""
        servers = [name for name in self._home if not name.startswith("C")]
        troubles = itertools.cycle(self._rng.sample(TROUBLES, len(TROUBLES)))
        for name in self._rng.sample(servers, len(servers)):
            self._replace_node(name, next(troubles))
        for machine in self._rng.sample(self._machines, len(self._machines)):
            self._replace_machine(machine, next(troubles))

    def _replace_node(self, name: str, trouble: str) -> None:
        machine = self._home[name]
        machine.control(name, "kill")
        old, new = (machine.directory.with_name(f"{age}-{name}") for age in ("old", "new"))
        copy_disk(name, machine.directory, old)
        machine.lose(name, kinds=self._rng.choice([["data"], ["data", "state"], NODE_FILES]))
        self._replace(machine, [name], trouble)
        # The supervisor asks no peers at a restart, so the node itself has to find out.
        machine.control(name, "kill")
        copy_disk(name, machine.directory, new)
        copy_disk(name, old, machine.directory)
        machine.request(name, Control("recover"))
        wait_for(lambda: machine.status(name).status == "broken")
        assert "with another disk" in machine.status(name).reason
        self.counts["old disks refused"] += 1
        copy_disk(name, new, machine.directory)
        machine.control(name, "recover")
        self._wait_until_healthy()

    def _replace_machine(self, machine: Machine, trouble: str) -> None:
        self._power_off(machine)
        old = machine.directory.with_name(f"{machine.directory.name}-old")
        shutil.copytree(machine.directory, old)
        machine.lose(*machine.names)
        self._replace(machine, machine.names[:2], trouble)
        self._power_off(machine)
        words = [*PROGRAM, "up", old, *machine.names]
        refused = subprocess.run(
            words, capture_output=True, text=True, timeout=TIMEOUT, check=False
        )
        assert refused.returncode, refused
        assert "with another disk" in refused.stderr
        self.counts["old machines refused"] += 1
        machine.up()
        self._wait_until_healthy()

    def _replace(self, machine: Machine, names: Sequence[str], trouble: str) -> None:
        began = time.monotonic_ns()
        self._program.wait_for_answers()
        if trouble == "kill replace":
            self._interrupt_replace(machine, names)
        else:
            self._slow_disks(SLOW_DISK_SECONDS)
        # An interrupted command may have been complete, and the disk may be admitted by now.
        if machine.process is None or not machine.status(names[0]).pid:
            machine.replace(*names)
        if machine.process is None:
            machine.up()
        if trouble != "kill replace":
            self._kill_during_admission(machine, names[0], trouble)
            self._slow_disks(0)
        machine.wait_until_admitted(*names)
        self.spans.append((began, time.monotonic_ns()))
        self.counts["disks"] += len(names)
        self._wait_until_healthy()
        self._kill(self._rng.choice([*self._home]))
        self._program.wait_for_answers()
        self._wait_until_healthy()

    def _interrupt_replace(self, machine: Machine, names: Sequence[str]) -> None:
        """Kill `replace` as soon as the first new disk has its number."""
        store = NodeStore(machine.spec, names[0])
        before = store.read_state()
        words = [*PROGRAM, "replace", machine.directory, *names]
        with subprocess.Popen(words, stdout=subprocess.DEVNULL) as command:
            while command.poll() is None and store.read_state() == before:
                time.sleep(0.0005)
            command.kill()
        assert command.returncode in (0, -signal.SIGKILL)
        self.counts["kills of replace"] += command.returncode != 0

    def _kill_during_admission(self, machine: Machine, name: str, trouble: str) -> None:
        wait_for(lambda: machine.status(name).status == "up")
        time.sleep(self._rng.uniform(0, SLOW_DISK_SECONDS))
        if trouble == "kill primary":
            victim = wait_for(lambda: [n for n in self._home if machine.status(n).leading])[0]
        elif trouble == "kill the new node":
            victim = name
        else:
            victim = self._rng.choice([other for other in self._home if other != name])
        self.counts[f"{trouble}, while it joins"] += machine.status(name).joining
        self._kill(victim)

    def _slow_disks(self, seconds: float) -> None:
        plan = FaultPlan()
        plan.set_disk_delay(seconds)
        for name, machine in self._home.items():
            if machine.process and machine.status(name).status == "up":
                machine.request(name, SetFaults(plan.to_dict(), lease=TIMEOUT))

    def _kill(self, name: str) -> None:
        """Send SIGKILL to a node, which its supervisor restarts."""
        machine = self._home[name]
        status = wait_for(lambda: (found := machine.status(name)).pid and found)
        process = psutil.Process(status.pid)
        process.kill()
        wait_for(lambda: machine.status(name).pid != status.pid)
        self.counts["kills"] += 1
        self.counts["kills of the primary"] += status.leading

    def _power_off(self, machine: Machine) -> None:
        nodes = psutil.Process(machine.process.pid).children(recursive=True)
        machine.process.kill()
        machine.stop()
        wait_for(lambda: all(map(has_ended, nodes)))

    def _wait_until_healthy(self) -> None:
        for machine in self._machines:
            machine.wait_until_admitted(*machine.names)
        self._machines[0].wait_until_ready()


def copy_disk(name: str, source: Path, target: Path) -> None:
    for kind in ("data", "state"):
        shutil.rmtree(target / kind / name, ignore_errors=True)
        shutil.copytree(source / kind / name, target / kind / name)


def stored_state(spec: ClusterSpec, name: str) -> dict[str, str]:
    """Return the keys of a leader that starts from its disk."""
    with NodeStore(spec, name) as store:
        disk = store.open_disk()
        leader = spec.protocol.make(name, 1)
        leader.restore(disk.records(), disk.mark)
    return dict(leader.log.machine.items)


def test_every_disk_is_replaced_under_load(tmp_path: Path) -> None:
    directory = tmp_path / "operator"
    record = tmp_path / "run.jsonl"
    stop = threading.Event()
    with contextlib.ExitStack() as stack:
        sizes = {"leaders": 3, "acceptors": 3, "clients": 3}
        options = Options(snapshot_every=500)
        machines = start_machines(tmp_path, stack, *GROUPS, **sizes, options=options)
        console = stack.enter_context(AttachedCluster(directory, record=record, readonly=True))
        connection = stack.enter_context(connect(directory, TIMEOUT))
        program = stack.enter_context(contextlib.closing(Program(connection)))
        pool = stack.enter_context(ThreadPoolExecutor())
        stack.callback(stop.set)
        drivers = [pool.submit(workload.drive, directory, f"any{n}", stop) for n in range(3)]
        operator = Operator(machines, program)
        operator.replace_every_disk()
        stop.set()
        history = [operation for driver in drivers for operation in driver.result()]
        program.check()
        last = connection.submit("set end 1").result(TIMEOUT).instance
        wait_for(lambda: "end" in program.store.items)
        for machine in machines:
            wait_for(lambda m=machine: m.status(m.names[0]).applied >= last)
    report(operator, program, history)
    assert linearizable(history)
    check_exactly_once(history, program)
    assert (console.explanation, console.failures) == ([], ())
    assert check_file(record).verdict == "not checked"
    assert not [log for log in tmp_path.glob("*.log") if "Traceback" in log.read_text()]
    for machine in machines:
        assert stored_state(machine.spec, machine.names[0]) == program.store.items
        for name in machine.names[:2]:
            assert disk_of(NodeStore(machine.spec, name).read_state().disks, name) >= 3
        shutil.copytree(machine.directory, directory, dirs_exist_ok=True)
    successor = create_successor(tmp_path / "successor", directory)
    assert not successor.warnings
    assert stored_state(successor.spec, "L1") == program.store.items
    with LocalCluster(successor.spec.directory), connect(successor.spec.directory) as again:
        assert again.submit("incr end").result(TIMEOUT).result == "2"


def check_exactly_once(history: Sequence[Operation], program: Program) -> None:
    """Assert that the subscription got each answered command once, and others at most once."""
    commands = [item for item in program.items if isinstance(item, ChosenCommand)]
    delivered = Counter((item.value, item.instance) for item in commands)
    answered = Counter(
        (operation.command, operation.hint) for operation in history if operation.answered != NEVER
    )
    answered.update(program.answered.items())
    assert {instance for _, instance in answered - delivered} <= program.compacted
    unknown = Counter(operation.command for operation in history if operation.answered == NEVER)
    unknown.update([*program.unknown, "set end 1"])
    assert Counter(command for command, _ in (delivered - answered).elements()) <= unknown


def report(operator: Operator, program: Program, history: Sequence[Operation]) -> None:
    """Print the figures of a run, and assert that commands were answered in each replacement."""
    times = sorted(operation.answered for operation in history if operation.answered != NEVER)
    during = [sum(began < t < ended for t in times) for began, ended in operator.spans]
    snapshots = sum(isinstance(item, StateReached) for item in program.items)
    print(
        f"{dict(operator.counts)}; {len(times) + len(program.answered)} commands answered,"
        f" {len(history) - len(times) + len(program.unknown)} unknown; in each replacement at"
        f" least {min(during)}; longest pause"
        f" {max(b - a for a, b in itertools.pairwise(times)) / 1e9:.1f} s; the subscription got"
        f" {len(program.items)} items, {snapshots} of them snapshots"
    )
    assert all(during)
    assert operator.counts["kill primary, while it joins"]
