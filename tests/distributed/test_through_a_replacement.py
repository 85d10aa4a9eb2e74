"""Programs, attached consoles and successors, while nodes get new disks."""

import shutil
from contextlib import ExitStack, closing
from pathlib import Path

import pytest

from paxos_engine import ClusterFailed, StorageError, connect
from paxos_engine.distributed.attach.attached import AttachedCluster
from paxos_engine.distributed.client.failure_monitor import describe_failure
from paxos_engine.distributed.control import Control, ReplaceDisk
from paxos_engine.distributed.init import predecessor
from paxos_engine.distributed.init.create import plan_cluster
from paxos_engine.distributed.init.successor import create_successor
from paxos_engine.distributed.node_store import NodeStore
from paxos_engine.distributed.spec import Options, load_spec
from paxos_engine.roles.events import Admitted, Crashed, NewDisk
from paxos_tui.commands.reports.check import check_file
from paxos_tui.timeline.attached import AttachedTimeline
from tests.distributed.contact import lasting_contact
from tests.distributed.harness import TIMEOUT, wait_for
from tests.distributed.inspection import follow, stored
from tests.distributed.machines import NODE_FILES, Machine, Program, start_machines

soak = pytest.mark.soak

FAST = Options(heartbeat_every=0.05, election_timeout=0.3)


def one_machine(root: Path, stack: ExitStack, leaders: int = 2) -> Machine:
    """Start a machine that has all the nodes."""
    every_node = ""  # a supervisor without names runs them all
    sizes = {"leaders": leaders, "acceptors": 3, "clients": 1}
    return start_machines(root, stack, every_node, on_thread=True, options=FAST, **sizes)[0]


@pytest.mark.slow
def test_a_program_goes_on_while_its_nodes_get_new_disks(tmp_path: Path) -> None:
    with ExitStack() as stack:
        machine = one_machine(tmp_path, stack)
        connection = stack.enter_context(connect(tmp_path / "operator", TIMEOUT))
        program = stack.enter_context(closing(Program(connection)))
        program.wait_for_answers()
        primary = machine.wait_until_ready()  # it serves the subscription
        for name in (primary, "A1", "C1"):
            machine.control(name, "kill")
            machine.lose(name)
        machine.replace(primary, "A1", "C1")
        program.wait_for_answers()
        machine.wait_until_admitted(primary, "A1")
        for name in {"L1", "L2", "A2"} - {primary}:  # from now on, each new node is needed
            machine.control(name, "kill")
        program.wait_for_answers()
        program.check()


@soak
def test_a_program_goes_on_while_a_whole_machine_is_replaced(tmp_path: Path) -> None:
    with ExitStack() as stack:
        lost, rest = start_machines(tmp_path, stack, "L1 A1 C1", "L2 A2 A3 C2", options=FAST)
        connection = stack.enter_context(connect(tmp_path / "operator", TIMEOUT))
        program = stack.enter_context(closing(Program(connection)))
        program.wait_for_answers()
        lost.stop()
        lost.lose(*lost.names)
        lost.replace(*lost.names)
        program.wait_for_answers()
        lost.up()
        lost.wait_until_admitted("L1", "A1")
        for name in ("L2", "A2", "C2"):  # from now on, each of the new nodes is needed
            rest.control(name, "kill")
        program.wait_for_answers()
        program.check()


def test_a_waiting_disk_does_not_make_up_for_a_broken_one(tmp_path: Path) -> None:
    spec = plan_cluster(tmp_path, base_port=7400)
    assert describe_failure(spec, {}, {"A1", "L1"}) == ""
    assert describe_failure(spec, {"L2": "full"}, {"A1"}) == ""
    assert describe_failure(spec, {"A2": "full"}, {"A1"}) == (
        "too many acceptors are broken or not admitted (A2: full)"
    )
    assert describe_failure(spec, {"L2": "full"}, {"L1"}).startswith("every leader is broken or")


@pytest.mark.slow
def test_a_program_learns_that_the_only_sound_leader_waits(tmp_path: Path) -> None:
    with ExitStack() as stack:
        machine = one_machine(tmp_path, stack)
        for name in ("L1", "L2"):
            machine.control(name, "kill")
            machine.lose(name, kinds=["data"])
        # As if L2 had been lost just after `replace L1`, which would refuse by now.
        machine.request("L1", ReplaceDisk(2))
        for name in ("L1", "L2"):
            machine.request(name, Control("recover"))
        connection = stack.enter_context(connect(machine.directory, TIMEOUT))
        with pytest.raises(ClusterFailed, match="every leader is broken or not admitted"):
            connection.submit("incr n").result(TIMEOUT)


@pytest.mark.slow
@pytest.mark.parametrize("node", ["A1", pytest.param("L1", marks=soak)])
@pytest.mark.parametrize(
    "kinds", [["data"], pytest.param(NODE_FILES, marks=soak)], ids=["its log", "all its files"]
)
def test_consoles_follow_a_replacement(tmp_path: Path, node: str, kinds: list[str]) -> None:
    """One console stays, one comes while the node waits, and one afterwards."""
    with lasting_contact(), ExitStack() as stack:
        machine = one_machine(tmp_path, stack)
        consoles = []
        views = []

        def attach() -> None:
            record = tmp_path / f"{len(consoles)}.jsonl"
            consoles.append(stack.push(AttachedCluster(machine.directory, record=record)))
            views.append(follow(consoles[-1]))

        def increment() -> None:
            answered = [view().answered for view in views]
            consoles[0].submit("incr n").result(TIMEOUT)
            wait_for(lambda: all(v().answered > n for v, n in zip(views, answered, strict=True)))

        attach()
        events = consoles[0].trace.reader()
        increment()
        machine.control(node, "kill")
        wait_for(lambda: views[0]().nodes[node].status == "crashed")
        machine.lose(node, kinds=kinds)
        increment()
        consoles[0].faults.partition([[node, "A2", "A3"], [*{"L1", "L2", "A1", "C1"} - {node}]])
        machine.replace(node)
        wait_for(lambda: views[0]().nodes[node].is_joining)
        attach()
        timeline = AttachedTimeline(consoles[1])
        wait_for(
            lambda: views[1]().nodes[node].is_joining or f"{node} is joining" in timeline.notes
        )
        consoles[0].faults.clear()
        machine.wait_until_admitted(node)
        attach()
        wait_for(lambda: all(view().primaries for view in views))
        increment()
        wait_for(lambda: not any(view().nodes[node].is_joining for view in views))
        told = [
            e.event for e in events.drain() if isinstance(e.event, Crashed | NewDisk | Admitted)
        ]
        assert [type(event) for event in told] == [Crashed, Crashed, NewDisk, Admitted]
        assert told[1].kind == "wipe"
    is_complete = "events" not in kinds
    for number, console in enumerate(consoles):
        assert (console.explanation, console.failures) == ([], ())
        assert (not console.why_unchecked) == is_complete, (number, console.why_unchecked)
        verdict = check_file(tmp_path / f"{number}.jsonl").verdict
        assert verdict == ("safe" if is_complete else "not checked")


@pytest.mark.slow
def test_a_successor_tells_new_disks_from_waiting_and_replaced_ones(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(predecessor, "PROBE_SECONDS", 0.0)
    no_events = shutil.ignore_patterns("events", "*.new")
    with ExitStack() as stack:
        machine = one_machine(tmp_path, stack, leaders=3)
        connection = stack.enter_context(connect(machine.directory, TIMEOUT))
        connection.submit("incr n").result(TIMEOUT)
        for name in ("L3", "A1"):  # L3 will never hear of the new disk
            machine.control(name, "kill")
        for kind in ("data", "state"):
            shutil.copytree(machine.directory / kind / "A1", tmp_path / "disk 1" / kind / "A1")
        machine.lose("A1")
        machine.replace("A1")
        machine.wait_until_admitted("A1")
        machine.control("A3", "kill")
        assert connection.submit("incr n").result(TIMEOUT).result == "2"  # on A1 and A2 alone
    machine.lose("A2")
    copies = {
        name: shutil.copytree(machine.directory, tmp_path / name, ignore=no_events)
        for name in ("replaced", "waiting")
    }
    for kind in ("data", "state"):
        shutil.rmtree(copies["replaced"] / kind / "A1")
    shutil.copytree(tmp_path / "disk 1", copies["replaced"], dirs_exist_ok=True)
    NodeStore(load_spec(copies["waiting"]), "A1").replace_disk(3)
    for name, reason in (("replaced", "disk 2 has replaced"), ("waiting", "disk 3 of A1 is new")):
        with pytest.raises(StorageError, match=f"and 1 can be used.*{reason}"):
            create_successor(tmp_path / "new", copies[name])
    successor = create_successor(tmp_path / "new", machine.directory)
    assert [warning.partition(":")[0] for warning in successor.warnings] == ["left out A2"]
    assert stored(tmp_path / "new") == 2
    assert not NodeStore(successor.spec, "A1").read_state().disks
