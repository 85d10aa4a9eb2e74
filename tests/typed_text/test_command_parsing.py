"""Typed text becomes the command that was meant, or is refused with the reason."""

import random

import pytest

from paxos_engine.roles.history.machine import KeyValueStore
from paxos_engine.roles.history.store_commands import is_store_command, read_command
from paxos_engine.typed_text import misreading, parse_typed, parse_value, parse_words
from tests.roles.any_text import any_text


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
        ("cas k 'a b' c", "OLD cannot contain spaces"),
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


def test_words_from_a_shell_are_kept_exactly() -> None:
    rng = random.Random(1)
    for _ in range(2_000):
        verb, count = rng.choice([("SET", 2), ("get", 1), ("del", 1), ("incr", 1), ("cas", 3)])
        words = [any_text(rng) for _ in range(count)]
        if verb == "cas" and words[2] == "(none)":
            with pytest.raises(ValueError, match="write del KEY OLD"):
                parse_words([verb, *words])
            continue
        read, *arguments = read_command(parse_words([verb, *words]))
        if verb == "cas" and words[1] == "(none)":
            words[1] = None
        assert (read.removesuffix(":"), arguments) == (verb.lower(), words)


@pytest.mark.parametrize(
    ("line", "is_open"),
    [
        ('set k "cd work', True),
        ("SET 'k' \u201ca", True),
        ('set k "', True),
        ("set k 'tis", True),
        ('set k "a # b', True),
        ('set k "echo \\"hi\\"', True),
        ('set k "C:\\dir\\"', False),
        ('set k """first line', True),
        ("set k ```sh", True),
        ('set k """one line"""', False),
        ('set k "a" or b', False),
        ('set k 5" wide', False),
        ('say "hello', False),
    ],
)
def test_an_open_quote_before_the_content_is_refused(line: str, is_open: bool) -> None:
    for parse in (parse_typed, lambda text: parse_words([text])):
        try:
            parse(line)
        except ValueError as error:
            reason = str(error)
        else:
            reason = ""
        assert ("the quote before CONTENT is not closed" in reason) is is_open


@pytest.mark.parametrize("content", ['"hello world', "'tis", "\u201ca"])
def test_an_open_quote_is_kept_in_outer_quotes_separate_words_and_scenarios(content: str) -> None:
    value = f"set k {content}"
    assert parse_typed(f"set k `{content}`") == value
    assert parse_words(["set", "k", content]) == value
    assert parse_words(["set", "k", *content.split()]) == value
    assert parse_value(value) == value


def test_a_plain_set_is_refused_if_and_only_if_get_would_not_return_its_content() -> None:
    rng = random.Random(1)
    for content in filter(None, (any_text(rng) for _ in range(2_000))):
        store = KeyValueStore()
        store.apply(f"set k {content}")
        is_kept = store.apply("get k").result == content != "(none)"
        assert bool(misreading(f"set k {content}")) is not is_kept, content


@pytest.mark.parametrize(
    ("words", "value"),
    [
        (["set k", "a  b"], "set k a  b"),
        (["set", "k", "a b", "c"], "set k a b c"),
        (["set k", "a b", "c"], "set k a b c"),
        (["set", "k", '"a b"'], 'set k "a b"'),
        (["get", "k\r"], 'get: "k\r" (2)'),
        (["Set 'k' a", "b\n"], "set k a b\n"),
        (["set k '(none)'"], 'set: "k" "(none)" (1,6)'),
        (["cas k (none) v"], 'cas: "k" (none) "v" (1,-,1)'),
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
