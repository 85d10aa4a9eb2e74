"""What `init`, `up` and `status` say about machines and their names."""

import logging
import socket
from pathlib import Path
from typing import Any

import pytest

from paxos_engine import connect
from paxos_engine.distributed.address import is_ip_address
from paxos_engine.distributed.init.create import free_ports
from paxos_engine.distributed.spec import load_spec
from paxos_engine.distributed.supervisor.preflight import select_nodes
from tests.distributed.commands import mistake, run

UNRESOLVED = "the name typo.invalid does not resolve (no such name)"


@pytest.fixture(autouse=True)
def _no_name_resolves(monkeypatch: pytest.MonkeyPatch) -> None:
    original = socket.getaddrinfo

    def getaddrinfo(host: str, *arguments: Any, **options: Any) -> Any:
        if not is_ip_address(host):
            raise socket.gaierror(socket.EAI_NONAME, "no such name")
        return original(host, *arguments, **options)

    monkeypatch.setattr(socket, "getaddrinfo", getaddrinfo)


@pytest.mark.parametrize(
    ("arguments", "line"),
    [
        ("a", "0 machines of 1 may fail: without a, too few acceptors are left."),
        ("a,b", "0 machines of 2 may fail: without a, too few acceptors are left."),
        ("a,b,c", "1 machine of 3 may fail: without a and b, too few acceptors are left."),
        ("a,b,c --acceptors 5", "1 machine of 3 may fail"),
        ("a,b,c --phase1 3 --phase2 1", "0 machines of 3 may fail"),
        ("a,b,c --leaders 1", "0 machines of 3 may fail: without a, no leader is left."),
        ("a,b,c,d,e", "2 machines of 5 may fail"),
        ("a,b,c,d,e --clients 2", "1 machine of 5 may fail: without a and b, no client node"),
    ],
)
def test_init_says_how_many_machines_may_fail(tmp_path: Path, arguments: str, line: str) -> None:
    output = run("init", tmp_path, "--hosts", *arguments.split()).output
    assert line in output
    assert output.count("may fail") == 1


def test_status_gives_no_verdict_and_no_advice_if_no_node_answers(tmp_path: Path) -> None:
    run("init", tmp_path, "--hosts", "typo.invalid")
    result = run("status", tmp_path, "--timeout=.1")
    assert "It is not known whether the cluster can choose: no node answers" in result.output
    assert "What helps" not in result.output
    assert result.exit_code == 1


def test_a_name_that_does_not_resolve_is_reported_as_that(tmp_path: Path) -> None:
    run("init", tmp_path, "--hosts", "typo.invalid")
    assert UNRESOLVED in mistake("up", tmp_path, "--new")
    assert UNRESOLVED in mistake("up", tmp_path, "A1", "--new")
    assert (
        f"choose: no node answers; {UNRESOLVED}" in run("status", tmp_path, "--timeout=.1").output
    )
    with pytest.raises(ConnectionError) as error:
        connect(tmp_path, 0.1)
    assert UNRESOLVED in str(error.value)


def test_up_warns_of_another_name_that_does_not_resolve(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    run("init", tmp_path, "--hosts", "127.0.0.1,typo.invalid", "--base-port", free_ports(21))
    with caplog.at_level(logging.WARNING):
        assert select_nodes(load_spec(tmp_path), ()) == ["L1", "A1", "A3", "C1"]
    assert UNRESOLVED in caplog.text
    assert run("status", tmp_path, "--timeout", 0.1).output.count(UNRESOLVED) == 3
