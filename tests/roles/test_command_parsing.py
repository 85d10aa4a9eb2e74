"""Typed text becomes the command that was meant, or is refused with the reason."""

from __future__ import annotations

import random
import shlex
from collections.abc import Callable
from typing import Any

import pytest

from paxos_engine.roles.clients.typed import is_store_command, parse_value, parse_words
from paxos_engine.roles.history.machine import KeyValueStore


@pytest.mark.parametrize(
    ("typed", "value"),
    [
        ("SET X One", "set X One"),
        ("  Incr\tn \r", "incr n"),
        ("set y 1 ", "set y 1"),
        ("\ufeffset\u00a0y 1\u200b ", "set y 1"),
        ("set 'k' \"two  words\"", "set k two  words"),
        ("cas \u201ck\u201d '1' \u20182\u2019", "cas k 1 2"),
        ('"GET k"', "get k"),
        ("set k '= 1; get k '", "set k = 1; get k "),
        ("set k '\"quoted\"'", 'set k "quoted"'),
        (" Hello  World ", "Hello  World"),
    ],
)
def test_case_spaces_and_quotes_are_normalised(typed: str, value: str) -> None:
    assert parse_value(typed) == value


@pytest.mark.parametrize(
    "value", ['set k {"a": 1}', 'set k "a" or "b"', "set it's 'tis", "SETTLE up", '"X"', '"']
)
def test_text_that_needs_no_normalising_is_unchanged(value: str) -> None:
    assert parse_value(value) == value


@pytest.mark.parametrize(
    ("typed", "reason"),
    [
        (" \t", "the value is empty"),
        ('set "my key" 5', "KEY cannot contain spaces"),
        ("cas k 'a b'", "OLD cannot contain spaces"),
        ('set "my key 5', "quote before KEY is not closed"),
        ('set "k"5', "a space must follow"),
        ('set k ""', "CONTENT cannot be empty"),
        ('set k " a"', "cannot begin with a space"),
        ("set x=1", "CONTENT is missing: write set KEY CONTENT"),
        ("set x = 1", "leave out the ="),
        ("set x 1; incr x", "one command at a time"),
        ("set x 1\r\n incr x", "one command at a time"),
        ("INCR n 5", "too many words: write incr KEY"),
        ("incr n # bump", "# starts no comment: write incr KEY"),
        pytest.param(f"a{' ' * 100_000}b", "60,000", id="long"),
    ],
)
def test_text_that_the_store_would_misread_is_refused(typed: str, reason: str) -> None:
    with pytest.raises(ValueError, match=reason):
        parse_value(typed)


def reading(parse: Callable[[Any], str], text: str | list[str]) -> str:
    try:
        return parse(text)
    except ValueError as error:
        return f"refused: {error}"


def test_words_from_a_shell_are_read_as_the_same_line_in_the_console() -> None:
    rng = random.Random(1)
    words = ["k", "-5", '"my key"', "'a\tb'", '""', '" a"', '"a "', '"x; get y"', "'a \"b\" c'"]
    for _ in range(1_000):
        verb, count = rng.choice([("SET", 2), ("get", 1), ("del", 1), ("incr", 1), ("cas", 3)])
        line = " ".join([verb, *rng.choices(words, k=rng.randint(0, count))])
        assert reading(parse_words, shlex.split(line)) == reading(parse_value, line), line


@pytest.mark.parametrize(
    ("words", "value"),
    [
        (["set k", "a  b"], "set k a  b"),
        (["set", "k", "a b", "c"], "set k a b c"),
        (["set k", "a b", "c"], "set k a b c"),
        (["set", "k", '"a b"'], "set k a b"),
        (["get", "k\r"], "get k"),
        (["hello", "big world"], "hello big world"),
    ],
)
def test_shell_arguments_are_joined_however_they_are_grouped(words: list[str], value: str) -> None:
    assert parse_words(words) == value


def test_the_store_understands_every_accepted_command() -> None:
    rng = random.Random(1)
    pieces = [*"   \t\"'=;k1\u201c\u201d\ufeff\x1c\ud800", "key ", "get"]
    commands = 0
    for _ in range(5_000):
        verb = rng.choice(["SET ", "get ", " Del ", "incr ", "cas a ", "'set ", ""])
        try:
            value = parse_value(verb + "".join(rng.choices(pieces, k=rng.randrange(6))))
        except ValueError:
            continue
        outcome = KeyValueStore().apply(value)
        assert not outcome.result.startswith("error: write"), value
        assert is_store_command(value) == (outcome != ("ok", ())), value
        commands += is_store_command(value)
    assert commands > 1_000


def test_the_store_drops_white_space_only_at_the_start_of_a_value() -> None:
    store = KeyValueStore()
    store.apply("set k  \t a  b ")
    assert store.apply("get k").result == "a  b "


def test_the_store_still_takes_stored_values_literally() -> None:
    store = KeyValueStore()
    for value in ("SET x 1", "set y 1 ", 'set "my key" 5'):
        store.apply(value)
    assert store.items == {"y": "1 ", '"my': 'key" 5'}
