"""Themes are data, checked before they are used."""

from pathlib import Path

import pytest

from paxos_tui.console.themes import DEFAULT_VARIABLES, ThemeError, load_shipped, load_theme

GOOD = 'name = "mine"\ndark = true\n[colors]\nprimary = "#112233"\n'


def test_four_themes_ship_and_each_sets_every_colour() -> None:
    themes = load_shipped()
    names = [theme.name for theme in themes]
    assert names == ["paxos-contrast", "paxos-dark", "paxos-light", "paxos-safe"]
    for theme in themes:
        assert set(theme.variables) == set(DEFAULT_VARIABLES)
    assert [theme.name for theme in themes if not theme.dark] == ["paxos-light"]


def test_a_theme_of_ones_own_needs_only_a_name_and_one_colour(tmp_path: Path) -> None:
    path = tmp_path / "mine.toml"
    path.write_text(GOOD)
    theme = load_theme(path)
    assert (theme.name, theme.primary) == ("mine", "#112233")


@pytest.mark.parametrize(
    ("text", "words"),
    [
        ("name = ", ":1: not valid TOML"),
        (f"name = {'9' * 5000}", "more than 200 characters"),
        (f"name = {'[' * 5000}", "more than 16 deep"),
        ('dark = true\n[colors]\nprimary = "#112233"', "name: give"),
        (GOOD.replace("true", '"yes"'), "dark: write true or false"),
        (GOOD.replace("#112233", "greenish"), "colors.primary: 'greenish' is not a colour"),
        (GOOD + 'mood = "#112233"', "colors.mood: unknown"),
        (GOOD + "[variables]\nstate-chosen = 7", "variables.state-chosen: write a colour"),
        (GOOD + '[variables]\nstate-foo = "#112233"', "variables.state-foo: unknown"),
        ('shape = "round"\n' + GOOD, "unknown key 'shape'"),
        ('name = "mine"', "colors.primary is missing"),
    ],
)
def test_what_is_wrong_with_a_theme_is_one_line_that_names_file_and_key(
    tmp_path: Path, text: str, words: str
) -> None:
    path = tmp_path / "mine.toml"
    path.write_text(text)
    with pytest.raises(ThemeError) as caught:
        load_theme(path)
    message = str(caught.value)
    assert words in message
    assert "mine.toml" in message
    assert "\n" not in message


def test_a_theme_file_that_cannot_be_read_is_one_line(tmp_path: Path) -> None:
    with pytest.raises(ThemeError, match="cannot be read"):
        load_theme(tmp_path / "none.toml")


def test_a_theme_may_begin_with_a_byte_order_mark(tmp_path: Path) -> None:
    path = tmp_path / "mine.toml"
    path.write_text('name = "mine"\n[colors]\nprimary = "#5fafff"\n', encoding="utf-8-sig")
    assert load_theme(path).name == "mine"


def test_a_theme_that_is_not_utf_8_is_one_line(tmp_path: Path) -> None:
    path = tmp_path / "mine.toml"
    path.write_bytes('name = "Grün"'.encode("latin-1"))
    with pytest.raises(ThemeError, match="is not UTF-8 at byte 11"):
        load_theme(path)


@pytest.mark.parametrize(
    "text",
    [GOOD.replace("true", "false"), GOOD.replace("dark = true", "") + 'background = "white"'],
)
def test_a_light_theme_gets_colours_for_a_light_background(tmp_path: Path, text: str) -> None:
    path = tmp_path / "mine.toml"
    path.write_text(text + '\n[variables]\ndim = "#333333"')
    (light,) = [theme for theme in load_shipped() if not theme.dark]
    theme = load_theme(path)
    assert not theme.dark
    assert theme.variables == light.variables | {"dim": "#333333"}
