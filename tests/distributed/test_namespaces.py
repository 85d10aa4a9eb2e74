"""A cluster on three machines, which are network namespaces, used from a fourth.

`PAXOS_SOAK_SECONDS` sets how long the faults go on.
"""

import itertools
import json
import os
import random
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any

import psutil
import pytest
from msgspec.structs import replace

from paxos_engine import judge_trace
from paxos_engine.checks.linearization_search import NEVER, Operation
from tests.distributed import workload
from tests.distributed.contact import PROGRAM_WITH_LASTING_CONTACT
from tests.distributed.harness import TIMEOUT, wait_for
from tests.distributed.histories import linearizable
from tests.distributed.inspection import has_ended
from tests.distributed.namespaces import Host, network
from tests.tui.command import PROGRAM, call
from tests.tui.terminals import Terminal

pytestmark = pytest.mark.soak

SECONDS = float(os.environ.get("PAXOS_SOAK_SECONDS", "120"))
ROOT = Path(__file__).parents[2]
USUAL_LOSS = 1  # percent
FAULTS = ("kill primary", "isolate", "kill client", "one way", "kill acceptor", "loss", "reboot")


class Site:
    """Three hosts with a directory and a supervisor each, and an operator who has only the key."""

    def __init__(self, root: Path, stack: ExitStack) -> None:
        self.operator, self.hosts = stack.enter_context(network(3))
        self.directory = root / "operator"
        self.supervisors: dict[Host, subprocess.Popen[str]] = {}
        self._root = root
        self._stack = stack
        addresses = ",".join(host.address for host in self.hosts)
        assert call("init", str(self.directory), "--hosts", addresses).returncode == 0
        for host in self.hosts:
            shutil.copytree(self.directory, root / host.address)
            self.start(host, "--new")

    def spawn(self, host: Host, *words: object, **streams: Any) -> subprocess.Popen[str]:
        """Start a process that ends with the test."""
        process = subprocess.Popen(host.command(*words), text=True, cwd=ROOT, **streams)
        self._stack.enter_context(process)
        self._stack.callback(process.kill)
        return process

    def start(self, host: Host, *options: str) -> None:
        log_file = self._root / f"{host.address}.log"
        number = self.hosts.index(host) + 1
        with log_file.open("a") as log:
            words = (*PROGRAM, "up", self._root / host.address, *options)
            self.supervisors[host] = self.spawn(host, *words, stdout=subprocess.PIPE, stderr=log)
        line = self.supervisors[host].stdout.readline()
        assert line == f"ready: L{number} A{number} C{number}\n", log_file.read_text()

    def deploy_disks(self) -> None:
        """Give each host the files and disks that `init --from` wrote for it, and start it."""
        for number, host in enumerate(self.hosts, 1):
            others = shutil.ignore_patterns(f"[LAC][!{number}]")
            shutil.copytree(self.directory, self._root / host.address, ignore=others)
            self.start(host)

    def power_off(self, host: Host) -> None:
        """Kill a host's supervisor, and wait until its nodes have died with it."""
        supervisor = self.supervisors[host]
        nodes = psutil.Process(supervisor.pid).children(recursive=True)
        supervisor.kill()
        supervisor.wait()
        wait_for(lambda: all(map(has_ended, nodes)))

    def isolate(self, host: Host, loss: int = 0) -> None:
        """Cut a host off from the other two. The operator still reaches all three."""
        others = [other for other in self.hosts if other != host]
        host.drop(loss, others)
        for other in others:
            other.drop(loss, [host])

    def run(self, command: str, *arguments: str) -> dict[str, Any]:
        """Run `status` or `submit` as the operator, and expect success."""
        words = (*PROGRAM, command, self.directory, *arguments, "--json", "--timeout", 2 * TIMEOUT)
        done = subprocess.run(self.operator.command(*words), capture_output=True, check=False)
        assert done.returncode == 0, done
        return json.loads(done.stdout)

    def wait_until_healthy(self) -> tuple[str, dict[str, int]]:
        """Wait until every node is up; return the primary and the pid of each node."""

        def healthy() -> dict[str, Any] | None:
            status = self.run("status")
            return status if all(node["status"] == "up" for node in status["nodes"]) else None

        status = wait_for(healthy)
        return status["primary"], {node["name"]: node["pid"] for node in status["nodes"]}


@pytest.fixture
def site(tmp_path: Path) -> Iterator[Site]:
    with ExitStack() as stack:
        yield Site(tmp_path, stack)


@contextmanager
def fault(site: Site, kind: str, rng: random.Random) -> Iterator[None]:
    """Inject a fault for the duration of the block. Supervisors restart killed nodes."""
    primary, pids = site.wait_until_healthy()
    others = [*site.hosts]
    leading = others.pop(int(primary[1:]) - 1)
    match kind:
        case "isolate":  # programs still reach the old primary, so a stale read would show
            site.isolate(leading, USUAL_LOSS)
        case "one way":
            leading.drop(USUAL_LOSS, [rng.choice(others)])
        case "loss":
            for host in site.hosts:
                host.drop(10)
        case "reboot":
            site.power_off(leading)
        case "kill primary":
            os.kill(pids[primary], signal.SIGKILL)
        case _:
            prefix = "C" if kind == "kill client" else "A"
            os.kill(pids[f"{prefix}{rng.randint(1, 3)}"], signal.SIGKILL)
    yield
    if kind == "reboot":
        site.start(leading)
    for host in site.hosts:
        host.drop(USUAL_LOSS)


def test_answers_are_linearizable_through_loss_cut_links_and_kills(
    site: Site, tmp_path: Path
) -> None:
    file = tmp_path / "history.jsonl"
    rng = random.Random(0)
    words = (sys.executable, "-m", workload.__name__, site.directory, file)
    driver = site.spawn(site.operator, *words, stdin=subprocess.PIPE)
    end = time.monotonic() + SECONDS
    for count, kind in enumerate(itertools.cycle(FAULTS)):
        if count >= len(FAULTS) and time.monotonic() > end:
            break
        with fault(site, kind, rng):
            time.sleep(rng.choice((1, 2, 7)))  # TCP connections outlast only the short cuts
        site.run("submit", f"set after {kind}")
    driver.stdin.close()
    assert driver.wait(5 * TIMEOUT) == 0
    history = [Operation(**json.loads(line)) for line in file.read_text().splitlines()]
    answered = [operation for operation in history if operation.answered != NEVER]
    dropped = [host.dropped() for host in site.hosts]
    print(f"{count} faults, {len(answered)} of {len(history)} answered, packets dropped: {dropped}")
    assert len(answered) > 100
    assert all(dropped)
    assert linearizable(history)
    read = next(operation for operation in answered if operation.command.startswith("get"))
    assert not linearizable([*history, replace(read, result="never written")])
    assert not [log for log in tmp_path.glob("*.log") if "Traceback" in log.read_text()]


@pytest.mark.parametrize("distance", [0, 1], ids=["with the primary", "with a follower"])
def test_programs_that_reach_every_host_avoid_the_one_that_is_cut_off(
    site: Site, distance: int
) -> None:
    counts = itertools.count(1)

    def start_program() -> subprocess.Popen[str]:
        words = (*PROGRAM, "submit", site.directory, "-", "--timeout", TIMEOUT)
        return site.spawn(site.operator, *words, stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def increment(programs: list[subprocess.Popen[str]]) -> None:
        for program in programs:
            print("incr n", file=program.stdin, flush=True)
            assert program.stdout.readline() == f"{next(counts)}\n"

    def unreachable_from(name: str) -> list[str]:
        return next(n["unreachable"] for n in site.run("status")["nodes"] if n["name"] == name)

    programs = [start_program() for _ in range(4)]
    increment(programs)
    primary, _ = site.wait_until_healthy()
    number = (int(primary[1:]) - 1 + distance) % len(site.hosts) + 1
    site.isolate(site.hosts[number - 1])
    wait_for(lambda: unreachable_from(f"L{number}"))
    programs += [start_program() for _ in range(4)]
    increment(programs)

    for host in site.hosts:
        host.drop()
    wait_for(lambda: not unreachable_from(f"C{number}"))
    for host in site.hosts:  # only the host that was cut off is left to the programs
        host.drop(0, [] if host == site.hosts[number - 1] else [site.operator])
    increment([start_program()])


def test_up_runs_only_its_own_nodes_where_any_address_can_be_bound(tmp_path: Path) -> None:
    addresses = {"192.0.2.1": True, "192.0.2.9": True, "192.0.2.2": False, "192.0.2.255": False}
    script = (
        "import sys; from paxos_engine.distributed.address import is_local;"
        " print(*map(is_local, sys.argv[1:]))"
    )
    with network(1) as (_, [host]):
        host.ip("address add 192.0.2.9/24 dev eth0")
        families = ["ipv4"]
        if Path("/proc/sys/net/ipv6").exists():
            families.append("ipv6")
            host.ip("address add 2001:db8::1/64 dev eth0 nodad")
            addresses |= {"2001:db8::1": True, "2001:db8::2": False, "2001:db8:1::1": False}
        for family in families:
            setting = f"echo 1 > /proc/sys/net/{family}/ip_nonlocal_bind"
            subprocess.run(host.command("sh", "-c", setting), check=True)
        found = subprocess.check_output(host.command(sys.executable, "-c", script, *addresses))
        assert found.decode().split() == [*map(str, addresses.values())]

        assert call("init", str(tmp_path), "--hosts", "192.0.2.1,192.0.2.2").returncode == 0
        up = host.command(*PROGRAM, "up", tmp_path, "A2", "--new")
        refused = subprocess.run(up, capture_output=True, check=False, timeout=TIMEOUT)
        assert b"not an address of this machine" in refused.stderr


def test_a_successor_replaces_a_lost_machine(site: Site, tmp_path: Path) -> None:
    """Follow the steps of docs/guide/cluster.md."""
    site.run("submit", "incr n")
    old = site.directory.rename(tmp_path / "old")
    init = site.operator.command(*PROGRAM, "init", site.directory, "--from", old)
    assert b"still runs at" in subprocess.run(init, capture_output=True, check=False).stderr
    for host in site.hosts:
        site.power_off(host)
        if host != site.hosts[0]:
            shutil.copytree(tmp_path / host.address, old, dirs_exist_ok=True)
        shutil.rmtree(tmp_path / host.address)
    subprocess.run(init, check=True)
    site.deploy_disks()
    assert site.run("submit", "incr n")["result"] == "2"


def test_a_backup_under_load_survives_the_loss_of_all_hosts(site: Site, tmp_path: Path) -> None:
    file = tmp_path / "backup"
    programs = []
    outputs = {}
    words = (*PROGRAM, "submit", site.directory, "-", "--timeout", TIMEOUT)

    def start_program(name: str, wanted: int) -> None:
        lines = tmp_path / f"{name}.in"
        outputs[name] = tmp_path / f"{name}.out"
        lines.write_text("".join(f"incr {name}{line}\n" for line in range(1, 200_000)))
        with lines.open() as stdin, outputs[name].open("w") as stdout:
            programs.append(site.spawn(site.operator, *words, stdin=stdin, stdout=stdout))
        wait_for(lambda: answers()[name] > wanted)

    def answers() -> dict[str, int]:
        return {name: path.read_text().splitlines().count("1") for name, path in outputs.items()}

    for name in "abc":
        start_program(name, 200)
    # The old primary stays within reach of the backup, but learns nothing more.
    primary, _ = site.wait_until_healthy()
    site.isolate(site.hosts[int(primary[1:]) - 1], USUAL_LOSS)
    wait_for(lambda: site.run("status")["primary"] != primary)
    start_program("d", 50)
    answered = answers()
    instance = site.run("backup", str(file))["instance"]
    assert answers()["d"] > answered["d"]

    for host in site.hosts:
        site.power_off(host)
        host.drop()
        shutil.rmtree(tmp_path / host.address)
    for program in programs:
        program.kill()
    shutil.rmtree(site.directory)
    addresses = ",".join(host.address for host in site.hosts)
    restored = call("init", str(site.directory), "--from", str(file), "--hosts", addresses)
    assert f"up to instance {instance}." in restored.stdout
    site.deploy_disks()

    keys = [f"{name}{line + 1}" for name, count in answered.items() for line in range(count)]
    reads = "".join(f"get {key}\n" for key in keys)
    found = subprocess.check_output(site.operator.command(*words), input=reads, text=True)
    print(f"{len(keys)} commands were answered before the backup of instance {instance}")
    assert found.split() == ["1"] * len(keys)


def test_a_console_on_a_fourth_machine_shows_the_takeover(site: Site, tmp_path: Path) -> None:
    recording = tmp_path / "attached.jsonl"
    old, pids = site.wait_until_healthy()
    process = psutil.Process(pids[old])
    site.run("submit", "incr n")
    words = (*PROGRAM_WITH_LASTING_CONTACT, "attach", site.directory, "--record", recording)
    with Terminal(site.operator.command(*words), size=(160, 50)) as terminal:
        terminal.expect(f"{old} is primary")
        terminal.type("n" * (int(old[1:]) - 1) + "C")
        terminal.expect(old, "SIGKILL")
        terminal.type("\r")
        wait_for(lambda: has_ended(process))
        new = site.run("status")["primary"]
        assert new != old
        assert site.run("submit", "incr n")["result"] == "2"
        terminal.expect(f"{new} is primary")
        terminal.type("q")
        assert terminal.read_until_exit() == 0
    assert judge_trace(recording).verdict == "safe"
