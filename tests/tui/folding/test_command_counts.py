"""A fold counts each typed command once, where it was first sent, and quotes the oldest."""

from itertools import pairwise

import pytest

from paxos_engine import Entry
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Request, Requests
from paxos_engine.roles.values import Command
from paxos_tui.folding.fold import Contents
from paxos_tui.folding.notable_commands import LOAD_PREFIX
from paxos_tui.folding.thinning import thin
from paxos_tui.picture.incident_lines import command_phrases
from tests.trace.gap_events import HEADER
from tests.tui.folding.runs import indexed


def run_of(datagrams):
    """Return the `RunOutline` of requests: words with a letter for each command, or 1 for load."""
    events = []
    commands = {}
    for number, letters in enumerate(datagrams.split()):
        for letter in letters:
            if letter not in commands:
                value = letter if letter.isalpha() else f"{LOAD_PREFIX}{letter}"
                commands[letter] = Command("C1", len(commands) + 1, value)
                events.append(ev.Submitted("C1", len(commands), commands[letter]))
        sent = tuple(commands[letter] for letter in letters)
        body = Request(*sent) if len(sent) == 1 else Requests(sent)
        events.append(ev.Sent(f"C1.{number}", "L1", body, after=0))
    entries = [Entry(seq, seq / 2, "C1", event) for seq, event in enumerate([HEADER, *events])]
    return indexed(entries).cursor.index.outline


def told(outline):
    """Return the quote and the count of a fold around each row of requests."""
    starts = [*outline.command_positions, len(outline.lines)]
    folds = (outline.contents(range(start, stop)) for start, stop in pairwise(starts))
    return [(fold.command, fold.command_count) for fold in folds]


NONE = ("", 0)


@pytest.mark.parametrize(
    ("datagrams", "expected"),
    [
        pytest.param("abc", [("a", 3)], id="a paste"),
        pytest.param("1ab", [("a", 2)], id="beside a load"),
        pytest.param("a ab", [("a", 1), ("b", 1)], id="a first request beside a retry"),
        pytest.param("ab ab abc", [("a", 2), NONE, ("c", 1)], id="a first request after retries"),
        pytest.param("ab ab c abc", [("a", 2), NONE, ("c", 1), NONE], id="a later retry"),
        pytest.param("ab ab c abcd", [("a", 2), NONE, ("c", 1), ("d", 1)], id="both"),
        pytest.param("ab ab abc c abc", [("a", 2), NONE, ("c", 1), NONE], id="a retry alone"),
    ],
)
def test_a_command_counts_in_the_row_of_its_first_request(datagrams, expected):
    assert told(run_of(datagrams).whole()) == expected


def test_a_fold_of_several_rows_quotes_the_oldest_command():
    outline = run_of("ab c ab abc").whole()
    second_row = outline.command_positions[1]
    assert outline.contents(range(len(outline.lines))) == Contents(3, "a")
    assert outline.contents(range(second_row, len(outline.lines))) == Contents(1, "c")


def test_the_past_counts_no_command_that_was_typed_later():
    run = run_of("ab ab abc")
    retries = run.whole().lines[-2].row
    assert told(run.until(retries.seq)) == [("a", 2), NONE]


def test_a_count_says_if_it_lacks_commands_that_were_folded_for_good():
    outline = thin(thin(run_of("a b c d e f g h").whole(), 4), 4)
    count = len(outline.lines)
    partial = command_phrases(outline.contents(range(count)))
    assert partial == ("contains 'f' and 2+ more", "contains 3+ commands")
    exact = command_phrases(outline.contents(range(1, count)))
    assert exact == ("contains 'f' and 2 more", "contains 3 commands")
    only_one_known = command_phrases(outline.contents(range(2)))
    assert only_one_known == ("contains 'f' and more", "contains 1+ commands")
