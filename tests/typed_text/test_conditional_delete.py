"""`del KEY OLD` is stored only in the exact form, so that no stored command changes."""

import pytest

from paxos_engine import Change, ClusterConfig, Lab, Store
from paxos_engine.lab.moves import submit_move
from paxos_engine.roles.history.machine import KeyValueStore
from paxos_engine.scenarios import perform, read_scenario
from paxos_engine.simulation.swarm import generate_plan
from paxos_engine.typed_text import parse_typed, parse_value, parse_words
from tests.runtime.driving import new_cluster

DELETE = 'del: "k" "v" (1,1)'


@pytest.mark.parametrize(
    ("items", "result", "after"),
    [
        ({"k": "v"}, "ok", {}),
        ({"k": "w"}, "error: k is w, not v", {"k": "w"}),
        ({}, "error: k is (none), not v", {}),
    ],
)
def test_it_deletes_only_what_it_expects_and_otherwise_answers_like_cas(items, result, after):
    store = KeyValueStore()
    store.items = dict(items)
    assert (store.apply(DELETE).result, store.items) == (result, after)
    store.items = dict(items)
    assert store.apply("cas k v x").result == result


@pytest.mark.parametrize(
    ("line", "value"),
    [
        ("del k v", DELETE),
        ("DEL  'k' \"v\" ", DELETE),
        ('del "my key" ""', 'del: "my key" "" (6,0)'),
        ("del k '#fff'", 'del: "k" "#fff" (1,4)'),
        ("del k", "del k"),
    ],
)
def test_a_typed_line_gets_the_exact_form(line, value):
    assert parse_typed(line) == parse_words([line]) == value


@pytest.mark.parametrize("words", [["del", "k", "v"], ["del k", "v"]])
def test_words_of_a_shell_get_the_exact_form(words):
    assert parse_words(words) == DELETE


@pytest.mark.parametrize(
    ("words", "reason"),
    [
        (["del k (none)"], "OLD cannot be"),
        (["del", "k", "(none)"], "OLD cannot be"),
        (["del k # gone"], "starts no comment"),
        (["del k #gone"], "starts no comment"),
        (["del k 'v"], "quote before OLD is not closed"),
        (["del a b c"], r"too many words: write del KEY \[OLD]"),
        (["del", "a", "b", "c"], r"too many words: write del KEY \[OLD]"),
        (["del"], "KEY is missing"),
    ],
)
def test_a_doubtful_line_is_refused(words, reason):
    with pytest.raises(ValueError, match=reason):
        parse_words(words)


def test_the_plain_form_is_refused_as_before():
    store = KeyValueStore()
    store.apply("set k v")
    assert (store.apply("del k v").result, store.items) == ("error: write del KEY", {"k": "v"})
    with pytest.raises(ValueError, match=r"too many words: write del KEY$"):
        parse_value("del k v")


def test_store_deletes_once_and_a_watch_sees_only_that():
    with new_cluster(ClusterConfig(leaders=1, acceptors=1)) as cluster:
        store = Store(cluster)
        store.set("k", "(none)")
        watch = store.watch()
        olds = [None, "other", "(none)", "(none)", None]
        assert [store.delete("k", old) for old in olds] == [False, False, True, False, False]
        with pytest.raises(TypeError, match="must be text"):
            store.delete("k", 1)
    (change,) = watch
    assert change == Change("k", "(none)", None, change.instance)


def test_a_saved_branch_keeps_the_exact_form(tmp_path):
    lab = Lab()
    for line in ("set k v", "del k v"):
        lab.do(submit_move(parse_typed(line), "L2"))
        lab.do("run-on")
    lab.save(tmp_path / "branch.toml")
    performance = perform(read_scenario(tmp_path / "branch.toml"))
    assert performance.good
    changes = [getattr(entry.event, "changed", ()) for entry in performance.entries]
    assert (("k", None),) in changes


def test_the_simulator_plans_both_kinds_of_delete():
    values = [command.value for seed in range(40) for command in generate_plan(seed).asks]
    assert {"del a", "del b"} <= set(values)
    assert any(value.startswith('del: "a" "') for value in values)
