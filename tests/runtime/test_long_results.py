"""A result that fits no datagram is an error which says that the command has taken effect."""

import json
import pickle
import random

import pytest

from paxos_engine import ClusterConfig, OutcomeUnknown, Reply, ResultTooLong, connect
from paxos_engine.roles.history.log import MAX_RESULT_BYTES, clipped
from paxos_engine.runtime.long_results import whole_or_error
from tests.distributed.commands import run
from tests.distributed.harness import LocalCluster
from tests.runtime.driving import WAIT_TIMEOUT, new_cluster


def outcome_of(result):
    return whole_or_error(Reply("C1", 1, 2, clipped(result)))


@pytest.mark.parametrize("letters", ["x", "é", "€", "🙂", "file\udcff"])
@pytest.mark.parametrize("shift", range(4))
def test_a_result_that_was_cut_is_an_error(letters, shift):
    assert isinstance(outcome_of("x" * shift + letters * (MAX_RESULT_BYTES + 1)), ResultTooLong)


@pytest.mark.parametrize("size", [13, 1000, MAX_RESULT_BYTES])
@pytest.mark.parametrize("end", ["x", "... (clipped)"])
def test_a_result_that_fits_is_whole(size, end):
    result = end.rjust(size)
    assert outcome_of(result).result == result


class Binary:
    """Returns as many random bytes as the command says, as text with lone surrogates."""

    def apply(self, value):
        return random.Random(value).randbytes(int(value)).decode(errors="surrogateescape")

    def snapshot(self):
        return b""

    def restore(self, snapshot):
        pass


def test_binary_data_that_was_cut_is_an_error():
    with new_cluster(ClusterConfig(machine=Binary)) as cluster:
        for size in map(str, range(50_000, 50_020)):
            error = cluster.submit(size).exception()
            assert isinstance(error, ResultTooLong)
            assert Binary().apply(size).startswith(error.reply.result.removesuffix("... (clipped)"))
        assert cluster.violation is None


@pytest.mark.parametrize("letters", ["é", "🙂", "a\udcff", "\ud83d"])
@pytest.mark.parametrize("shift", range(4))
def test_other_results_are_cut_as_stored_hashes_have_them(letters, shift):
    result = "x" * shift + letters * MAX_RESULT_BYTES
    start = result.encode(errors="surrogatepass")[:59_984].decode(errors="ignore")
    assert clipped(result) == start + "... (clipped)"


def check_long_result(client):
    client.submit("set k " + "a" * 40_000).result(WAIT_TIMEOUT)
    command = f"cas k {'b' * 40_000} c"  # its error quotes both
    told = []
    client.submit_then(command, told.append)
    error = client.submit(command).exception(WAIT_TIMEOUT)
    assert type(error) is type(told[0]) is ResultTooLong
    assert not isinstance(error, OutcomeUnknown)
    assert f"has taken effect in #{error.reply.instance}" in str(error)
    assert pickle.loads(pickle.dumps(error)).reply == error.reply


def test_a_cluster_raises_the_error():
    with new_cluster() as cluster:
        check_long_result(cluster)


@pytest.mark.slow
@pytest.mark.real_time
def test_a_connection_raises_the_error(tmp_path):
    with (
        LocalCluster(tmp_path / "c", leaders=1, acceptors=1, clients=1, on_thread=True),
        connect(tmp_path / "c", WAIT_TIMEOUT) as connection,
    ):
        check_long_result(connection)


@pytest.mark.slow
@pytest.mark.real_time
def test_submit_fails_and_says_that_the_command_has_taken_effect(tmp_path):
    nodes = {"leaders": 1, "acceptors": 1, "clients": 1}
    with LocalCluster(tmp_path / "c", machine=f"{__name__}:Binary", **nodes):
        result = run("submit", tmp_path / "c", "70000", "--json")
    assert (result.exit_code, json.loads(result.stdout)["outcome"]) == (4, "too long")
    assert "has taken effect" in result.stderr
