"""A failure is logged with its traceback, reaches whoever waits, and loses no stored data."""

import asyncio
import signal
import threading
import time
from pathlib import Path
from typing import NoReturn

import pytest

from paxos_engine import (
    Cluster,
    ClusterConfig,
    ClusterFailed,
    Outcome,
    OutcomeUnknown,
    StateMachineError,
    judge_trace,
)
from paxos_engine.roles.history.machine import as_outcome
from paxos_engine.storage.disk import DiskFailure
from tests.runtime.driving import WAIT_TIMEOUT, until
from tests.runtime.failing import Sum, bug, small


def sum_with(**methods: object) -> type[Sum]:
    return type("Changed", (Sum,), methods)


def ask(cluster: Cluster, value: str) -> str:
    return cluster.submit(value).result(WAIT_TIMEOUT).result


@pytest.mark.parametrize("threads", ["one", "each"])
def test_an_exception_in_apply_reaches_every_waiter_and_a_fixed_machine_continues(
    threads: str, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    with small(machine=Sum, data_dir=tmp_path, threads=threads) as cluster:
        early = cluster.subscribe()
        assert ask(cluster, "10") == "10"
        for value in ("seven", "1"):
            with pytest.raises(ClusterFailed, match=r"apply\('seven'\).*invalid literal") as raised:
                ask(cluster, value)
            assert isinstance(raised.value.__cause__.__cause__, ValueError)
        for subscription in (early, cluster.subscribe()):
            assert subscription.get(WAIT_TIMEOUT).value == "10"
            with pytest.raises(ClusterFailed, match="invalid literal"):
                subscription.get(WAIT_TIMEOUT)
    assert "self.total += int(value)" in caplog.text
    assert cluster.violation is None
    fixed = sum_with(apply=lambda self, value: Sum.apply(self, value.replace("seven", "7")))
    with small(machine=fixed, data_dir=tmp_path) as again:
        assert ask(again, "0") == "17"
    assert again.failures == ()
    with pytest.raises(StateMachineError, match="seven"):
        small(machine=Sum, data_dir=tmp_path).start()


def test_start_succeeds_after_the_command_that_broke_the_leaders(tmp_path: Path) -> None:
    with small(machine=Sum, data_dir=tmp_path) as cluster, pytest.raises(ClusterFailed):
        ask(cluster, "seven")
    with (
        small(machine=Sum, data_dir=tmp_path) as again,
        pytest.raises(ClusterFailed, match="seven"),
    ):
        ask(again, "1")


def cancelled(*args: object) -> NoReturn:
    raise asyncio.CancelledError


@pytest.mark.parametrize(
    ("methods", "reason"),
    [
        ({"apply": lambda *_: None}, "return a str or an Outcome with a str, not None"),
        ({"apply": lambda *_: Outcome(b"1")}, "return a str"),
        ({"apply": cancelled}, "CancelledError"),
        ({"snapshot": bug}, r"snapshot\(\) failed at instance \d+: ValueError: a bug"),
        ({"snapshot": lambda _: "text"}, r"snapshot\(\) failed .* bytes"),
    ],
)
def test_state_machine_errors_fail_the_cluster_with_the_reason(
    methods: dict[str, object], reason: str
) -> None:
    with (
        small(machine=sum_with(**methods), snapshot_every=2) as cluster,
        pytest.raises(ClusterFailed, match=reason),
    ):
        ask(cluster, "1")


def test_apply_may_return_plain_text_or_an_outcome_with_numeric_changes(tmp_path: Path) -> None:
    assert as_outcome("ok") == Outcome("ok")
    assert as_outcome(("ok", {1: 2, "k": None})) == Outcome("ok", (("1", "2"), ("k", None)))
    machine = sum_with(apply=lambda *_: Outcome("ok", (("total", 1),)))
    with small(machine=machine, record=tmp_path / "run.jsonl") as cluster:
        assert ask(cluster, "1") == "ok"
    assert cluster.recording_error == ""
    assert judge_trace(tmp_path / "run.jsonl").damage is None


def test_failed_restore_prevents_the_start_and_keeps_the_snapshot(tmp_path: Path) -> None:
    with small(machine=Sum, data_dir=tmp_path, snapshot_every=2) as cluster:
        assert [ask(cluster, "1") for _ in range(5)][-1] == "5"
    refusing = small(machine=sum_with(restore=bug), data_dir=tmp_path)
    waiting = refusing.submit("1")
    with pytest.raises(StateMachineError, match=r"restore\(\) failed .* a bug"):
        refusing.start()
    assert "a bug" in str(waiting.exception(0))
    with small(machine=Sum, data_dir=tmp_path) as again:
        assert ask(again, "0") == "5"


def test_failed_restore_of_a_peers_snapshot_is_logged_once(
    caplog: pytest.LogCaptureFixture,
) -> None:
    cluster = small(machine=sum_with(restore=bug), leaders=3, snapshot_every=2)
    cluster.fail("L1")
    with cluster:
        until(
            lambda: (
                ask(cluster, "1")
                and all(cluster._parts.histories.log(n).compacted for n in ("L2", "L3"))
            )
        )
        cluster.recover("L1")
        until(lambda: cluster.failures)
        assert ask(cluster, "1")
    assert caplog.text.count("L1 refused a snapshot from a peer: restore() failed") == 1
    assert "in bug" in caplog.text


def test_failed_restore_fails_commands_once_no_other_leader_is_left() -> None:
    cluster = small(machine=sum_with(restore=bug), leaders=3, snapshot_every=2)
    cluster.fail("L1")
    with cluster:
        until(
            lambda: (
                ask(cluster, "1")
                and all(cluster._parts.histories.log(n).compacted for n in ("L2", "L3"))
            )
        )
        until(lambda: cluster._parts.running["A1"].role.dropped_up_to)
        cluster.recover("L1")
        until(lambda: cluster.failures)
        for leader in ("L2", "L3"):
            cluster.crash(leader, "wipe")
        with pytest.raises(ClusterFailed, match=r"unable to catch up .*L1: restore.* a bug"):
            ask(cluster, "1")


@pytest.mark.parametrize("wipe_first", [True, False])
def test_commands_fail_when_one_leader_is_broken_and_the_other_wiped(wipe_first: bool) -> None:
    with small(machine=Sum) as cluster:
        cluster.fail("L1")
        if wipe_first:
            cluster.crash("L1", "wipe")
        waiting = cluster.submit("seven")
        until(lambda: cluster.failures)
        cluster.crash("L1", "wipe")
        with pytest.raises(ClusterFailed, match=r"every leader is broken or wiped .*seven"):
            waiting.result(WAIT_TIMEOUT)


def test_disk_failures_fail_commands_only_when_no_quorum_is_left(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    def full() -> NoReturn:
        raise DiskFailure("no space")

    with small(acceptors=3) as cluster:
        monkeypatch.setattr(cluster._parts.disks["A1"], "sync", full)
        assert ask(cluster, "x") == "ordered"
        until(lambda: "A1 is broken" in caplog.text)
        assert "in full" in caplog.text
        assert cluster.failures == ()
        monkeypatch.setattr(cluster._parts.disks["A2"], "sync", full)
        with pytest.raises(ClusterFailed, match=r"too many acceptors .*A2: disk: no space"):
            ask(cluster, "y")


@pytest.mark.parametrize("threads", ["one", "each"])
@pytest.mark.real_time
def test_exception_from_the_clock_fails_commands(threads: str) -> None:
    clocks = [time.monotonic]
    with Cluster(ClusterConfig(threads=threads), clock=lambda: clocks[-1]()) as cluster:  # noqa: PLW0108
        clocks.append(bug)
        with pytest.raises(ClusterFailed, match="a bug"):
            ask(cluster, "x")


@pytest.mark.parametrize(
    ("target", "in_recording_error", "in_failures"),
    [
        ("trace.recording.recorder.to_line", True, False),
        ("journal.past.Past.take", True, True),
        ("checks.safety.SafetyChecker.observe", False, True),
        ("runtime.disks.Disks.close", False, True),
    ],
)
def test_a_failure_in_the_background_is_logged_once_and_commands_continue(
    target: str,
    in_recording_error: bool,
    in_failures: bool,
    tmp_path: Path,
    caplog: pytest.LogCaptureFixture,
) -> None:
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(f"paxos_engine.{target}", bug)
        with small(record=tmp_path / "run.jsonl", past_bytes=1 << 20) as cluster:
            assert ask(cluster, "x") == "ordered"
    assert ("a bug" in cluster.recording_error) == in_recording_error
    assert ("a bug" in "".join(cluster.failures)) == in_failures
    assert caplog.text.count("in bug") == 1
    assert isinstance(cluster.submit("late").exception(0), OutcomeUnknown)


@pytest.mark.real_time
def test_a_cancelled_callback_does_not_stop_its_thread(caplog: pytest.LogCaptureFixture) -> None:
    with small() as cluster:
        cluster.subscribe(cancelled)
        cluster.submit_then("a", cancelled)
        until(lambda: not cluster.unanswered and caplog.text)
        assert ask(cluster, "b") == "ordered"
    assert caplog.text.count("in cancelled") == 3


def test_subscribers_get_every_answered_command_despite_crashes_and_the_stop() -> None:
    stopping = threading.Event()
    seen = []
    with small() as cluster:
        cluster.subscribe(lambda chosen: stopping.wait(WAIT_TIMEOUT) and seen.append(chosen.value))
        unread = cluster.subscribe()
        for value in "abc":
            ask(cluster, value)
        for leader in cluster.leaders:
            cluster.crash(leader)
        until(lambda: not any(cluster.applied(leader)[0] for leader in cluster.leaders))
        cluster.submit_then("unanswered", lambda _: stopping.set())
    assert seen == [chosen.value for chosen in unread] == ["a", "b", "c"]


@pytest.mark.real_time
def test_stopping_continues_after_ctrl_c() -> None:
    interrupted = threading.Event()

    def press_ctrl_c(outcome: object) -> None:
        signal.pthread_kill(threading.main_thread().ident, signal.SIGUSR1)
        interrupted.wait(WAIT_TIMEOUT)

    cluster = small()
    cluster.fail("A1")
    cluster.start().submit_then("first", press_ctrl_c)
    waiting = cluster.submit("second")
    previous = signal.signal(signal.SIGUSR1, signal.default_int_handler)
    try:
        with pytest.raises(KeyboardInterrupt):
            cluster.stop()
    finally:
        signal.signal(signal.SIGUSR1, previous)
        interrupted.set()
    assert isinstance(waiting.exception(WAIT_TIMEOUT), OutcomeUnknown)
    cluster.stop()
    until(lambda: not any(thread.name == "paxos-stop" for thread in threading.enumerate()))


def test_a_value_of_the_documented_size_is_stored_and_read_back(tmp_path: Path) -> None:
    with small(data_dir=tmp_path, batch=8) as cluster:
        assert ask(cluster, "set k ".ljust(60_000, "x")) == "ok"
    with small(data_dir=tmp_path) as again:
        assert ask(again, "get k") == "x" * 59_994
