"""The store's results must follow from some initial contents, in the order of the log."""

import random
import re

import pytest

from paxos_engine import ClusterConfig, check_linearizable, read_trace
from paxos_engine.checks.linearizability import MAX_STEPS, ClientHistory
from paxos_engine.checks.linearization_search import NotDecided
from paxos_engine.checks.offline import judge_trace
from paxos_engine.roles.events import Applied, Entry, Restarted
from paxos_engine.roles.history.log import clipped
from paxos_engine.roles.history.machine import USAGE, KeyValueStore
from paxos_engine.roles.history.store_commands import pack
from tests.checks.histories import cmd
from tests.runtime.driving import new_cluster

PAGE = pack("keys:", ["", ""])


def applied(first, *rows):
    """Return the events of commands and their results, from the instance `first` on."""
    return [
        Applied(instance, cmd(command, instance), result, "state")
        for instance, (command, result) in enumerate(rows, first)
    ]


def check(events, *, has_own_machine=False):
    history = ClientHistory()
    history.has_own_machine = has_own_machine
    for seq, event in enumerate(events):
        history.observe(Entry(seq, 0.0, "L1", event))
    history.check_log_order(MAX_STEPS)


@pytest.mark.parametrize("first", [1, 50], ids=["from the start", "attached later"])
@pytest.mark.parametrize(
    "rows",
    [
        [("set x old", "ok"), ("set x new", "ok"), ("get x", "old")],
        [("get y", "filled"), ("set x new", "ok"), ("get x", "old")],
        [("get x", "old"), ("del x", "ok"), ("get x", "old")],
        [("incr x", "8"), ("get x", "7")],
        [("cas x old new", "ok"), ("cas x old other", "ok")],
        [("get x", "old"), ("get x", "new")],
        [("get x", "new"), ("cas x old new", "ok")],
        [(pack("set:", ["x", ""]), "ok"), (pack("get:", ["x"]), "(none)")],
        [("set x new", "ok"), (PAGE, pack("keys:", []))],
    ],
)
def test_a_result_that_no_initial_contents_explain_is_named(rows, first):
    check(applied(first, *rows[:-1]))
    with pytest.raises(NotDecided, match=f"for 'x' of C1#{first + len(rows) - 1} "):
        check(applied(first, *rows))


def test_a_gap_in_the_log_may_hide_a_write():
    write = applied(1, ("set x old", "ok"))
    read = applied(3, ("get x", "new"))
    check(write + read)
    check([*write, Restarted(None, 0, 2, 0), *read])


@pytest.mark.parametrize("has_own_machine", [True, None])
def test_another_machine_may_answer_as_it_likes(has_own_machine):
    check(applied(1, ("set x new", "ok"), ("get x", "old")), has_own_machine=has_own_machine)


def test_a_filled_store_explains_all_its_results():
    texts = ["1", "2", "a", "a b", "", "error", "(none)", "a, not 1", "9" * 18]
    for seed in range(1_500):
        rng = random.Random(seed)
        store = KeyValueStore()
        store.items = {key: rng.choice(texts) for key in "xy" if rng.random() < 0.8}
        rows = []
        for _ in range(6):
            verb = rng.choice(list(USAGE))
            words = [rng.choice("xy"), *rng.choices(texts, k=USAGE[verb].count(" ") - 1)]
            forms = [" ".join([verb, *words]), pack(f"{verb}:", words), PAGE]
            (command,) = rng.choices(forms, [3, 3, 1])
            rows.append((command, clipped(store.apply(command).result)))
        check(applied(1, *rows))


def recorded_reads(path, machine=KeyValueStore):
    """Record a read that overlaps a write, as skewed clocks show one that follows it."""
    with new_cluster(ClusterConfig(machine=machine, record=path)) as cluster:
        cluster.submit("get y").result()
        cluster.submit("set x old").result()
        cluster.submit("set x new")
        assert cluster.submit("get x").result().result == "new"
    return path


def test_check_does_not_call_a_stale_read_safe_that_all_leaders_have_applied(tmp_path):
    path = recorded_reads(tmp_path / "run.jsonl")
    assert judge_trace(path).verdict == "safe"
    path.write_text(re.sub(r'"result": ?"new"', '"result":"old"', path.read_text()))
    judgement = judge_trace(path)
    assert judgement.verdict == "not checked"
    assert "no initial contents explain the result for 'x'" in judgement.why_unchecked
    with pytest.raises(NotDecided, match="no initial contents explain the result for 'x'"):
        check_linearizable(read_trace(path))


def test_a_store_that_its_program_has_filled_stays_safe(tmp_path):
    def filled():
        store = KeyValueStore()
        store.items |= {"x": "before", "y": "before"}
        return store

    judgement = judge_trace(recorded_reads(tmp_path / "run.jsonl", filled))
    assert (judgement.verdict, judgement.header.has_own_machine) == ("safe", False)
    assert check_linearizable(read_trace(tmp_path / "run.jsonl")) is None
