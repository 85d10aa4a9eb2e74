"""`paxos-tui help` shows the pages of the manual."""

from __future__ import annotations

import re
import sys
from pathlib import Path

import click
import pytest
from click.testing import CliRunner

from paxos_tui.cli import cli
from paxos_tui.commands.help import render_markdown
from tests.tui.terminals import Terminal
from tests.work_budget import one_in

DOCS = Path(__file__).parents[2] / "docs"
PAGES = sorted(file.stem for file in DOCS.glob("*.md"))


def shown(*arguments: str) -> str:
    done = CliRunner().invoke(cli, ["help", *arguments])
    assert done.exit_code == 0, done.output
    return done.output


def test_help_without_a_page_lists_all_pages_with_their_titles() -> None:
    lines = shown().splitlines()
    assert [line.split()[0] for line in lines[: len(PAGES)]] == PAGES
    for name, line in zip(PAGES, lines, strict=False):
        title = (DOCS / f"{name}.md").read_text(encoding="utf-8").splitlines()[0]
        assert title == f"# {line.removeprefix(name).strip()}"


@pytest.mark.parametrize("name", ["console", "console.md", "docs/console.md"])
def test_a_pipe_gets_the_markdown_of_a_page(name: str) -> None:
    assert shown(name) == (DOCS / "console.md").read_text(encoding="utf-8")


def test_a_page_that_is_not_there_is_one_line_that_names_those_that_are() -> None:
    done = CliRunner().invoke(cli, ["help", "run"])
    assert done.exit_code != 0
    (line,) = done.output.splitlines()
    assert "there is no page 'run'" in line
    assert ", ".join(PAGES) in line


@pytest.mark.real_time
def test_a_terminal_gets_a_page_laid_out_in_a_pager() -> None:
    command = [sys.executable, "-m", "paxos_tui", "help", "command-line"]
    with Terminal(command, environment={"PAGER": "cat"}) as terminal:
        assert terminal.read_until_exit() == 0
    text = terminal.raw.decode()
    assert "paxos-tui run --commands 1000" in text
    assert "```" not in text
    assert "|---" not in text


@pytest.mark.parametrize("page", one_in(4, PAGES))
def test_no_word_of_a_page_is_cut_off_on_a_narrow_terminal(
    page: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("COLUMNS", "80")
    source = (DOCS / f"{page}.md").read_text(encoding="utf-8")
    text = render_markdown(source)
    assert text.count("…") == source.count("…")
    assert max(map(len, text.splitlines())) <= 80


def test_every_page_that_a_help_text_names_is_there() -> None:
    context = cli.make_context("paxos-tui", [])
    commands = [cli, *(cli.get_command(context, name) for name in cli.list_commands(context))]
    texts = [command.get_help(click.Context(command)) for command in commands]
    named = {name for text in texts for name in re.findall(r"paxos-tui\s+help\s+([a-z-]+)", text)}
    assert {"console", "scenarios", "trace-format"} <= named <= set(PAGES)
    assert not [text for text in texts if "docs/" in text]


@pytest.mark.parametrize("page", [DOCS.parent / "README.md", *sorted(DOCS.glob("*.md"))])
def test_every_link_leads_to_a_file_and_a_heading(page: Path) -> None:
    text = re.sub(r"```.*?```", "", page.read_text(encoding="utf-8"), flags=re.DOTALL)
    for name, heading in re.findall(r"\]\((?!https?:)([^)#]*)#?([^)]*)\)", text):
        target = page.parent / name if name else page
        assert target.is_file(), name
        if heading:
            titles = re.findall(r"^#+ (.*)$", target.read_text(encoding="utf-8"), re.MULTILINE)
            anchors = {re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-") for title in titles}
            assert heading in anchors, f"{name}#{heading}"
