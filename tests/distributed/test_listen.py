"""Nodes that listen on another address than the one in the cluster file."""

import errno
import ipaddress
import random
import secrets
import socket
from contextlib import closing

import psutil
import pytest
import zmq

from paxos_engine import ConfigError
from paxos_engine.distributed.address import Address, is_ip_address, is_local
from paxos_engine.distributed.advice import advise
from paxos_engine.distributed.advice_text import advice_line
from paxos_engine.distributed.control import NodeStatus
from paxos_engine.distributed.init.create import free_ports, plan_cluster, write_cluster
from paxos_engine.distributed.keys import ClusterKey, load_key
from paxos_engine.distributed.listen_files import read_listen_hosts, write_listen_host
from paxos_engine.distributed.spec import load_spec
from paxos_engine.distributed.status import StatusPoller
from paxos_engine.distributed.supervisor import preflight
from paxos_engine.distributed.supervisor.ip_versions import VersionMismatchWarner
from paxos_engine.distributed.supervisor.supervisor import Supervisor
from paxos_engine.distributed.transport import Listeners
from tests.distributed.commands import mistake, run
from tests.distributed.harness import TIMEOUT, LocalCluster, wait_for
from tests.distributed.machines import Machine

SMALL = {"leaders": 1, "acceptors": 1, "clients": 1}


def listening_hosts(pid):
    connections = psutil.Process(pid).net_connections()
    return {found.laddr.ip for found in connections if found.status == psutil.CONN_LISTEN}


@pytest.fixture
def names(monkeypatch):
    """The addresses of each host name. No name server is asked, and only loopback is local."""
    table = {}
    original = socket.getaddrinfo
    real_try_bind = Address.try_bind

    def getaddrinfo(host, *arguments, **options):
        if not is_ip_address(host) and host not in table:
            raise socket.gaierror(socket.EAI_NONAME, "no such name")
        return [original(ip, *arguments, **options)[0] for ip in table.get(host, [host])]

    def try_bind(address):
        # Some virtual machines do have an address that is reserved for examples.
        ip = ipaddress.ip_address(address.resolve().host)
        if not (ip.is_loopback or ip.is_unspecified):
            raise OSError(errno.EADDRNOTAVAIL, "not on this machine")
        real_try_bind(address)

    monkeypatch.setattr(socket, "getaddrinfo", getaddrinfo)
    monkeypatch.setattr(Address, "try_bind", try_bind)
    return table


@pytest.mark.slow
def test_commands_work_although_nothing_answers_at_the_public_address(tmp_path):
    directory = tmp_path / "c"
    sizes = {"leaders": 1, "clients": 1, "base_port": free_ports(15)}
    write_cluster(plan_cluster(directory, hosts=["127.0.0.2"], **sizes))
    machine = Machine(directory, ["--listen", "127.0.0.1"])
    try:
        machine.up()
        machine.spec = load_spec(directory)
        assert run("submit", directory, "incr n", "--timeout", TIMEOUT).output == "1\n"
        for pid in (machine.process.pid, machine.status("L1").pid):
            assert listening_hosts(pid) == {"127.0.0.1"}
        machine.control("A1", "kill")
        machine.lose("A1")
        assert f"replace {directory} A1 --listen 127.0.0.1" in run("status", directory).output
        machine.replace("A1")
        machine.wait_until_admitted("A1")
        assert "A2 is back" in run("restart", directory, "A2").output
        wait_for(lambda: run("status", directory, "--strict").exit_code == 0)
    finally:
        machine.stop()


@pytest.mark.slow
def test_an_old_or_copied_hint_neither_widens_up_nor_misleads_a_caller(tmp_path):
    spec = plan_cluster(tmp_path / "c", **SMALL)
    write_cluster(spec)
    write_listen_host(spec.directory, "L1", spec.nodes["L1"], "0.0.0.0")
    with LocalCluster(spec.directory, on_thread=True) as cluster:
        assert load_spec(spec.directory).listen == {}
        cluster.spec = spec.with_listen(["L1"], "127.0.0.2")
        assert listening_hosts(cluster.status("L1").pid) == {"127.0.0.1"}


def test_a_hint_that_is_damaged_or_for_another_address_is_ignored(tmp_path):
    nodes = {"L1": Address("one", 7400)}
    write_listen_host(tmp_path, "L1", nodes["L1"], "10.0.0.5")
    assert read_listen_hosts(tmp_path, nodes) == {"L1": "10.0.0.5"}
    assert read_listen_hosts(tmp_path, {"L1": Address("two", 7400)}) == {}
    path = tmp_path / "listen/L1"
    intact = path.read_bytes()
    rng = random.Random(0)
    for _ in range(200):
        at = rng.randrange(len(intact))
        path.write_bytes(intact[:at] + rng.randbytes(rng.randrange(3)) + intact[at + 1 :])
        assert all(map(is_ip_address, read_listen_hosts(tmp_path, nodes).values()))


@pytest.mark.skipif(not is_local("::1"), reason="needs IPv6")
def test_all_of_ipv6_does_not_include_ipv4():
    port = free_ports(1)
    with closing(Listeners(ClusterKey.generate())) as listeners:
        listeners.listen(zmq.PULL, "L1", Address("::", port), 100)
        assert Address("::1", port).is_open(TIMEOUT)
        assert not Address("127.0.0.1", port).is_open(TIMEOUT)


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        ("up", "give --listen and name its nodes, such as L1 A1 A3 C1 for one"),
        ("up --listen=0.0.0.0", "name its nodes"),
        ("up L1", "behind NAT, give --listen"),
        ("replace L1", "behind NAT, give --listen"),
        ("up L1 --listen=192.0.2.1", "L1 cannot listen on 192.0.2.1"),
        ("up L1 --listen=", "give an IP address"),
        ("up L1 --listen=0.0.0.0:7400", "without a port"),
    ],
)
def test_mistakes(tmp_path, names, arguments, words, monkeypatch):
    names.update(one=["192.0.2.1"], two=["192.0.2.2"])
    monkeypatch.setattr(StatusPoller, "__init__", lambda *_: pytest.fail("it would dial the peers"))
    monkeypatch.setattr(preflight, "check_not_held", lambda *_: None)
    run("init", tmp_path, "--hosts", "one,two")
    command, *options = arguments.split()
    assert words in mistake(command, tmp_path, *options)


def test_replace_leaves_the_node_of_another_machine_with_the_same_path(tmp_path, monkeypatch):
    run("init", tmp_path)
    theirs = NodeStatus("A1", "crashed", directory=bytes(tmp_path.resolve()))
    monkeypatch.setattr(StatusPoller, "poll", lambda *_: [theirs])
    assert "run this on its machine" in mistake("replace", tmp_path, "A1", "--listen=0.0.0.0")


def test_the_advice_to_start_nodes_has_the_option(tmp_path):
    spec = plan_cluster(tmp_path, hosts=["one", "two", "three"])
    spec = spec.with_listen(["L1", "A1", "C1"], "10.0.0.5")
    nodes = [NodeStatus(name, "up" if "3" in name else "unreachable") for name in spec.nodes]
    advice = advice_line(spec, advise(spec, nodes))
    assert "L1 A1 C1 --listen 10.0.0.5;" in advice
    assert "L2 A2 C2; add --listen" in advice


@pytest.mark.parametrize(
    "addresses",
    ["192.0.2.1 127.0.1.1", "2001:db8::1 127.0.1.1", "127.0.0.1 ::1 fe80::1", "192.0.2.1 ::2"],
)
def test_a_name_gives_the_address_that_others_can_use(names, addresses):
    best, *others = addresses.split()
    names["one"] = [*others, best]
    assert Address("one", 1).resolve().host == best


def test_a_name_that_is_loopback_is_refused_only_if_peers_are_elsewhere(tmp_path, names):
    spec = plan_cluster(tmp_path, hosts=["one", "two"], base_port=free_ports(21))
    names.update(one=["127.0.0.1"], two=["127.0.0.1"])
    preflight.check_addresses(spec, ["L1"])
    names["two"] = ["192.0.2.2"]
    with pytest.raises(ConfigError, match=r"it is 127\.0\.0\.1 here: give --listen"):
        preflight.check_addresses(spec, ["L1"])
    preflight.check_addresses(spec.with_listen(["L1"], "127.0.0.1"), ["L1"])


@pytest.mark.parametrize(
    ("other", "wildcard"),
    [("192.0.2.2", "0.0.0.0 for all its IPv4"), ("2001:db8::2", ":: for all its IPv6")],
)
def test_errors_recommend_the_wildcard_that_fits(tmp_path, names, other, wildcard):
    spec = plan_cluster(tmp_path, hosts=["one", "two"], base_port=free_ports(21))
    names.update(one=["127.0.0.1"], two=[other])
    with pytest.raises(ConfigError, match=f"address, or {wildcard} addresses$"):
        preflight.check_addresses(spec, ["L1"])
    with pytest.raises(ConfigError, match=f"machine, or {wildcard} addresses$"):
        preflight.check_addresses(spec.with_listen(["L2"], "192.0.2.9"), ["L2"])


@pytest.mark.parametrize(
    ("addresses", "listen", "advised"),
    [
        ("192.0.2.1", "::", "0.0.0.0"),
        ("2001:db8::1", "0.0.0.0", "::"),
        ("2001:db8::1", "10.0.0.5", "::"),
        ("2001:db8::1 192.0.2.1", "::", "0.0.0.0"),
        ("2001:db8::1 192.0.2.1", "0.0.0.0", None),
        ("2001:db8::1", "::", None),
        ("127.0.1.1", "::", None),
    ],
)
def test_another_ip_version_gets_one_warning_once_the_name_resolves(
    tmp_path, names, caplog, addresses, listen, advised
):
    host = f"host{secrets.token_hex(4)}"  # a process remembers the answers for a moment
    warner = VersionMismatchWarner(plan_cluster(tmp_path, hosts=[host]), ["L1", "A1"], listen)
    warner.check()
    names[host] = addresses.split()
    wait_for(lambda: warner.check() or not warner._unchecked)
    warner.check()
    advice = [message.partition("restart with --listen ")[2] for message in caplog.messages]
    assert advice == ([advised] if advised else [])


@pytest.mark.slow
@pytest.mark.skipif(not is_local("::1"), reason="needs IPv6")
def test_up_warns_of_another_ip_version_and_starts(tmp_path, caplog):
    write_cluster(spec := plan_cluster(tmp_path, **SMALL))
    supervisor = Supervisor(spec, load_key(tmp_path), ["A1"], "::1")
    supervisor.run(supervisor.stop, new=True)
    assert (tmp_path / "data/A1").exists()
    assert "--listen ::1 takes only IPv6, but the others dial 127.0.0.1 over IPv4" in caplog.text
