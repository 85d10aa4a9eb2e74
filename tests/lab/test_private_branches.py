"""A saved branch is private if it may hold a real cluster's values."""

from paxos_engine import ClusterConfig, Lab
from tests.file_modes import mode_of, usual_umask
from tests.runtime.driving import new_cluster


@usual_umask()
def test_the_branches_of_a_cluster_are_private_in_every_generation(tmp_path):
    with new_cluster(ClusterConfig(past_bytes=1 << 24)) as cluster:
        cluster.submit("set password hunter2").result()
        Lab.from_cluster(cluster).save(tmp_path / "a")
    Lab.from_recording(tmp_path / "a.jsonl.zst").save(tmp_path / "b")
    Lab.from_scenario(tmp_path / "b.toml").save(tmp_path / "c")
    Lab.from_scenario(tmp_path / "c.toml").save(tmp_path / "d")
    assert [mode_of(path) for path in tmp_path.iterdir()] == [0o600] * 6


@usual_umask()
def test_the_branches_of_a_scenario_can_be_shared(tmp_path):
    Lab().save(tmp_path / "a")
    Lab.from_scenario(tmp_path / "a.toml").save(tmp_path / "b")
    assert [mode_of(path) for path in tmp_path.iterdir()] == [0o644] * 2
