"""The messages in flight, from which the lab continues a run."""

from paxos_engine.checks import run_state
from paxos_engine.checks.run_state import NetworkState
from paxos_engine.roles.events import Delivered, Duplicated, FaultsChanged, Lost, WrittenOff
from paxos_engine.roles.messages import Accept, Heartbeat
from paxos_engine.roles.values import NOOP
from tests.checks.histories import History, n

BEAT = Heartbeat(n(1), 0)


def after(history: History) -> NetworkState:
    state = NetworkState()
    state.observe_all(history.entries)
    return state


def in_flight(history: History) -> list[str]:
    return [envelope.id for envelope in after(history).copy().in_flight()]


def test_each_copy_of_a_message_is_in_flight_until_it_is_delivered_or_lost() -> None:
    history = History().send("L1", "A1", BEAT).sync("L1").send("L1", "A2", BEAT)
    for _ in range(2):
        history.emit("A1", Duplicated("L1.1", "L1", "network"))
    ends = [Delivered("L1.1", "L1"), Lost("L1.1", "L1", "loss"), Delivered("L1.1", "L1")]
    for copies, end in zip((3, 2, 1), ends, strict=True):
        assert in_flight(history) == ["L1.1"] * copies + ["L1.2"]
        history.emit("A1", end)
    assert in_flight(history) == ["L1.2"]


def test_of_too_many_messages_the_newer_half_is_kept(monkeypatch) -> None:
    monkeypatch.setattr(run_state, "MAX_IN_FLIGHT", 4)
    history = History()
    for _ in range(5):
        history.send("L1", "A1", BEAT)
    assert in_flight(history) == ["L1.3", "L1.4", "L1.5"]


def test_the_faults_the_written_off_leaders_and_the_last_accept_are_known() -> None:
    history = History().send("L1", "A1", Accept(n(1), 1, NOOP, 0)).send("L1", "A1", BEAT)
    history.emit("cluster", WrittenOff(("L2",), "")).emit("cluster", FaultsChanged({"loss": 1}, ""))
    state = after(history)
    assert (state.faults, state.written_off, state.last_accept) == ({"loss": 1}, ("L2",), 1)
