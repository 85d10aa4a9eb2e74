"""A recording is private, and replaces only another recording or an empty file."""

import gzip
import os

import pytest

from paxos_engine import Cluster, ClusterConfig, Lab, RecorderError, read_trace, write_trace
from tests.file_modes import mode_of, usual_umask

OTHER_FILES = {
    "key": b"rq:rM>}U?@Lns47E1%kR.o@n%FcmmsL/@{H8]yf7\n",
    "binary": bytes(range(256)),
    "a plain log": b'{"seq": 0, "node": "n1", "event": "promise"}\n',
    "a quoted header": b'see {"seq": 0, "event": "header"}\n',
    "compressed": gzip.compress(b"a backup"),
    "damaged": gzip.compress(b"a backup")[:5],
}


@pytest.fixture(scope="module")
def entries():
    return list(Lab().history())


@pytest.mark.parametrize("name", ["run.jsonl", "run.jsonl.gz"])
@pytest.mark.parametrize("content", OTHER_FILES.values(), ids=list(OTHER_FILES))
@usual_umask()
def test_another_file_stays_as_it_is(entries, tmp_path, name, content):
    (path := tmp_path / name).write_bytes(content)
    (link := tmp_path / f"link-{name}").symlink_to(path)
    for target in (path, link):
        with pytest.raises(RecorderError, match="is not a recording, so give another name"):
            write_trace(target, entries)
    assert (path.read_bytes(), mode_of(path)) == (content, 0o644)


def test_a_cluster_that_may_not_record_makes_no_data_directory(tmp_path):
    (path := tmp_path / "notes").write_bytes(b"kept")
    with pytest.raises(RecorderError, match="is not a recording"):
        Cluster(ClusterConfig(record=path, data_dir=tmp_path / "data"))
    assert os.listdir(tmp_path) == ["notes"]


@pytest.mark.parametrize("name", ["run.jsonl", "run.jsonl.gz", "run.jsonl.zst"])
@pytest.mark.parametrize("missing_bytes", [0, 3, 10**9], ids=["whole", "cut", "empty"])
@usual_umask()
def test_a_recording_or_an_empty_file_is_replaced_by_a_private_one(
    entries, tmp_path, name, missing_bytes
):
    write_trace(path := tmp_path / name, entries)
    assert mode_of(path) == 0o600
    os.truncate(path, max(0, path.stat().st_size - missing_bytes))
    path.chmod(0o644)
    write_trace(path, entries[:2])
    assert (list(read_trace(path)), mode_of(path)) == (entries[:2], 0o600)


@usual_umask()
def test_a_redirected_output_keeps_its_content_and_its_mode(entries, tmp_path):
    (path := tmp_path / "out").write_bytes(b"earlier\n")
    with path.open("ab") as redirected:
        write_trace(f"/dev/fd/{redirected.fileno()}", entries)
    assert path.read_bytes().startswith(b'earlier\n{"seq": 0')
    assert mode_of(path) == 0o644
