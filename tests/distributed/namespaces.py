"""Linux network namespaces that stand in for machines on one switch.

Each namespace is anonymous and is held by a process that ends with the test, so nothing remains
even if the test is killed. No link leads to the network of the real machine.
"""

import os
import shutil
import subprocess
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass

import pytest

SUBNET = "192.0.2"  # reserved for examples by RFC 5737


def _tool(name: str) -> str:
    path = shutil.which(name) or shutil.which(name, path="/usr/sbin:/sbin")
    return path or pytest.skip(f"network namespaces need {name} (util-linux, iproute2, nftables)")


@dataclass(frozen=True)
class Host:
    """A network namespace: the process that holds it, and its IP address."""

    pid: int
    address: str

    def command(self, *words: object) -> list[str]:
        """Return the command line that runs `words` in this namespace."""
        options = (f"--target={self.pid}", "--user", "--net", "--preserve-credentials")
        return [_tool("nsenter"), *options, *map(str, words)]

    def ip(self, *lines: str) -> None:
        """Run commands of iproute2."""
        self._run(_tool("ip"), "-batch", "-", script="\n".join(lines))

    def drop(self, percent: int = 0, sources: Sequence[Host] = ()) -> None:
        """Drop `percent` of the incoming packets and all from `sources`, replacing older rules."""
        matches = [f"ip saddr {source.address}" for source in sources]
        if percent:
            matches.append(f"iifname eth0 numgen random mod 100 < {percent}")
        lines = [
            "add table ip faults",
            "add counter ip faults dropped",
            "add chain ip faults incoming { type filter hook input priority 0; }",
            "flush chain ip faults incoming",
            *(
                f"add rule ip faults incoming {match} counter name dropped drop"
                for match in matches
            ),
        ]
        self._run(_tool("nft"), "-f", "-", script="\n".join(lines))

    def dropped(self) -> int:
        """Return the number of packets dropped so far."""
        words = self._run(_tool("nft"), "list counter ip faults dropped").split()
        return int(words[words.index("packets") + 1])

    def _run(self, *words: str, script: str = "") -> str:
        command = self.command(*words)
        return subprocess.check_output(
            command, input=f"{script}\n", stderr=subprocess.PIPE, text=True
        )


@contextmanager
def network(count: int) -> Iterator[tuple[Host, list[Host]]]:
    """Yield the namespace with the switch and `count` hosts on it, or skip the test."""
    unshare = _tool("unshare")
    with ExitStack() as stack:
        switch = _hold(stack, [unshare, "--user", "--map-root-user", "--net"], 100)
        hosts = [_hold(stack, switch.command(unshare, "--net"), n + 1) for n in range(count)]
        try:
            _connect(switch, hosts)
        except subprocess.CalledProcessError as error:
            pytest.skip(f"the kernel refuses bridges, veth or nftables: {error.stderr.strip()}")
        yield switch, hosts


@contextmanager
def behind_nat(router: Host) -> Iterator[Host]:
    """Yield a host to which `router` forwards the cluster's ports, but only from outside."""
    with ExitStack() as stack:
        host = Host(_hold(stack, router.command(_tool("unshare"), "--net"), 0).pid, router.address)
        router.ip(
            f"link add name inside type veth peer name eth0 netns {host.pid}",
            "address add 10.0.0.1/24 dev inside",
            "link set inside up",
        )
        host.ip(
            "link set lo up",
            "address add 10.0.0.5/24 dev eth0",
            "link set eth0 up",
            "route add default via 10.0.0.1",
        )
        rules = [
            "add table ip nat",
            "add chain ip nat inbound { type nat hook prerouting priority -100; }",
            "add chain ip nat outbound { type nat hook postrouting priority 100; }",
            "add rule ip nat inbound iifname eth0 tcp dport 7400-7426 dnat to 10.0.0.5",
            "add rule ip nat outbound oifname eth0 masquerade",
            "add rule ip faults incoming iifname inside drop",
        ]
        router._run("sh", "-c", "echo 1 > /proc/sys/net/ipv4/ip_forward")
        router._run(_tool("nft"), "-f", "-", script="\n".join(rules))
        yield host


def _hold(stack: ExitStack, unshare: list[str], number: int) -> Host:
    """Create a namespace that lasts until the standard input of its holder is closed."""
    command = [*unshare, "sh", "-c", "echo ready; exec cat"]
    pipe = subprocess.PIPE
    holder = stack.enter_context(
        subprocess.Popen(command, stdin=pipe, stdout=pipe, stderr=pipe, text=True)
    )
    if not holder.stdout.readline():
        pytest.skip(f"network namespaces are not allowed: {holder.stderr.read().strip()}")
    assert not os.path.samefile(f"/proc/{holder.pid}/ns/net", "/proc/self/ns/net")
    return Host(holder.pid, f"{SUBNET}.{number}")


def _connect(switch: Host, hosts: list[Host]) -> None:
    switch.ip("link add name eth0 type bridge")
    for index, host in enumerate(hosts):
        switch.ip(
            f"link add name port{index} type veth peer name eth0 netns {host.pid}",
            f"link set port{index} master eth0 up",
        )
    for host in (switch, *hosts):
        host.ip("link set lo up", f"address add {host.address}/24 dev eth0", "link set eth0 up")
        host.drop()
