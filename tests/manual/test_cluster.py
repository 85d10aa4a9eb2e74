"""The commands of "Run a cluster" do what the page says."""

import json
import re
import shlex
import shutil
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, chdir
from pathlib import Path

import pytest

from docs.tools.reference import DOCS
from tests.distributed.harness import TIMEOUT, wait_for
from tests.distributed.namespaces import Host, behind_nat, network
from tests.manual.shell_examples import (
    Command,
    Part,
    Shell,
    commands_in,
    each_part,
    exits,
    in_bash,
    opens,
)

pytestmark = pytest.mark.real_time

PAGE = "guide/cluster.md"
TEXT = (DOCS / PAGE).read_text(encoding="utf-8")
COMMANDS = commands_in(TEXT)
START = "Run a cluster"
BACKUP = "Back up and restore"
DISK = "A lost disk"
QUORUM = "After a lost quorum"
MACHINES = "Several machines"
NAT = "Containers and NAT"
METRICS = "Metrics for Prometheus"

MISHAPS = {
    BACKUP: [],
    METRICS: [],
    DISK: ["rm -r demo/data/A1", "kill A1"],
    QUORUM: ["rm -r demo/data/A1 demo/data/A2"],
}
"""What happens between the start of the cluster and a part of the page."""


def nodes_of_demo(shell: Shell) -> dict[str, dict]:
    status = json.loads(shell.run(f"paxos-tui status demo --json --timeout {TIMEOUT}"))
    return {node["name"]: node for node in status["nodes"]}


def kill_a1(shell: Shell, line: str) -> None:
    shell.run(f"kill {nodes_of_demo(shell)['A1']['pid']}")
    wait_for(lambda: nodes_of_demo(shell)["A1"]["status"] == "broken")


def status_once_settled(shell: Shell, line: str) -> str:
    """A reader is slower than the last node to start, or to learn what was chosen."""

    def has_settled() -> bool:
        nodes = nodes_of_demo(shell).values()
        applied = {node["applied"] for node in nodes if node["name"].startswith("L")}
        return len(applied) == 1 and {node["status"] for node in nodes} <= {"up", "broken"}

    wait_for(has_settled)
    output = shell.run(f"{line} --timeout {TIMEOUT}")
    if "L1 is the primary" in output:  # the page shows L2, but on a busy machine either may win
        swap = {"L1    primary": "L1 leader", "L2    leader": "L2 primary", "L1 is": "L2 is"}
        output = re.sub("|".join(swap), lambda found: swap[found[0]], output)
    return output


def replace_until_admitted(shell: Shell, line: str) -> str:
    output = shell.run(line)
    wait_for(lambda: nodes_of_demo(shell)["A1"]["status"] == "up")
    return output


def write_metrics(shell: Shell, line: str) -> None:
    """Run the page's script on a cluster that is stopped, and then on the one that runs."""
    Path("metrics.py").write_text(re.search(r"```python\n(.*?)```", TEXT, re.DOTALL)[1])
    shell.run("paxos-tui init stopped")
    for arguments, code in (("stopped --timeout 0.1", 1), (f"demo --timeout {TIMEOUT}", 0)):
        shell.run(line.replace("demo", arguments), code)
        metrics = Path("paxos.tmp").read_text()
        assert re.fullmatch(r'([a-z_]+(\{node="\w+"\})? \d+\n)+', metrics)
        assert f"paxos_can_choose {1 - code}" in metrics


SPECIAL = {
    "paxos-tui status demo --json | python3 metrics.py >paxos.tmp": write_metrics,
    "paxos-tui status demo": status_once_settled,
    "paxos-tui attach demo": opens("is primary"),
    "paxos-tui replace demo A1": replace_until_admitted,
    "paxos-tui init demo2 --from demo": exits(2),
}


@pytest.mark.slow
@each_part(
    PAGE,
    cut_at=[BACKUP, DISK, QUORUM, MACHINES, NAT, METRICS],
    soak=[START, DISK, QUORUM, MACHINES, NAT],
    special=SPECIAL,
)
def test_the_commands(part, tmp_path):
    heading = part.commands[0].heading
    if heading == MACHINES:
        # The page offers two ways to recover. Each run leaves one of them out.
        for name, other_way in (("disks", "monday.backup"), ("backup", " old")):
            commands = [command for command in part.commands if other_way not in command.line]
            with Machines(tmp_path / name) as machines:
                machines.follow(commands)
        return
    if heading == NAT:
        with MachinesBehindNat(tmp_path) as machines:
            machines.follow(part.commands)
        return
    before = []
    if heading != START:
        before = [command for command in COMMANDS if command.heading in (START, "Read the status")]
        before += [Command(line, heading) for line in MISHAPS[heading]]
    Part(SPECIAL | {"kill A1": kill_a1}, before + part.commands).run(tmp_path)


class Machines(ExitStack):
    """Three hosts and an operator, each a network namespace with a folder."""

    # The folder of a host is named after its address, and lies in the operator's.
    REMOTE_TOOLS = 'scp() { cp ${@/:/\\/}; }; ssh() { (cd "$1"; "${@:2}"); }'

    def __init__(self, folder: Path) -> None:
        super().__init__()
        self.folder = folder
        self.operator, self.hosts = self.enter_context(network(3))
        for host in self.hosts:
            (folder / host.address).mkdir(parents=True)

    def follow(self, commands: list[Command]) -> None:
        """Run the commands, and check that a value outlasts all that happens."""
        check = Command("paxos-tui submit prod2 'get visits'", MACHINES, shown="1")
        ways = {command.line: self.operate for command in [*commands, check]}
        ways |= {line: self.start_all for line in ways if line.startswith("paxos-tui up")}
        ways["paxos-tui status prod"] = self.use
        ways["paxos-tui replace prod L1 A1 C1"] = self.lose_the_first_host
        ways["paxos-tui up prod"] = self.rejoin_and_stop
        Part(ways, [*commands, check]).run(self.folder)

    def operate(self, shell: Shell, line: str) -> str:
        if line.startswith(("paxos-tui status", "paxos-tui submit")):
            line += f" --timeout {TIMEOUT}"
        return in_bash(shell, self._on(self.operator, ".", f"{self.REMOTE_TOOLS}; {line}"))

    def start_all(self, shell: Shell, line: str) -> None:
        for host in self.hosts:
            self._start(shell, host, line)

    def use(self, shell: Shell, line: str) -> None:
        self.operate(shell, line)
        self.operate(shell, "paxos-tui submit prod 'incr visits'")
        self.operate(shell, "paxos-tui backup prod monday.backup")

    def lose_the_first_host(self, shell: Shell, line: str) -> None:
        first = self.hosts[0]
        shell.run("kill %1")
        shutil.rmtree(Path(first.address, "prod"))
        shutil.copytree("prod", Path(first.address, "prod"))
        self.operate(shell, "paxos-tui submit prod 'get visits'")  # waits for any takeover
        in_bash(shell, self._on(first, first.address, line))

    def rejoin_and_stop(self, shell: Shell, line: str) -> None:
        self._start(shell, self.hosts[0], line)
        wait_for(lambda: self.operate(shell, "paxos-tui status prod").count(" up ") == 9)
        for job in [*shell.jobs]:
            shell.run(f"kill %{job}")
        shutil.rmtree(Path(self.hosts[0].address, "prod"))

    def _start(self, shell: Shell, host: Host, line: str) -> None:
        shell.start(self._on(host, host.address, f"exec {line}"), "ready:")

    @staticmethod
    def _on(host: Host, folder: str, line: str) -> str:
        return shlex.join(host.command("bash", "-eo", "pipefail", "-c", f"cd {folder}; {line}"))


class MachinesBehindNat(Machines):
    """Each host has a router of its own, and cannot reach its public address."""

    def __init__(self, folder: Path) -> None:
        super().__init__(folder)
        self.hosts = [self.enter_context(behind_nat(router)) for router in self.hosts]
        self.enter_context(chdir(folder))
        self.shell = self.enter_context(Shell())

    def follow(self, commands: list[Command]) -> None:
        """Replace the first machine, and then lose the second, so that the new one must count."""
        lines = [command.line for command in commands]
        init, copy, job, up, replace, up_again, status, may_go_on = lines
        shell = self.shell
        first, second, _ = self.hosts
        increment = f"paxos-tui submit cloud 'incr visits' --timeout {TIMEOUT}"
        self.operate(shell, f"{init}; {copy}")
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda host: self._run(host, self._adapted(host, job)), self.hosts))
        for host in self.hosts:
            self._start(shell, host, self._adapted(host, up))
        assert self._run(first, increment) == "1\n"
        self._run(first, "timeout 1 bash -c ': </dev/tcp/192.0.2.1/7401'", code=124)
        self._run(first, ": </dev/tcp/10.0.0.5/7401")  # the probe
        self._wait_for(first, status)
        self._run(first, "paxos-tui restart cloud A1 L1 C2")

        shell.jobs.pop(1).kill()
        Path(first.address, "cloud").rename("lost")
        shutil.copytree("cloud", Path(first.address, "cloud"))
        self._wait_for(second, "paxos-tui status cloud")
        self._run(second, may_go_on, code=1)
        assert self._run(second, increment) == "2\n"
        assert "--listen 0.0.0.0" in self._run(first, f"{up} --new", code=2)
        assert up_again in self._run(first, replace)
        self._start(shell, first, up_again)
        self._wait_for(first, may_go_on)

        shell.jobs.pop(2).kill()
        self._wait_for(first, "paxos-tui status cloud")
        assert self._run(first, increment) == "3\n"
        self._run(first, "paxos-tui backup cloud monday.backup")

    def _adapted(self, host: Host, line: str) -> str:
        number = self.hosts.index(host) + 1
        return line.replace("L1 A1 C1", f"L{number} A{number} C{number}")

    def _run(self, host: Host, line: str, code: int = 0) -> str:
        return in_bash(self.shell, self._on(host, host.address, line), code)

    def _wait_for(self, host: Host, line: str) -> None:
        wait_for(lambda: "FAILED" not in self._run(host, f"{line} || echo FAILED"))
