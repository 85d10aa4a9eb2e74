"""`paxos-tui help` shows the pages of the manual."""

import re
import sys
from pathlib import Path

import click
import pytest
from click.testing import CliRunner

from paxos_tui.cli import LAZY_COMMANDS, cli
from paxos_tui.commands.help import help as help_command
from paxos_tui.commands.help import render_markdown
from tests.tui.terminals import Terminal
from tests.work_budget import one_in

DOCS = Path(__file__).parents[2] / "docs"
FILES = {file.stem: file for file in DOCS.rglob("*.md")}
PAGES = sorted(FILES)
RELEASED = """api architecture bench check cluster command-line compatibility console debug
exhaustive explore figures grade invariants keys lab lessons library operations
progress raft reading rules scenarios serve site teach tour trace-format variants"""


def shown(*arguments: str) -> str:
    done = CliRunner().invoke(cli, ["help", *arguments])
    assert done.exit_code == 0, done.output
    return done.output


def test_help_without_a_page_lists_all_pages_with_their_titles() -> None:
    listed = [line.split(maxsplit=1) for line in shown().splitlines() if line.startswith(" ")]
    assert len(listed) == len(list(DOCS.rglob("*.md"))), "two pages have one name"
    assert dict(listed) == {
        name: file.read_text(encoding="utf-8").splitlines()[0].removeprefix("# ")
        for name, file in FILES.items()
    }


def test_the_released_names_of_pages_stay() -> None:
    for name in RELEASED.split():
        assert shown(name).startswith("# ")


@pytest.mark.parametrize(
    "name", ["console", "console.md", "docs/console.md", "../reference/console.md#x"]
)
def test_a_pipe_gets_the_markdown_of_a_page(name: str) -> None:
    assert shown(name) == (DOCS / "reference/console.md").read_text(encoding="utf-8")


@pytest.mark.parametrize("command", sorted(set(LAZY_COMMANDS) - set(PAGES)))
def test_a_command_without_a_page_shows_its_own_help(command: str) -> None:
    assert shown(command) == CliRunner().invoke(cli, [command, "--help"]).output


def test_a_page_that_is_not_there_is_one_line_that_names_those_that_are() -> None:
    done = CliRunner().invoke(cli, ["help", "nothing"])
    assert done.exit_code != 0
    (line,) = done.output.splitlines()
    assert "there is no page or command 'nothing'" in line
    assert set(PAGES) <= set(re.findall(r"[a-z-]+", line))


@pytest.mark.parametrize(("rows", "is_paged"), [(24, True), (50, False)])
def test_the_list_is_paged_if_its_beginning_would_scroll_away(
    rows: int, is_paged: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    paged = []
    monkeypatch.setenv("LINES", str(rows))
    monkeypatch.setattr(click, "echo_via_pager", paged.append)
    monkeypatch.setattr(sys.stdout, "isatty", lambda: True)
    help_command.callback("")
    assert [text.split()[:2] for text in paged] == [["Guide", "tour"]] * is_paged


@pytest.mark.slow
@pytest.mark.real_time
def test_a_terminal_gets_a_page_laid_out_in_a_pager() -> None:
    command = [sys.executable, "-m", "paxos_tui", "help", "command-line"]
    with Terminal(command, environment={"PAGER": "cat"}) as terminal:
        assert terminal.read_until_exit() == 0
    text = terminal.raw.decode()
    assert "paxos-tui run --commands 1000" in text
    assert "```" not in text
    assert "|---" not in text


@pytest.mark.slow
@pytest.mark.parametrize("page", one_in(4, PAGES))
def test_no_word_of_a_page_is_cut_off_on_a_narrow_terminal(
    page: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("COLUMNS", "80")
    source = FILES[page].read_text(encoding="utf-8")
    text = render_markdown(source)
    assert text.count("…") == source.count("…")
    assert max(map(len, text.splitlines())) <= 80
    assert not re.search(r"\n\n\n|\(#[a-z]|\.md[#)]|<!-- (generated|end)|🌆", text)


@pytest.mark.parametrize(
    ("source", "text"),
    [
        ("See [the commands](#commands).", "See the commands."),
        ("See [`Lab.do`](../reference/lab.md#moves).", "See Lab.do (help lab)."),
        ("- the [two\n  rules](rules.md)", " • the two rules (help rules)"),
        ("[Spin](../model/paxos.pml)", "Spin (../model/paxos.pml)"),
        ("[Raft](https://example.org/raft.md#x)", "Raft (https://example.org/raft.md#x)"),
        ("`[a](#b)`\n\n```\n<!-- c -->\n```", "[a](#b)\n\n <!-- c -->"),
        ("One\n\n![A gap](pictures/gap.svg)\n\nTwo", "One\n\nTwo"),
        ("One\n\n<!-- generated -->\n\n- Two\n\n<!-- end -->\n", "One\n\n • Two"),
    ],
)
def test_links_pictures_and_comments_leave_no_noise_on_a_terminal(source: str, text: str) -> None:
    assert render_markdown(source) == text


def test_every_page_that_a_help_text_names_is_there() -> None:
    context = cli.make_context("paxos-tui", [])
    commands = [cli, *(cli.get_command(context, name) for name in cli.list_commands(context))]
    texts = [command.get_help(click.Context(command)) for command in commands]
    named = {name for text in texts for name in re.findall(r"paxos-tui\s+help\s+([a-z-]+)", text)}
    assert {"keys", "scenarios", "trace-format"} <= named <= set(PAGES)
    assert not [text for text in texts if "docs/" in text]


def test_the_help_of_replay_names_a_page_that_has_its_keys():
    words = " ".join(CliRunner().invoke(cli, ["replay", "--help"]).output.split())
    (page,) = re.findall(r'"paxos-tui help (\w+)"', words.partition("Options:")[0])
    text = CliRunner().invoke(cli, ["help", page]).output
    assert all(f"`{key}`" in text for key in ("space", "!", "#"))
