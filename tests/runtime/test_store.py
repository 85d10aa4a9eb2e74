"""`Store` keeps any text, and `submit` says "ok" only for what the store has done."""

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest

from paxos_engine import Cluster, ClusterConfig, NotSent, OutcomeUnknown, Store
from paxos_engine.roles.history.machine import KeyValueStore
from tests.runtime.driving import WAIT_TIMEOUT, new_cluster


class Echo(KeyValueStore):
    """Answers with the value that it got."""

    def apply(self, value):
        return repr(value)


@pytest.fixture
def cluster() -> Iterator[Cluster]:
    with new_cluster(ClusterConfig(leaders=1, acceptors=1)) as cluster:
        yield cluster


def history(cluster: Cluster) -> list[object]:
    return [value for _, value in cluster.history("L1") if value != "open session"]


def test_writes_are_plain_where_that_is_exact_and_share_their_keys(cluster: Cluster) -> None:
    store = Store(cluster)
    assert store.set("x", "1") is None
    assert store.incr("x") == 2
    assert store.cas("x", "2", "3") is True
    assert store.delete("x") is True
    store.set("x", "two  words\n")
    assert history(cluster) == ["set x 1", "incr x", "cas x 2 3", "del x", "set x two  words\n"]
    store.set("x", " indented")
    assert cluster.submit("get x").result().result == " indented"


def test_the_text_none_is_no_missing_key(cluster: Cluster) -> None:
    store = Store(cluster)
    assert (store.get("k"), store.cas("k", "(none)", "a")) == (None, False)
    assert store.cas("k", None, "(none)")
    assert (store.get("k"), store.cas("k", None, "a")) == ("(none)", False)
    assert store.cas("k", "(none)", "a")


def test_the_longest_texts_come_back_whole(cluster: Cluster) -> None:
    store = Store(cluster)
    for value in ('"' * 59_994, "\0" * 59_899, "\n" * 59_899, "x" * 59_981 + "... (clipped)"):
        store.set("k", value)
        assert store.get("k") == value
        assert (store.cas("k", "a", "b"), store.cas("k", None, "b")) == (False, False)
    store.set("\n" * 59_900, "")
    assert store.keys() == ["\n" * 59_900, "k"]


def test_59_900_bytes_fit_the_call_with_the_longest_form(cluster: Cluster) -> None:
    assert Store(cluster).cas(" " * 19_900, "é" * 10_000, "\n" * 20_000) is False


def test_a_key_that_fits_no_page_is_not_left_out_in_silence(cluster: Cluster) -> None:
    cluster.submit(f"set {'k' * 59_994} v").result()
    with pytest.raises(ValueError, match="too long to be listed"):
        Store(cluster).keys()
    assert Store(cluster).keys("other") == []


@pytest.mark.parametrize(
    ("call", "arguments", "error"),
    [
        ("set", ("k", 1), TypeError),
        ("set", ("k", None), TypeError),
        ("get", (b"k",), TypeError),
        ("delete", (None,), TypeError),
        ("incr", (1,), TypeError),
        ("cas", ("k", 0, "1"), TypeError),
        ("cas", ("k", "0", None), TypeError),
        ("keys", (None,), TypeError),
        ("watch", (b"k",), TypeError),
        ("set", ("k", "é" * 30_000), ValueError),
        ("set", ("k" * 59_901, "v"), ValueError),
    ],
)
def test_what_cannot_be_stored_is_not_sent(cluster: Cluster, call, arguments, error) -> None:
    with pytest.raises(error):
        getattr(Store(cluster), call)(*arguments)
    assert not cluster.unanswered
    assert not history(cluster)


def test_mistaken_arguments_of_the_constructor_are_refused(cluster: Cluster) -> None:
    with pytest.raises(TypeError, match="a Cluster or a Connection"):
        Store("demo")
    for timeout in (0, None, "5"):
        with pytest.raises(ValueError, match="give a positive number of seconds"):
            Store(cluster, timeout)


def test_a_call_without_an_answer_says_that_its_outcome_is_unknown(cluster: Cluster) -> None:
    cluster.fail("A1")
    with pytest.raises(OutcomeUnknown, match="within 2 s, and the command may still") as caught:
        Store(cluster, timeout=2).set("k", "v")
    assert isinstance(caught.value, TimeoutError)
    assert not isinstance(caught.value, NotSent)


def test_a_call_that_times_out_in_the_queue_is_not_sent(cluster: Cluster, monkeypatch) -> None:
    store = Store(cluster, timeout=2)
    submissions = cluster._parts.submissions
    with monkeypatch.context() as patch:
        patch.setattr(submissions, "_wake", lambda: None)  # as while commands are held back
        with pytest.raises(NotSent, match="within 2 s, and the command was not sent") as caught:
            store.incr("n")
    assert isinstance(caught.value, TimeoutError)
    submissions._wake()
    assert store.incr("n") == 1


@pytest.mark.real_time
def test_threads_share_a_store(cluster: Cluster) -> None:
    store = Store(cluster, WAIT_TIMEOUT)
    with ThreadPoolExecutor(4) as pool:
        assert sorted(pool.map(store.incr, ["a b"] * 40)) == list(range(1, 41))


@pytest.mark.parametrize(
    "value",
    [
        "SET a 1",
        " Get a",
        "\ufeffset a 1",
        "set a  1",
        "set a \n",
        "set a (none)",
        "cas a 1 (none) ",
    ],
)
def test_submit_refuses_what_the_store_would_misread(cluster: Cluster, value: str) -> None:
    with pytest.raises(ValueError, match="Store"):
        cluster.submit(value)
    with pytest.raises(ValueError, match="Store"):
        cluster.submit_then(value, print)
    assert not cluster.unanswered


@pytest.mark.parametrize(
    "value", ["delete k", b"set k 2", "", "settle k 2", "keys", 'set: "k" "2"']
)
def test_a_value_that_is_only_ordered_says_so(cluster: Cluster, value: str | bytes) -> None:
    assert cluster.submit("set k 1").result().result == "ok"
    told = []
    cluster.submit_then(value, told.append)
    reply = cluster.submit(value).result()
    assert (told[0].result, reply.result) == ("ordered", "ordered")
    assert (reply.instance, value) in cluster.history("L1")
    assert Store(cluster).get("k") == "1"
    assert KeyValueStore().apply(value).result == "ok"  # which stored state hashes include


def test_a_value_that_is_only_ordered_can_be_cancelled_and_can_fail() -> None:
    cluster = new_cluster(ClusterConfig(leaders=1, acceptors=1))
    assert cluster.submit("cancelled").cancel()
    with cluster:
        cluster.submit("x").result()
        assert history(cluster) == ["x"]
    told = []
    cluster.submit_then("late", told.append)
    assert isinstance(told[0], OutcomeUnknown)
    assert isinstance(cluster.submit("late").exception(), OutcomeUnknown)


def test_another_machine_gets_every_value_and_no_store() -> None:
    with new_cluster(ClusterConfig(leaders=1, acceptors=1, machine=Echo)) as cluster:
        for value in ("SET a 1", "set a  1", "set a (none)", "x", b"x"):
            assert cluster.submit(value).result().result == repr(value)
        with pytest.raises(ValueError, match="another state machine"):
            Store(cluster)
