"""Newly typed text is refused where it is ambiguous, while stored text keeps its meaning."""

import json
import random
from collections.abc import Callable, Iterator

import pytest

from paxos_engine.lab.moves import parse_line, submit_move
from paxos_engine.roles.history.machine import KeyValueStore
from paxos_engine.roles.history.store_commands import read_command
from paxos_engine.typed_text import (
    misreading,
    parse_typed,
    parse_value,
    parse_words,
    prefix_to_list,
)
from tests.roles.any_text import any_text
from tests.typed_text import released_parser

QUOTES = ['""', "''", "``", "\u201c\u201d", "\u2018\u2019", "\u201e\u201c"]


def any_lines(count: int) -> Iterator[str]:
    rng = random.Random(1)
    for _ in range(count):
        words = [rng.choice(["SET", "set", "set k", "get", " Del", "incr", "cas k", "put", ""])]
        for _ in range(rng.randrange(4)):
            word = rng.choice(["a", any_text(rng)])
            words.append(word.join(rng.choice(QUOTES)) if rng.random() < 0.4 else word)
        line = " ".join(words)
        yield line.join(rng.choice(QUOTES)) if rng.random() < 0.1 else line


def parsed(parse: Callable[[str], str], text: str) -> str | None:
    try:
        return parse(text)
    except ValueError:
        return None


def quoted(text: str, rng: random.Random) -> str:
    """Return `text` in quotes of a kind that it does not contain."""
    return text.join(rng.choice([pair for pair in QUOTES if not set(pair) & set(text)]))


def stored(value: str) -> dict[str, str]:
    store = KeyValueStore()
    store.apply(value)
    return store.items


@pytest.mark.parametrize(
    ("line", "reason"),
    [
        ("set port 80  # the default", "a comment would be stored too: remove it, or put"),
        ('SET c "a b"\t#note', "a comment"),
        ("set c # to do", "a comment"),
        ("set c 1 // the first", "a comment"),
        ('set "a b" 1 # one', "a comment"),
        ('set c {"a": "#1"} # the "first"', "a comment"),
        pytest.param(f"set c {'[' * 50_000} # deep", "a comment", id="deep"),
        (r'SET k "a \"q\" b"', "a backslash escapes no quote: leave it out, and put"),
        (r"set k 'it\'s'", "a backslash escapes no quote"),
        (r'get "a \"q\" b"', "a backslash escapes no quote: put KEY in quotes of another kind"),
        (r'set "5\" disk" 1', "a backslash escapes no quote"),
        ('set k "{"a": 1}"', "quotes cannot be nested"),
        ('set k "a ""q"" b"', "quotes cannot be nested"),
        ("set k 'it's'", "quotes cannot be nested"),
        ('cas "my lock" me (none)', "write del KEY OLD"),
    ],
)
def test_an_ambiguous_line_is_refused(line: str, reason: str) -> None:
    with pytest.raises(ValueError, match=reason):
        parse_typed(line)
    with pytest.raises(ValueError, match=reason):
        parse_words([line])


@pytest.mark.parametrize(
    "content",
    [
        r'{"a": "say \"hi\""}',
        '{"title": "see issue #12"}',
        "#fff",
        "http://a/b#c",
        '"a" or "b"',
        '"a","b"',
        "'tis Ann's",
        '5" wide',
    ],
)
def test_content_with_one_meaning_needs_no_quotes(content: str) -> None:
    assert stored(parse_typed(f"set k {content}")) == {"k": content}


@pytest.mark.parametrize(
    ("line", "value"),
    [
        ('get "my key"', 'get: "my key" (6)'),
        ('set e ""', 'set: "e" "" (1,0)'),
        ("SET k ' a'", 'set: "k" " a" (1,2)'),
        ("set k (none)", 'set: "k" "(none)" (1,6)'),
        ("cas k (none) 'a b'", 'cas: "k" (none) "a b" (1,-,3)'),
        ("cas k (none) a", "cas k (none) a"),
        ('set k "1 # meant"', "set k 1 # meant"),
        (r'set "C:\" "D:\"', "set C:\\ D:\\"),
        (" see issue #12 ", "see issue #12"),
    ],
)
def test_a_line_gets_the_exact_form_only_where_it_needs_it(line: str, value: str) -> None:
    assert parse_typed(line) == value


def test_a_comment_among_separate_words_is_refused_unless_it_was_in_quotes() -> None:
    for words in (["set", "k", "1", "#", "one"], ["set k 1 # one", "more"]):
        with pytest.raises(ValueError, match="a comment"):
            parse_words(words)
    assert parse_words(["set", "k", "1 # one", "more"]) == "set k 1 # one more"
    assert parse_words(["set k", "#"]) == "set k #"


def test_a_prefix_in_quotes_may_have_spaces() -> None:
    assert prefix_to_list(['keys "a b"']) == "a b"
    assert prefix_to_list(["keys ''"]) == ""
    with pytest.raises(ValueError, match="too many words"):
        prefix_to_list(["keys '' a"])


def test_quotes_of_another_kind_hold_any_text() -> None:
    rng = random.Random(1)
    for _ in range(3_000):
        verb, count = rng.choice([("set", 2), ("get", 1), ("del", 1), ("incr", 1), ("cas", 3)])
        texts = [any_text(rng) for _ in range(count)]
        if verb == "cas" and "(none)" in texts:
            continue
        line = " ".join([verb, *(quoted(text, rng) for text in texts)])
        read, *arguments = read_command(parse_typed(line))
        assert (read.removesuffix(":"), arguments) == (verb, texts), line


def test_a_json_object_is_stored_as_typed() -> None:
    rng = random.Random(1)
    for _ in range(2_000):
        content = json.dumps({any_text(rng): [any_text(rng), " #1"]})
        assert stored(parse_typed(f"set k {content}")) == {"k": content}


def test_a_typed_line_is_refused_or_means_what_it_did_in_2_0_0() -> None:
    compared = 0
    for line in any_lines(5_000):
        old, new = parsed(released_parser.parse_value, line), parsed(parse_typed, line)
        assert new is None or not misreading(new), line
        if old and new and not misreading(old):
            assert new == old, line
            compared += 1
    assert compared > 1_000


def test_stored_text_is_read_as_in_2_0_0() -> None:
    for line in any_lines(10_000):
        assert parsed(parse_value, line) == parsed(released_parser.parse_value, line), line


@pytest.mark.parametrize("value", ["set note see issue #12", r'set k "a \"q\" b"'])
def test_a_scenario_still_submits_what_is_refused_when_typed(value: str) -> None:
    assert parse_line(f"submit {value} at L1").value == value


def test_the_move_for_a_typed_line_submits_the_same_value_again() -> None:
    for line in any_lines(3_000):
        if "\n" not in line and (value := parsed(parse_typed, line)):
            assert parse_line(submit_move(value, "L1")).value == value, line
