"""Untrusted text is displayed faithfully and cannot control the terminal."""

import pytest
from hypothesis import example, given
from hypothesis import strategies as st
from rich.cells import cell_len

from paxos_tui.picture.parts import Part, clipped, width_of
from paxos_tui.text import MAX_VALUE_LENGTH, counted, fit, visible


@pytest.mark.parametrize(
    ("value", "shown"),
    [
        ("plain", "plain"),
        ("[red]x[/]", "[red]x[/]"),
        ("a\tb\nc", "a␉b␊c"),
        ("\x1b[31m", "␛[31m"),
        ("\x7f", "␡"),
        ("\u202eabc", "<202E>abc"),
        ("a\u200bb", "a<200B>b"),
        (b"ok", "ok"),
        (b"\xff\x00", "\\xff␀"),
        ("漢字 é ё 🥳", "漢字 é ё 🥳"),
        ("👍🏽", "👍<1F3FD>"),
        ("हिन्दी", "ह<093F>न<094D>द<0940>"),
        ("தமிழ்", "தம<0BBF>ழ<0BCD>"),
        ("বাংলা", "ব<09BE><0982>ল<09BE>"),
        ("မြန်", "မ<103C>န<103A>"),
        ("ខែ", "ខ<17C2>"),
        ("\u1112\u1161", "\u1112<1161>"),
        ("☰", "<2630>"),
        ("   ", "␣␣␣"),
        (" a b ", " a b "),
        ("", ""),
    ],
)
def test_every_character_can_be_seen_and_none_acts(value: str | bytes, shown: str) -> None:
    assert visible(value) == shown


@given(st.one_of(st.text(), st.binary()), st.integers(0, 60))
def test_what_is_shown_never_takes_more_cells_than_there_are(
    value: str | bytes, width: int
) -> None:
    assert cell_len(visible(value, width)) <= width


@given(st.text())
def test_nothing_that_controls_a_terminal_is_left(value: str) -> None:
    assert all(character.isprintable() for character in visible(value))


@given(st.text())
def test_every_character_that_is_shown_has_a_cell_of_its_own(value: str) -> None:
    assert all(cell_len(character) > 0 for character in visible(value))


def test_a_value_of_64_kib_is_clipped_and_says_so() -> None:
    shown = visible("x" * 65_536)
    assert len(shown) == MAX_VALUE_LENGTH + 1
    assert shown.endswith("…")


@given(st.lists(st.text(alphabet="ab漢字x"), max_size=4), st.integers(-2, 12))
@example([], -1)  # an empty line with a margin, in a widget without width
def test_clipped_parts_fit_any_width(texts: list[str], width: int) -> None:
    assert width_of(clipped(map(Part, texts), width)) <= max(0, width)


@given(st.text(alphabet="ab漢字x"), st.integers(0, 40))
def test_fit_gives_exactly_the_cells_asked_for(text: str, width: int) -> None:
    assert cell_len(fit(text, width)) == width


@pytest.mark.parametrize(
    ("number", "said"), [(0, "0 events"), (1, "1 event"), (2, "2 events"), (1_000, "1,000 events")]
)
def test_a_count_of_one_takes_the_singular(number: int, said: str) -> None:
    assert counted(number, "event") == said


@pytest.mark.parametrize(
    ("count", "said"),
    [(0, "0 instances agree"), (1, "1 instance agrees"), (1_410, "1,410 instances agree")],
)
def test_verbs_agree_with_the_count(count: int, said: str) -> None:
    assert counted(count, "instance", "agree") == said
