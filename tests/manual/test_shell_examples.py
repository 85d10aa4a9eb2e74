"""Every command in the guide has a test, and such a test notices a wrong example."""

from importlib import import_module

import pytest

from docs.tools.reference import DOCS
from tests.manual.shell_examples import Command, Part, commands_in, exits, keeps_running

GUIDE = [DOCS / "tour.md", *sorted(DOCS.glob("guide/*.md"))]


@pytest.mark.parametrize("page", GUIDE, ids=lambda page: page.stem)
def test_every_command_of_the_guide_has_a_test(page):
    if commands := commands_in(page.read_text(encoding="utf-8")):
        tests = vars(import_module(f"tests.manual.test_{page.stem}")).values()
        marks = [mark for test in tests for mark in getattr(test, "pytestmark", ())]
        cases = [case for mark in marks if mark.args[:1] == ("part",) for case in mark.args[1]]
        tested = [command for case in cases for command in case.values[0].commands]
        assert [command for command in commands if command not in tested] == []


def test_commands_and_their_output_are_found():
    page = (
        "# One\n```sh\necho '#1 #2'\nls \\\n  -l\n```\n\n```text\nfile\n```\n"
        "## Two\n```python\n# no heading\n```\n1. Then:\n   ```console\n   $ pwd\n   /\n   ```\n"
        "```sh\ntrue\n```\nA file:\n```text\nno output\n```\n"
    )
    assert commands_in(page) == [
        Command("echo '#1 #2'", "One"),
        Command("ls -l", "One", "file\n"),
        Command("pwd", "Two", "/\n"),
        Command("true", "Two"),
    ]


def test_right_examples_pass(tmp_path):
    page = (
        "```console\n$ mkdir a\n$ cd a\n$ seq 11 15 | tee out\n11 12\n...\n1...\n$ false\n"
        "$ tail -f out\n...\n15\n$ paxos-tui --version\npaxos-tui...\n```"
    )
    Part({"false": exits(1), "tail -f out": keeps_running("15")}, commands_in(page)).run(tmp_path)
    assert (tmp_path / "a/out").exists()


@pytest.mark.parametrize(
    "example",
    ["false | cat", "paxos-tui nonsense", "echo a\nb", "seq 2\n1", "seq 2\n2", "seq 4\n1...4"],
)
def test_a_wrong_example_fails(example, tmp_path):
    with pytest.raises(AssertionError, match=r"exits with|prints"):
        Part({}, commands_in(f"```console\n$ {example}\n```")).run(tmp_path)
