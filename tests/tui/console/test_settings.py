"""The settings file: what it sets, what its mistakes cost, and how a chosen theme is kept."""

import os
import random
import re
import tomllib

import click
import pytest
from textual.widgets import Input

from paxos_tui.commands.shared.console import prepare_console
from paxos_tui.commands.shared.options import console_options
from paxos_tui.console.app import PaxosApp
from paxos_tui.console.keymap import Keymap, named_actions
from paxos_tui.console.screens.help_pages import help_pages
from paxos_tui.console.screens.main import MainScreen
from paxos_tui.console.settings import Settings, settings_path
from paxos_tui.picture.parts import ASCII, GLYPHS
from tests.layers import ROOT
from tests.tui.driving import key_event, open_trace, painted, timeline_of
from tests.tui.lab_driving import open_lab
from tests.tui.lessons import lesson

PAGE = (ROOT / "docs/reference/console.md").read_text(encoding="utf-8")
FRENCH = PAGE.split("```toml\n")[1].split("```")[0]
OWN_THEME = 'name = "mine"\n[colors]\nprimary = "#112233"\n'


def write(content):
    path = settings_path()
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(content.encode() if isinstance(content, str) else content)
    return path


def start(flags=""):
    """Return the theme, whether only ASCII is drawn and the mouse is used, and the setup."""

    @click.command()
    @console_options
    def command(**options):
        return prepare_console(**options)

    setup = command.main(flags.split(), standalone_mode=False)
    options = setup.make_app.keywords
    return (options.get("theme", "paxos-dark"), options["glyphs"] is ASCII, setup.mouse), setup


def test_tests_have_a_configuration_folder_of_their_own(tmp_path):
    assert settings_path() == tmp_path / "config/paxos-tui/settings.toml"


def test_without_a_file_nothing_is_said_or_written(capsys):
    assert start()[0] == ("paxos-dark", False, True)
    assert capsys.readouterr().err == ""
    assert not settings_path().parent.exists()


def test_flags_win_over_the_file_in_both_directions():
    path = write('Theme = "Paxos-Safe"\nASCII = true\nmouse = false\n')
    before = path.read_bytes()
    assert start()[0] == ("paxos-safe", True, False)
    assert start("--theme paxos-dark --no-ascii --mouse")[0] == ("paxos-dark", False, True)
    assert path.read_bytes() == before
    write("ascii = false\nmouse = true\n")
    assert start("--ascii --no-mouse")[0] == ("paxos-dark", True, False)


@pytest.mark.parametrize(
    ("content", "cause"),
    [
        ("\ntheme = paxos-safe", ":2: not valid TOML"),
        ("theme = 3", "theme: write a name"),
        ('theme = "paxos-save"', "did you mean 'paxos-safe'?"),
        ('theme = "a\\u0000"', "no theme or file"),
        ('theme = "settings.toml"', "unknown key 'theme'"),
        ('ascii = "yes"', "write true or false"),
        ("mous = true", "did you mean 'mouse'?"),
        ("keys = 1", "write [keys]"),
        ('[keys]\ntheme = "paxos-safe"', "above [keys]"),
        ("[keys]\nmouse = false", "above [keys]"),
        ('[keys]\nsubmt = "f5"', "did you mean 'submit'?"),
        ('[keys]\n"\\u001b\\n" = "f5"', "no such action"),
        ('[keys]\nsubmit = "alt+s"', "'alt+s' is no usable key"),
        ('[keys]\nfail-or-recover-A6 = "-"', "'-' is taken by slower"),
        ('[keys]\nsubmit = "="', "taken by faster"),
        ('[keys]\nsubmit = "B"', "taken by break-it"),
        ('[keys]\nsubmit = "Ctrl-I"', "taken by next-list"),
        ('[keys]\nsubmit = "f5"\nburst = ["F5", "q"]', "'F5' is taken by submit (and 1 more"),
        (b"# caf\xe9", "save it as UTF-8"),
        pytest.param("#" * 70_000, "larger than the limit", id="large"),
    ],
)
def test_a_mistake_is_one_line_and_the_console_still_opens(content, cause, capsys):
    path = write(content)
    chosen, setup = start()
    assert chosen == ("paxos-dark", False, True)
    assert cause in setup.notice
    assert setup.notice.isprintable()
    assert capsys.readouterr().err == f"paxos-tui: {path.parent}/{setup.notice}\n"


def test_the_other_settings_apply_beside_a_mistake():
    write('mouse = 0\nascii = true\n[keys]\nburst = ["s", "f5"]')
    chosen, setup = start()
    assert chosen == ("paxos-dark", True, True)
    assert setup.make_app.keywords["settings"].keymap.keys_for(["b"]) == ["f5"]


def test_a_pipe_in_place_of_the_file_does_not_block():
    write("").unlink()
    os.mkfifo(settings_path())
    assert "not a regular file" in start()[1].notice


def test_every_built_in_key_is_taken():
    for binding in (*PaxosApp.BINDINGS, *MainScreen.BINDINGS):
        for key in binding.key.split(","):
            spelling = next(
                (
                    character
                    for character in map(chr, range(32, 127))
                    if key_event(character).key == key
                ),
                key,
            )
            if spelling == "%":
                continue  # stored settings may have it, and then they win
            with pytest.raises(ValueError, match="is taken by"):
                Keymap().add("new disk", spelling)


def test_keeping_a_theme_changes_nothing_else_in_any_file():
    for seed in range(60):
        rng = random.Random(seed)
        old = rng.choice(["", "theme = 'OLD' # mine", '  "Theme"="OLD"', 'theme = "OLD"'])
        lines = ["# théme = 'x'", "", "ascii = true  # why", '# theme = "a"', "unknown = 1"]
        lines = [*rng.sample(lines, rng.randrange(5)), old]
        rng.shuffle(lines)
        lines += rng.choice([[], ["[keys]", 'theme = "f5"']])
        newline = rng.choice(["\n", "\r\n"])
        encoding = rng.choice(["utf-8", "utf-8-sig", "utf-16"])
        text = newline.join(lines) + rng.choice(["", newline])
        path = write(text.encode(encoding))
        Settings(path).keep_theme("paxos-safe")
        assert Settings(path).theme == "paxos-safe", seed
        after = path.read_bytes().decode(encoding)
        if old:
            assert after == re.sub(".OLD.", '"paxos-safe"', text), seed
        else:
            assert re.sub('theme = "paxos-safe"\r?\n', "", after) == text, seed


@pytest.mark.parametrize("newline", ["\n", "\r\n", "\r"])
def test_a_new_theme_goes_below_the_title_of_the_file(newline):
    path = write(newline.join(["# Mine", "", "# why", "ascii = true"]).encode())
    Settings(path).keep_theme('a "b"')
    lines = ["# Mine", "", 'theme = "a \\"b\\""', "# why", "ascii = true"]
    assert path.read_bytes().decode() == newline.join(lines)


def test_a_theme_is_kept_in_a_file_in_toml_1_1():
    keys = "keys = {\n  # an inline table over several lines\n}\n"
    path = write(f'theme = "old"\n{keys}'.encode())
    Settings(path).keep_theme("new")
    assert path.read_text() == f'theme = "new"\n{keys}'


@pytest.mark.parametrize("content", [b"ascii = yes", b"theme = 3", b"# caf\xe9"])
def test_a_broken_file_is_never_written(content):
    settings = Settings(write(""))
    path = write(content)  # while the console is open
    with pytest.raises(OSError, match=r"mistake|UTF-8"):
        settings.keep_theme("paxos-safe")
    assert path.read_bytes() == content


def test_a_link_and_the_permissions_stay(tmp_path):
    target = write("").rename(tmp_path / "dotfile")
    target.chmod(0o640)
    settings_path().symlink_to(target)
    Settings(settings_path()).keep_theme("paxos-safe")
    assert target.read_text() == 'theme = "paxos-safe"\n'
    assert target.stat().st_mode & 0o777 == 0o640


def test_a_theme_file_is_found_again_from_another_directory(tmp_path, monkeypatch):
    write('theme = "own.toml"').with_name("own.toml").write_text(OWN_THEME)
    assert start()[0][0] == "mine"
    (tmp_path / "other.toml").write_text(OWN_THEME.replace("mine", "other"))
    monkeypatch.chdir(tmp_path)
    start("--theme other.toml")[1].make_app.keywords["settings"].keep_theme("other")
    monkeypatch.chdir("/")
    assert start()[0][0] == "other"


@pytest.mark.slow
async def test_a_theme_that_is_chosen_on_the_screen_is_kept():
    path = settings_path()
    async with open_trace("fresh", (80, 24), settings=Settings(path)) as console:
        assert not path.exists()
        await console.press("t")
        assert tomllib.loads(path.read_text()) == {"theme": "paxos-light"}
        console.press_at_once(":theme paxos-safe\r")
        await console.wait_for_status("paxos-safe, kept")
        assert start()[0][0] == "paxos-safe"
        write("broken")
        await console.press("t")
        assert console.app.theme == "paxos-contrast"
        assert "paxos-contrast is not kept" in console.last_message()


@pytest.mark.slow
async def test_added_keys_act_beside_the_built_in_ones_but_not_as_text():
    added = 'deliver = "F8"\nnew-disk = "f9"\nclose = ["ctrl+g", "ctrl+a"]\n'
    settings = Settings(write(FRENCH + added))
    assert not settings.problems
    async with open_lab(settings=settings) as console:
        await console.keys("f8 . & é 3")
        assert [move.split()[0] for move in console.timeline.moves[:2]] == ["deliver"] * 2
        assert console.timeline.moves[2:] == ("fail A1", "fail A2", "fail A3")
        await console.keys("f9")
        assert "disk" in console.last_message()
        await console.keys("s é f8 ctrl+a &")
        assert console.app.screen.query_one(Input).value == "&é"
        await console.keys("ctrl+g R é")
        assert "with: é" in painted(console)
        await console.keys("ctrl+g ? left")
        assert "[settings]" in painted(console)


@pytest.mark.slow
async def test_the_french_digits_answer_in_a_lesson():
    screens = []
    for key in ("2", "é"):
        session = lesson("majority").session
        while not session.choices:
            session.proceed()
        async with open_lab(session.timeline, settings=Settings(write(FRENCH))) as console:
            before = painted(console)
            await console.keys(key)
            screens.append(painted(console))
    assert before != screens[0] == screens[1]


def test_help_shows_added_keys_mistakes_and_every_name():
    settings = Settings(write(FRENCH + 'next-list = "f2"\nsubmit = "b"'))
    pages = help_pages(timeline_of("fresh"), GLYPHS, settings)
    keys, page = (
        [(sign.text, text) for section in pages[name] for sign, text in section.rows]
        for name in ("all keys", "settings")
    )
    assert dict(keys)["1-5"].endswith("""(your keys: & é " ' ( § f6)""")
    assert dict(keys)["tab"].endswith("(your keys: f2)")
    assert {("fail-or-recover-A2", "é"), ("submit", "s"), ("", settings.problems[0])} <= set(page)
    assert set(named_actions()) <= set(dict(page))


def test_the_names_in_peoples_files_stay():
    """A name comes from a title, so rewording one would break settings files."""
    assert set(NAMES.split()) <= set(named_actions())


NAMES = """
submit burst steady-load load-rate give-up fail-or-recover-A1 fail-or-recover-A2 fail-or-recover-A3
fail-or-recover-A4 fail-or-recover-A5 fail-or-recover-A6 fail-or-recover-A7 fail-or-recover-A8
fail-or-recover-A9 fail-or-recover-L1 fail-or-recover-L2 fail-primary fail-node crash-node power-cut
wipe-disk write-off-leader pause-node slow-disks recover-all adversary next-network partition
partition-by-groups heal fill-gaps make-a-gap next previous play-or-pause event-forward event-back
faster slower now start go-to violation other-rules open-the-lab what-if return-to-the-lab course
hint solution explain explain-node explain-waiting messages scenarios next-scenario about
activity-chart filter clear zoom lists next-node previous-node save-as-text save-a-range copy
screenshot theme redraw help commands quit new-disk make-a-gap-value-found deliver deliver-row lose
lose-row duplicate take-over run-on type-a-move undo redo single-messages break-it save continue
back next-lesson up down left right page-up page-down next-list previous-list close suspend
"""
