"""Log retention: full logs block commands until the absent leader returns or is written off."""

from concurrent.futures import Future
from pathlib import Path

import pytest

from paxos_engine import (
    Cluster,
    ClusterConfig,
    ConfigError,
    Reply,
    StorageError,
    why_kept,
    why_pending,
    why_waiting,
)
from paxos_engine.roles.clients.flow import INITIAL_WINDOW
from tests.runtime.driving import WAIT_TIMEOUT, new_cluster, primaries, submit_all, until
from tests.virtual_time import VirtualTime

FAST = {"election_timeout": 0.5, "heartbeat_every": 0.05, "snapshot_every": 20, "retain": 100}

FULL = "the logs are full, and wait for L1: bring it back, or write it off"


def config(**more: object) -> ClusterConfig:
    """Return a configuration whose logs are full after 100 instances."""
    return ClusterConfig(**{**FAST, **more})  # type: ignore[arg-type]


def fill(cluster: Cluster) -> list[Future[Reply]]:
    """Submit more commands than the logs hold while L1 is down; return their futures."""
    taken = (
        2 * cluster.config.retain + INITIAL_WINDOW
    )  # at most, with what is under way at the limit
    futures = [cluster.submit(f"v{n}") for n in range(taken + 40)]
    until(lambda: sum(future.done() for future in futures) > 60)
    until(lambda: why_waiting(cluster) == FULL)
    return futures


def answered(futures: list[Future[Reply]]) -> bool:
    """Wait for all futures; return whether every result is "ordered"."""
    return {future.result(WAIT_TIMEOUT).result for future in futures} == {"ordered"}


def test_commands_block_at_the_retention_limit_until_the_failed_leader_recovers(
    virtual_time: VirtualTime,
) -> None:
    with new_cluster(config()) as cluster:
        until(lambda: primaries(cluster))
        reader = cluster.trace.reader()
        view = cluster.new_view()
        submit_all(cluster, ["before"])
        cluster.fail("L1")
        futures = fill(cluster)
        virtual_time.sleep(0.5)
        # Behind the limit lies what was under way when it was reached: the client's window, which
        # each answer until then has widened by one.
        in_flight = INITIAL_WINDOW + cluster.config.retain
        assert cluster.kept("L2") <= cluster.config.retain + in_flight
        assert not all(future.done() for future in futures)

        def view_shows_full_logs() -> bool:
            view.apply_all(reader.drain())
            return why_pending(view) == FULL

        until(view_shows_full_logs)
        cluster.recover("L1")
        assert answered(futures)
        assert cluster.violation is None


@pytest.mark.slow
def test_write_off_unblocks_compaction_and_ends_when_the_leader_recovers() -> None:
    with new_cluster(config()) as cluster:
        until(lambda: primaries(cluster))
        reader = cluster.trace.reader()
        view = cluster.new_view()
        cluster.fail("L1")
        futures = fill(cluster)
        cluster.write_off("L1")
        assert answered(futures)
        until(lambda: cluster.kept("L2") < cluster.config.retain)
        view.apply_all(reader.drain())
        assert (view.written_off, why_kept(view), why_pending(view)) == (("L1",), "", "")
        cluster.recover("L1")
        assert cluster.written_off == ()
        submit_all(cluster, [f"w{n}" for n in range(200)])
        until(lambda: cluster.applied("L1") == cluster.applied("L2"))
        until(lambda: cluster.kept("L1") < cluster.config.retain)
        assert cluster.violation is None


def test_a_write_off_survives_a_crash_of_the_primary() -> None:
    with new_cluster(config(leaders=2)) as cluster:
        until(lambda: primaries(cluster))
        cluster.fail("L1")
        cluster.write_off("L1")
        cluster.crash("L2")
        cluster.recover("L2")
        submit_all(cluster, [f"v{n}" for n in range(400)])
        until(lambda: cluster.kept("L2") < cluster.config.retain)
        assert cluster.violation is None


@pytest.mark.parametrize("disk", ["memory", "disk"])
def test_wiped_leader_rejoins_from_a_snapshot_and_is_no_longer_written_off(
    tmp_path: Path, disk: str
) -> None:
    data_dir = tmp_path / "data" if disk == "disk" else None
    with new_cluster(config(data_dir=data_dir, allow_empty_disk=True)) as cluster:
        until(lambda: primaries(cluster))
        assert primaries(cluster) == ["L2"], "an empty disk is safe only if L1 has never prepared"
        submit_all(cluster, [f"set k{n} {n}" for n in range(150)])
        cluster.crash("L1", "wipe")
        until(lambda: cluster._parts.running["L1"].node.status == "crashed")
        assert cluster.written_off == ("L1",)
        submit_all(cluster, [f"set k{n} {n}" for n in range(300)])
        until(lambda: cluster.kept("L2") < 100)
        cluster.recover("L1")
        until(lambda: cluster.applied("L1") == cluster.applied("L2"))
        dropped = cluster._parts.histories.log("L2").compacted
        submit_all(cluster, [f"set k{n} {n}" for n in range(300)])
        until(lambda: cluster._parts.histories.log("L2").compacted > dropped + 200)
        assert cluster.written_off == ()
        assert cluster.violation is None


@pytest.mark.parametrize("is_unsafe", [True, False], ids=["empty disk", "new disk"])
def test_a_wiped_leader_that_hears_nobody_repeats_its_number_only_with_an_empty_disk(
    virtual_time: VirtualTime, is_unsafe: bool
) -> None:
    with new_cluster(config(allow_empty_disk=is_unsafe)) as cluster:
        cluster.pause("L2")
        submit_all(cluster, ["under 1.L1"])
        cluster.crash("L1", "wipe")
        virtual_time.sleep(0.3)
        if is_unsafe:
            cluster.recover("L1")
        else:
            cluster.new_disk("L1")
        virtual_time.sleep(2)
        cluster.recover("L2")
        submit_all(cluster, ["after"])
    found = cluster.violation and cluster.violation.text
    assert found == ("L1 prepares 1.L1 a second time" if is_unsafe else None)


@pytest.mark.slow
def test_wiped_leader_can_be_written_off_by_call_or_by_config(tmp_path: Path) -> None:
    with new_cluster(config(data_dir=tmp_path / "data")) as cluster:
        until(lambda: primaries(cluster))
        submit_all(cluster, ["a"])
        cluster.crash("L1", "wipe")
        until(lambda: cluster._parts.running["L1"].node.status == "crashed")
    with new_cluster(config(data_dir=tmp_path / "data")) as again:
        assert again.status("L1") == "broken"
        assert "L1" in again.why_down("L1")
        futures = fill(again)
        again.write_off("L1")
        assert answered(futures)
    with new_cluster(config(data_dir=tmp_path / "data", written_off=("L1",))) as again:
        submit_all(again, [f"v{n}" for n in range(400)])
        assert again.violation is None


def test_a_running_leader_or_the_last_one_cannot_be_written_off(tmp_path: Path) -> None:
    with new_cluster(config(data_dir=tmp_path / "data")) as cluster:
        with pytest.raises(ValueError, match="L1 is up"):
            cluster.write_off("L1")
        with pytest.raises(ValueError, match="A1 is not a leader: choose from L1, L2"):
            cluster.write_off("A1")
        cluster.crash("L1")
        cluster.crash("L1", "wipe")  # which does nothing any more: its disk is as it was
        assert cluster.written_off == ()
        cluster.write_off("L1")
        cluster.fail("L2")
        with pytest.raises(ValueError, match="L2 is the last leader"):
            cluster.write_off("L2")
    with pytest.raises(StorageError, match="the disk of L1 is in order"):
        new_cluster(config(data_dir=tmp_path / "data", written_off=("L1",)))
    with pytest.raises(ConfigError, match="written_off is 'A1'"):
        config(written_off=("A1",))
    with pytest.raises(ConfigError, match="every leader"):
        config(written_off=("L1", "L2"))
    new_cluster(config(data_dir=tmp_path / "data")).stop()  # what refused it has let it go


def test_why_waiting_reports_a_missing_quorum_or_leader() -> None:
    with new_cluster(config()) as cluster:
        until(lambda: primaries(cluster))
        assert why_waiting(cluster) == ""
        for node in cluster.acceptors[:3]:
            cluster.fail(node)
        assert why_waiting(cluster) == "2 of 5 acceptors up, 3 needed"
        for node in cluster.acceptors:
            cluster.recover(node)
        for node in cluster.leaders:
            cluster.fail(node)
        assert why_waiting(cluster) == "no leader is up"


@pytest.mark.parametrize("had_primary", [False, True])
def test_why_waiting_reports_the_larger_quorum_of_an_election(had_primary) -> None:
    with new_cluster(ClusterConfig(phase1=4, phase2=2)) as cluster:
        if had_primary:
            until(lambda: primaries(cluster))
        cluster.fail("A1")
        cluster.fail("A2")
        if had_primary:
            assert why_waiting(cluster) == ""
            cluster.fail(primaries(cluster)[0])
        cluster.submit("x")
        cluster.runner.sleep(3)
        assert why_waiting(cluster) == "3 of 5 acceptors up, 4 needed for an election"
