"""A cluster with a data directory stops the nodes whose logs are moved or changed."""

import errno
import re
import shlex
import shutil
from pathlib import Path
from unittest import mock

import pytest

from paxos_engine import Cluster, ClusterConfig, ClusterFailed, StorageError
from paxos_engine.runtime.log_watch import CHECK_SECONDS, GRACE_SECONDS
from tests.runtime.driving import new_cluster, submit_all, until
from tests.storage import tampering
from tests.tui.command import call
from tests.virtual_time import current_runner


@pytest.fixture
def data(tmp_path: Path) -> Path:
    return tmp_path / "data"


def start(data: Path, **options) -> Cluster:
    return new_cluster(ClusterConfig(data_dir=data, acceptors=3, **options))


def wait(seconds: float) -> None:
    current_runner().run_until(lambda: False, seconds)


def statuses(cluster: Cluster) -> set[str]:
    return {cluster.status(name) for name in (*cluster.leaders, *cluster.acceptors)}


@pytest.mark.parametrize("tamper", tampering.LOSSES)
def test_no_answered_command_is_lost_with_the_logs(data: Path, tamper, caplog) -> None:
    with start(data) as cluster:
        submit_all(cluster, ["incr n"] * 5)
        tamper(data)
        submit_all(cluster, ["incr n"] * 3)  # before the next check
        wait(CHECK_SECONDS + 0.01)
        assert statuses(cluster) == {"broken"}
        with pytest.raises(ClusterFailed, match="its log was"):
            cluster.submit("incr n").result()
    with pytest.raises(StorageError, match="0 of 3 acceptors"):  # also with a copy of `reached`
        start(data)
    for saved, name in re.findall(r"its memory as (\S+): .* rename it to (\S+)", caplog.text):
        Path(saved).rename(Path(saved).with_name(name))
    with start(data) as cluster:
        assert cluster.submit("get n").result().result == "8"
        assert statuses(cluster) == {"up"}


def test_a_refused_start_leaves_the_name_for_the_saved_memory_free(data: Path) -> None:
    with start(data) as cluster:
        submit_all(cluster, ["incr n"])
        (log,) = tampering.logs_in(data / "A1")
        older_copy = log.read_bytes()
        submit_all(cluster, ["incr n"] * 3)
        log.unlink()
        log.write_bytes(older_copy)
    with start(data) as cluster:
        assert cluster.status("A1") == "broken"
    assert tampering.logs_in(data / "A1") == [log]
    assert log.read_bytes() == older_copy


def test_a_loss_just_before_the_stop_is_found_too(data: Path) -> None:
    with start(data) as cluster:
        submit_all(cluster, ["incr n"])
        tampering.empty(data / "A1")
    assert [path.parent.name for path in data.glob("*/saved-*")] == ["A1"]


def test_a_node_without_its_memory_saves_nothing(data: Path) -> None:
    with start(data) as cluster:
        submit_all(cluster, ["incr n"])
        for name in ("A1", "A2"):
            cluster.crash(name)
            tampering.empty(data / name)
        cluster.recover("A2")
        wait(2 * CHECK_SECONDS)
    never_started = start(data.with_name("other"))
    tampering.empty(data.with_name("other"))
    never_started.stop()
    assert not list(data.parent.rglob("saved-*"))


def test_a_rename_with_a_link_back_stops_nothing(data: Path) -> None:
    with start(data, snapshot_every=5, retain=20) as cluster:
        reader = cluster.trace.reader()
        submit_all(cluster, ["incr n"] * 10)
        renamed = tampering.rename(data)
        submit_all(cluster, ["incr n"] * 10)  # with compactions
        wait(GRACE_SECONDS - 0.1)
        data.symlink_to(renamed)
        submit_all(cluster, ["incr n"] * 10)
        wait(2 * GRACE_SECONDS)
        assert not {"failed", "crashed"} & {entry.event.name for entry in reader.drain()}
    with start(data) as cluster:
        assert cluster.submit("get n").result().result == "30"


def test_nodes_wait_for_a_log_that_stays_away(data: Path) -> None:
    with start(data) as cluster:
        submit_all(cluster, ["incr n"])
        renamed = tampering.rename(data)
        until(lambda: statuses(cluster) == {"failed"})
        assert cluster.why_down("A1").startswith("its log is out of reach")
        for name in cluster.nodes:
            cluster.recover(name)
        waiting = cluster.submit("incr n")
        wait(3)
        assert (statuses(cluster), waiting.done()) == ({"failed"}, False)
        data.symlink_to(renamed)
        assert waiting.result().result == "2"
        until(lambda: statuses(cluster) == {"up"})
        assert not cluster.why_down("A1")


@pytest.mark.parametrize("stop", ["pause", "fail"])
def test_a_node_that_the_user_has_stopped_is_checked_but_not_started(data, stop: str) -> None:
    with start(data) as cluster:
        submit_all(cluster, ["incr n"])
        getattr(cluster, stop)("A1")
        renamed = tampering.rename(data / "A1")
        until(lambda: cluster.why_down("A1"))
        renamed.rename(data / "A1")
        until(lambda: not cluster.why_down("A1"))
        assert cluster.is_failed("A1")
        tampering.empty(data / "A1")
        until(lambda: cluster.status("A1") == "broken")


def test_a_new_disk_helps_and_the_recording_replays(data: Path, tmp_path: Path) -> None:
    recording = tmp_path / "run.jsonl"
    with start(data, record=recording) as cluster:
        submit_all(cluster, ["incr n"])
        renamed = tampering.rename(data / "A1")
        until(lambda: cluster.status("A1") == "failed")
        shutil.rmtree(renamed)
        until(lambda: cluster.status("A1") == "broken")
        cluster.new_disk("A1").result()
        cluster.fail("A2")
        assert cluster.submit("incr n").result().result == "2"
    assert call("check", str(recording)).returncode == 0


@pytest.mark.parametrize("call", ["os.fstat", "os.pread"])
def test_nodes_wait_while_the_check_fails_and_then_go_on(data: Path, call: str) -> None:
    with start(data) as cluster:
        submit_all(cluster, ["incr n"])
        with mock.patch(call, side_effect=OSError(errno.EIO, "Input/output error")):
            wait(GRACE_SECONDS - 0.1)
            assert statuses(cluster) == {"up"}
            until(lambda: statuses(cluster) == {"failed"})
            assert cluster.why_down("A1").startswith("its log cannot be checked")
        assert cluster.submit("incr n").result().result == "2"
        until(lambda: statuses(cluster) == {"up"})


@pytest.mark.slow
def test_a_cluster_without_free_descriptors_goes_on_and_compacts_later(data: Path) -> None:
    with start(data, snapshot_every=5, retain=20) as cluster:
        logs = tampering.logs_in(data)
        with mock.patch("os.open", side_effect=OSError(errno.EMFILE, "Too many open files")):
            for _ in range(25):
                cluster.submit("incr n").result()
        assert (statuses(cluster), tampering.logs_in(data)) == ({"up"}, logs)
        for _ in range(25):
            cluster.submit("incr n").result()
        until(lambda: not any(log.exists() for log in logs))
    with start(data) as cluster:
        assert cluster.submit("get n").result().result == "50"


def follow_renaming(message: str) -> None:
    first_step = message.partition(";")[0]
    for move in re.search("mv .*", first_step)[0].split(" && "):
        _, saved, target = shlex.split(move)
        Path(saved).rename(target)


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize("has_links", [False, True])
@pytest.mark.parametrize("tamper", [tampering.delete, tampering.replace_with_copies])
def test_the_next_start_names_the_saved_memory_first(tmp_path: Path, tamper, has_links) -> None:
    data = tmp_path / "my data"
    with start(data) as cluster:
        submit_all(cluster, ["incr n"] * 5)
        for log in tampering.logs_in(data) if has_links else ():
            (tmp_path / log.parent.name).hardlink_to(log)
        tamper(data)
        submit_all(cluster, ["incr n"] * 3)
    # A leader syncs lazily, so its copy may hold all that it has synced.
    with pytest.raises(StorageError, match=r"^the memory of (L. )*A1 A2 A3 was saved") as refusal:
        start(data)
    follow_renaming(str(refusal.value))
    with start(data) as cluster:
        assert cluster.submit("get n").result().result == "8"


@pytest.fixture
def saved(data: Path) -> Path:
    """The memory of A1, which alone has lost its log."""
    with start(data) as cluster:
        submit_all(cluster, ["incr n"] * 10)
        tampering.delete(data / "A1")
    return next(data.glob("A1/saved-*"))


@pytest.mark.usefixtures("saved")
def test_a_node_that_stays_down_names_its_saved_memory(data: Path) -> None:
    for _ in range(2):
        with start(data) as cluster:
            submit_all(cluster, ["incr n"])
            reason = cluster.why_down("A1")
    follow_renaming(reason)
    with start(data) as cluster:
        assert statuses(cluster) == {"up"}


@pytest.mark.parametrize("change", ["voted", "started empty", "replaced", "cut", "foreign"])
def test_saved_memory_that_may_lack_a_vote_is_not_named(data, saved: Path, change: str) -> None:
    memory = saved.read_bytes()
    if change == "voted":
        saved.rename(saved.with_name("log-00000002"))
    with start(data, allow_empty_disk=change == "started empty") as cluster:
        if change == "replaced":
            cluster.new_disk("A1").result()
        submit_all(cluster, ["incr n"])
    for log in data.glob("A1/log-*"):
        log.unlink()
    foreign = tampering.logs_in(data / "A2")[0].read_bytes()
    if content := {"voted": memory, "cut": memory[:-20], "foreign": foreign}.get(change):
        saved.write_bytes(content)
    with start(data) as cluster:
        assert cluster.status("A1") == "broken"
        assert "was saved" not in cluster.why_down("A1")
