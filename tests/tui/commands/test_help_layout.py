"""How commands are declared, and how `--help` lists them and the options."""

import pkgutil
import re

import click
import pytest
from click.testing import CliRunner

from paxos_tui import commands
from paxos_tui.cli import LAZY_COMMANDS, cli
from paxos_tui.commands.run import run


def help_text(*command: str) -> str:
    """Return the help as a terminal of 80 columns shows it."""
    result = CliRunner().invoke(cli, [*command, "--help"], terminal_width=78)
    assert result.exit_code == 0
    return result.output


def sections(*command: str) -> dict[str, list[str]]:
    """Return the commands or long flags under each heading, in order."""
    return {
        heading: re.findall(r"^  (?:-h, )?(\S+)", body, re.MULTILINE)
        for heading, body in re.findall(
            r"^(\w.*):\n((?:  .*\n)+)", help_text(*command), re.MULTILINE
        )
    }


def test_help_lists_commands_by_purpose_before_any_option() -> None:
    found = sections()
    headings = ["Watch and learn", "Recordings", "Search", "Processes", "Other commands"]
    assert [*found][:6] == [*headings, "Options"]
    assert found["Watch and learn"][0] == "learn"
    assert found["Recordings"] == ["replay", "explain", "check"]
    assert sorted(name for heading in headings for name in found[heading]) == sorted(LAZY_COMMANDS)


@pytest.mark.parametrize(("words", "command"), [((), cli), (("run",), run)])
def test_help_lists_each_option_once_and_the_unsafe_ones_last(
    words: tuple[str, ...], command: click.Command
) -> None:
    found = sections(*words)
    listed = [name for names in found.values() for name in names if name.startswith("--")]
    assert sorted(listed) == sorted(["--help", *(param.opts[0] for param in command.params)])
    unsafe = [
        param.opts[0]
        for param in command.params
        if isinstance(param, click.Option) and "UNSAFE" in (param.help or "")
    ]
    assert [*found.items()][-1] == ("Unsafe options", unsafe)


def test_every_option_of_the_console_has_a_group() -> None:
    assert sections()["Options"] == ["--version", "--help"]


@pytest.mark.parametrize("command", ["", *LAZY_COMMANDS])
def test_help_fits_80_columns_and_cuts_no_summary(command: str) -> None:
    lines = help_text(*command.split()).splitlines()
    assert max(map(len, lines)) <= 80
    assert not [line for line in lines[1:] if line.endswith("...")]


def test_each_module_at_the_top_of_commands_is_a_listed_command() -> None:
    modules = {
        module.name for module in pkgutil.iter_modules(commands.__path__) if not module.ispkg
    }
    assert modules == set(LAZY_COMMANDS)
