"""Tab completion, which docs/reference/command-line.md describes."""

import pytest
from click.testing import CliRunner

from paxos_tui.cli import cli


@pytest.mark.parametrize(
    ("typed", "offered"),
    [
        ("paxos-tui sc", "scenarios"),
        ("paxos-tui run --workl", "--workload"),
        ("paxos-tui run --faults ho", "hostile"),
    ],
)
def test_commands_options_and_values_are_completed(typed: str, offered: str) -> None:
    asked = {
        "_PAXOS_TUI_COMPLETE": "bash_complete",
        "COMP_WORDS": typed,
        "COMP_CWORD": str(len(typed.split()) - 1),
    }
    completions = CliRunner().invoke(cli, prog_name="paxos-tui", env=asked)
    assert completions.output == f"plain,{offered}\n"
