"""The exact form holds any text, leaves other values alone, and lists the keys in pages."""

import random

import pytest

from paxos_engine.roles.assembly.clone import clone
from paxos_engine.roles.history import key_pages
from paxos_engine.roles.history.key_pages import MAX_UNREAD_CHANGES, KeyIndex, list_keys
from paxos_engine.roles.history.log import clipped
from paxos_engine.roles.history.machine import OK, KeyValueStore
from paxos_engine.roles.history.store_commands import (
    is_refusal,
    is_store_command,
    pack,
    unpack,
    write_command,
)
from tests.roles.any_text import any_text


def keys_of(store: KeyValueStore, prefix: str = "") -> list[str]:
    return list_keys(prefix, lambda command: clipped(store.apply(command).result))


def test_stored_exact_commands_keep_their_results() -> None:
    store = KeyValueStore()
    for command, result in [
        ('set: "my key" " "a"\n" (6,5)', "ok"),
        ('get: "my key" (6)', '" "a"\n"'),
        ('get: "" (0)', "(none)"),
        ('cas: "" (none) "(none)" (0,-,6)', "ok"),
        ('cas: "" (none) "b" (0,-,1)', "error:  is the text (none), not (none)"),
        ('incr: "é" (1)', "1"),
        ('keys: "" "m" (0,1)', 'keys: "my key" "é" (6,1)'),
        ('del: "é" (1)', "ok"),
        ('del: "é" (1)', "(none)"),
    ]:
        assert is_store_command(command)
        assert store.apply(command).result == result


@pytest.mark.parametrize(
    "value",
    [
        '["set", "a", "1"]',
        'set: "a" "1"',
        'set: "a" "1" (1,2)',
        'set: "a" "1" (1,01)',
        'set: "a" "1" (1,1) ',
        ' set: "a" "1" (1,1)',
        'set: "a" (1)',
        'set: "a" (none) (1,-)',
        'put: "a" "1" (1,1)',
        "keys",
        "keys a",
        "",
    ],
)
def test_a_value_that_only_resembles_the_exact_form_changes_nothing(value: str) -> None:
    assert KeyValueStore().apply(value) == OK
    assert not is_store_command(value)


def test_packed_texts_come_back_and_no_other_value_gives_them() -> None:
    rng = random.Random(1)
    for _ in range(3_000):
        texts = [rng.choice([None, any_text(rng), any_text(rng)]) for _ in range(rng.randrange(4))]
        packed = pack("cas:", texts)
        assert unpack(packed) == ["cas:", *texts]
        at = rng.randrange(len(packed))
        damaged = packed[:at] + any_text(rng) + packed[at + rng.randrange(2) :]
        assert damaged == packed or unpack(damaged) != ["cas:", *texts]
        KeyValueStore().apply(damaged)


def test_pages_list_the_keys_while_they_change(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(key_pages, "MAX_KEY_BYTES", 40)
    rng = random.Random(1)
    store = KeyValueStore()
    earlier = store.snapshot()
    for step in range(600):
        verb, *arguments = rng.choice([("set", "v"), ("del",), ("incr",), ("cas", None, "v")])
        store.apply(write_command(verb, [any_text(rng), *arguments]))
        if step == 100:
            earlier = store.snapshot()
            clone(store).apply("set only-in-the-copy 1")
        elif step == 400:
            store.restore(earlier)
        prefix = any_text(rng)[:1]
        assert keys_of(store, prefix) == sorted(k for k in store.items if k.startswith(prefix))


@pytest.mark.parametrize("letter", ["k", "\n", "\U0001f600"])
def test_no_page_is_cut(letter: str) -> None:
    store = KeyValueStore()
    longest = letter * (key_pages.MAX_KEY_BYTES // len(letter.encode()))
    store.items = dict.fromkeys([longest, *(f"{letter}{n}" for n in range(15_000))], "")
    assert keys_of(store) == sorted(store.items)


def test_keys_are_sorted_once_until_many_have_changed(monkeypatch: pytest.MonkeyPatch) -> None:
    made = []
    monkeypatch.setattr(
        "paxos_engine.roles.history.machine.KeyIndex", lambda keys: made.append(1) or KeyIndex(keys)
    )
    store = KeyValueStore()
    for count, sorts in ((20_000, 1), (MAX_UNREAD_CHANGES, 1), (MAX_UNREAD_CHANGES + 1, 2)):
        for number in range(count):
            store.apply(f"set {count}/{number} v")
        assert keys_of(store) == sorted(store.items)
        assert len(made) == sorts


@pytest.mark.parametrize(
    ("command", "is_refused"),
    [
        ("get k", False),
        (" get k", False),
        (pack("get:", ["k"]), False),
        (pack("keys:", ["", ""]), False),
        ("del absent", False),
        ("error", False),
        ("get k k", True),
        ("incr k", True),
        (pack("cas:", ["k", None, "1"]), True),
    ],
)
def test_a_refusal_is_told_from_a_content_with_the_same_words(command, is_refused) -> None:
    store = KeyValueStore()
    store.apply("set k error: write get KEY")
    store.apply("set error: 1")
    assert is_refusal(command, store.apply(command).result) is is_refused
