"""An exact command is shown as a line that can be typed to submit it again."""

import contextlib
import random

import pytest

from paxos_engine.roles.history.store_commands import pack, read_command
from paxos_engine.roles.values import Batch, Command
from paxos_engine.trace.value_text import as_typed, words
from paxos_engine.typed_text import parse_typed, typed_line
from paxos_tui.text import visible
from tests.roles.any_text import any_text

QUOTES = [("", ""), '""', "''", "``", "\u201c\u201d", "\u2018\u2019", "\u201e\u201c"]
SHAPES = [("set", 2), ("get", 1), ("del", 1), ("del", 2), ("incr", 1), ("cas", 3), ("keys", 2)]


@pytest.mark.parametrize(
    "line",
    [
        "del lock ann",
        'del lock "#1"',
        'set "my key" ""',
        'get "my key"',
        'cas "my key" (none) "a b"',
        "set n (none)",
        """set 'say "hi"' 1""",
        """incr `it's "x"`""",
    ],
)
def test_a_line_reads_as_it_was_typed(line):
    stored = parse_typed(line)
    assert stored != line
    assert typed_line(stored) == line


@pytest.mark.parametrize(
    "value",
    [
        "del a b",
        'set  a "b"',
        "hello (1)",
        'del: "a" "b" (9,9)',
        pack("get:", ["a"]),  # `get a` is another command, with another result
        pack("cas:", ["a", None, "b"]),
        pack("del:", ["a", "(none)"]),
        pack("keys:", ["a b", ""]),
        b'del: "a" "b" (1,1)',
    ],
)
def test_what_no_other_line_gives_stays_as_it_is_stored(value):
    assert as_typed(value) == value


@pytest.mark.parametrize("seed", range(3))
def test_every_exact_command_that_was_typed_is_shown_as_a_line_that_gives_it_again(seed):
    rng = random.Random(seed)
    exact = set()
    for _ in range(2_000):
        verb, count = rng.choice(SHAPES)
        tokens = [any_text(rng).join(rng.choice(QUOTES)) for _ in range(count)]
        with contextlib.suppress(ValueError):
            value = parse_typed(" ".join([verb, *tokens]))
            if value.startswith(f"{verb}:"):
                exact.add(value)
    assert len(exact) > 300
    for value in exact:
        assert typed_line(value) != value
        assert parse_typed(typed_line(value)) == value


@pytest.mark.parametrize("seed", range(3))
def test_no_exact_command_of_a_program_is_shown_as_another_command(seed):
    rng = random.Random(seed)
    for _ in range(1_000):
        verb, count = rng.choice(SHAPES)
        value = pack(f"{verb}:", [rng.choice([any_text(rng), "a", None]) for _ in range(count)])
        if (line := typed_line(value)) != value:
            assert read_command(value) is not None
            assert parse_typed(line) == value


def test_a_large_batch_is_parsed_only_as_far_as_a_line_can_show_it():
    batch = Batch(tuple(Command("C1", n, pack("del:", [str(n), "b"])) for n in range(1_000)))
    typed_line.cache_clear()
    shown = as_typed(batch)
    assert len(shown.commands) == 1_000
    assert visible(words(shown)).startswith("1000: del 0 b, del 1 b, ")
    assert "del:" not in visible(words(shown))
    assert typed_line.cache_info().misses < 50
