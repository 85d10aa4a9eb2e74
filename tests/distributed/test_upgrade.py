"""Upgrades a running cluster from earlier versions, whose code comes from the git history."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from contextlib import ExitStack, closing
from pathlib import Path

import psutil
import pytest

from paxos_engine import Connection, connect
from paxos_engine.distributed.attach.attached import AttachedCluster
from paxos_engine.distributed.spec import CLUSTER_FILE
from tests.distributed.commands import run
from tests.distributed.contact import lasting_contact
from tests.distributed.harness import TIMEOUT, wait_for
from tests.distributed.inspection import follow
from tests.distributed.load import Load
from tests.distributed.machines import Machine, Program
from tests.released.stored import COMMITS

pytestmark = pytest.mark.soak

REPOSITORY = Path(__file__).parents[2]

OLD_PROGRAM = """
import select, sys
from paxos_engine import connect
from paxos_engine.distributed.attach.attached import AttachedCluster

console = AttachedCluster(sys.argv[1])
reader, events = console.trace.reader(), []
console.start()
with connect(sys.argv[1], 30) as connection:
    history, futures = connection.subscribe(from_instance="now"), []
    print("ready", flush=True)
    while not select.select([sys.stdin], [], [], 0.02)[0]:
        futures += [connection.submit("incr old") for _ in range(3)]
        futures[-3].result(60)  # commands must not pile up on a slow machine
        events += [entry.event for entry in reader.drain() if entry.event.name in sys.argv[2:]]
    counts = sorted(int(future.result(30).result) for future in futures)
    assert counts == [*range(1, len(counts) + 1)]
    assert history.get(timeout=30)
console.stop()
events += [entry.event for entry in reader.drain() if entry.event.name in sys.argv[2:]]
assert console.violation is None, console.violation
print(*{(event.name, getattr(event, "reason", "")) for event in events}, sep="\\n")
"""


class Release:
    """The code of a released version, which runs with today's interpreter and libraries."""

    def __init__(self, version: str, root: Path) -> None:
        command = ["git", "-C", REPOSITORY, "archive", COMMITS[version]]
        try:
            archive = subprocess.run(command, capture_output=True, check=True).stdout
        except (OSError, subprocess.CalledProcessError):
            pytest.skip(f"version {version} is not in the git history: use git fetch --unshallow")
        self.path = root / version
        self.path.mkdir()
        subprocess.run(["tar", "-xC", self.path], input=archive, check=True)

    def start(self, *arguments: object) -> subprocess.Popen[str]:
        return subprocess.Popen(
            [sys.executable, "-P", *map(str, arguments)],
            env={**os.environ, "PYTHONPATH": str(self.path)},
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
        )

    def run(self, *arguments: object) -> int:
        with self.start("-m", "paxos_tui", *arguments) as process:
            process.communicate(timeout=TIMEOUT)
        return process.returncode

    def up(self, machine: Machine) -> None:
        command = ("-m", "paxos_tui", "up", machine.directory, *machine.names, "--new")
        machine.process = self.start(*command)
        assert machine.process.stdout.readline().startswith("ready:")


def init_three_machines(old: Release, root: Path) -> Path:
    """Return the directory of a cluster with three nodes of each kind, and frequent snapshots."""
    directory = root / "c"
    assert old.run("init", directory, "--leaders", 3, "--clients", 3) == 0
    settings = (directory / CLUSTER_FILE).read_text()
    settings = re.sub(r"(?m)^snapshot_every = .*$", "snapshot_every = 100", settings)
    (directory / CLUSTER_FILE).write_text(settings)
    return directory


def versions(directory: Path) -> list[bool]:
    """Return whether each leader reports its version, once the cluster can choose."""
    result = run("status", directory, "--json", "--timeout", TIMEOUT)
    assert (result.exit_code, result.stderr) == (0, ""), result.output
    return [bool(node["version"]) for node in json.loads(result.stdout)["nodes"][:3]]


def outrun_absent_leaders(connection: Connection) -> None:
    """Compact the history, so that an absent leader must fetch a snapshot of several chunks."""
    for future in [connection.submit(f"set big{n} {'x' * 600}") for n in range(350)]:
        future.result(TIMEOUT)


@pytest.mark.timeout(900)
def test_a_cluster_of_0_3_0_is_upgraded_one_machine_at_a_time(tmp_path: Path) -> None:
    old = Release("0.3.0", tmp_path)
    directory = init_three_machines(old, tmp_path)
    with ExitStack() as stack:
        machines = [stack.push(Machine(directory, [f"L{n}", f"A{n}", f"C{n}"])) for n in (1, 2, 3)]
        for machine in machines:
            old.up(machine)
        assert versions(directory) == [False] * 3
        with lasting_contact():
            console = stack.push(AttachedCluster(directory))
            view = follow(console)
            connection = stack.enter_context(connect(directory, TIMEOUT))
            assert run("restart", directory, "A1", "L3").exit_code == 0
            wait_for(lambda: view().primaries and console.lag < 1)
            assert not console.why_unchecked, "it has read every event of the old nodes"
        program = stack.enter_context(closing(Program(connection)))

        for number, machine in enumerate(machines):
            answered = connection.submit("before the backup").result(TIMEOUT).instance
            backup = run("backup", directory, tmp_path / f"{number}.backup", "--json")
            assert json.loads(backup.stdout)["instance"] >= answered
            machine.stop()  # 0.3.0 does not drain, so `program` may get an unknown outcome
            machine.wait_until_ready()
            outrun_absent_leaders(connection)
            machine.up()
            assert versions(directory) == [n <= number for n in range(3)]
            with closing(Load(connection, f"n{number}", burst=1, window=10)) as load:
                # The quorums and takeovers mix the versions.
                result = run("restart", directory, "A1", "A2", "A3", "L1", "L2", "L3", "C1")
                assert result.exit_code == 0, result.output
                load.check()
            machine.control("L3", "kill")  # until the last round, it is of 0.3.0
            machine.wait_until_ready()
            outrun_absent_leaders(connection)
            assert run("restart", directory, "L3").exit_code == 0
            program.wait_for_answers()
            assert old.run("status", directory, "--timeout", TIMEOUT) == 0
            assert old.run("submit", directory, "incr by_old") == 0
        program.check()
        assert connection.submit("get by_old").result(TIMEOUT).result == "3"
        applied = machines[0].status(machines[0].wait_until_ready()).applied
        wait_for(lambda: view() and console.lag < 1)
        assert console.violation is None
        wait_for(lambda: all(machines[0].status(f"L{n}").applied == applied for n in (1, 2, 3)))
        assert len({machines[0].status(f"L{n}").state_hash for n in (1, 2, 3)}) == 1


def runs_this_code(machine: Machine) -> bool:
    """Go by the search path, because a `Release` reports the version that is installed."""
    path = psutil.Process(machine.process.pid).environ().get("PYTHONPATH", "")
    return Path(path).name not in COMMITS


def wait_for_strict(directory: Path) -> None:
    wait_for(lambda: run("status", directory, "--strict").exit_code == 0)


def hand_lead_to(machine: Machine) -> None:
    """Make the machine's leader take over, and the others follow it."""
    leader = machine.names[0]
    others = [name for name in machine.spec.leaders if name != leader]
    # It is about to be the only leader, so it must have fetched the compacted history.
    applied = max(machine.status(name).applied or 0 for name in others)
    wait_for(lambda: (machine.status(leader).applied or 0) >= applied)
    for name in others:
        machine.control(name, "kill")
    wait_for(lambda: machine.wait_until_ready() == leader)
    for name in others:
        machine.control(name, "recover")
    wait_for_strict(machine.directory)


@pytest.mark.timeout(900)
@pytest.mark.parametrize("version", ["0.8.0", "0.9.0", "1.0.0", "1.1.0"])
def test_a_rolling_upgrade_answers_every_command_once(tmp_path: Path, version: str) -> None:
    old = Release(version, tmp_path)
    directory = init_three_machines(old, tmp_path)
    with ExitStack() as stack:
        machines = [stack.push(Machine(directory, [f"L{n}", f"A{n}", f"C{n}"])) for n in (1, 2, 3)]
        for machine in machines:
            old.up(machine)
        wait_for_strict(directory)
        connection = stack.enter_context(connect(directory, TIMEOUT))
        program = stack.enter_context(closing(Program(connection)))
        old_program = stack.enter_context(old.start("-c", OLD_PROGRAM, directory))
        assert old_program.stdout.readline() == "ready\n"

        for machine in machines:
            assert not runs_this_code(machine)
            machine.stop()
            outrun_absent_leaders(connection)
            machine.up()
            assert runs_this_code(machine)
            wait_for_strict(directory)
            for leading in (machine, machines[-1]):  # the last is old until the last round
                hand_lead_to(leading)
                program.wait_for_answers()
            assert old.run("status", directory, "--timeout", TIMEOUT) == 0
        old_program.communicate("\n", 2 * TIMEOUT)
        assert old_program.returncode == 0
        program.check()
        assert not program.unknown
        wait_for(lambda: len({machines[0].status(f"L{n}").state_hash for n in (1, 2, 3)}) == 1)


def test_a_program_and_a_console_of_0_3_0_work_with_these_nodes(tmp_path: Path) -> None:
    old = Release("0.3.0", tmp_path)
    with Machine(tmp_path / "c", ()) as machine:
        arguments = (machine.directory, "admitted", "crashed", "skipped")
        with old.start("-c", OLD_PROGRAM, *arguments) as program:
            assert program.stdout.readline() == "ready\n"
            assert run("restart", machine.directory, "C1", "C2", "L1", "L2").exit_code == 0
            for name in ("L1", "A1"):
                machine.control(name, "kill")
                machine.lose(name, kinds=["data"])
                machine.replace(name)
                machine.wait_until_admitted(name)
            assert run("restart", machine.directory, "C1").exit_code == 0
            output, _ = program.communicate("\n", 2 * TIMEOUT)
        assert program.returncode == 0
        assert sorted(output.splitlines()) == ["('admitted', '')", "('crashed', '')"]


def test_status_tells_that_a_primary_of_0_2_0_starves_newer_client_nodes(tmp_path: Path) -> None:
    old = Release("0.2.0", tmp_path)
    directory = tmp_path / "c"
    assert old.run("init", directory, "--leaders", 1, "--acceptors", 1, "--clients", 1) == 0
    with ExitStack() as stack:
        old.up(stack.push(Machine(directory, ["L1", "A1"])))
        stack.push(client := Machine(directory, ["C1"]))
        client.up()
        wait_for(lambda: client.status("L1").leading)
        result = run("status", directory)
        assert result.exit_code == 1
        assert "cannot choose: C1 cannot take commands while L1 leads" in result.stdout
        assert run("submit", directory, "--timeout=2", "incr n").exit_code == 2
