"""`paxos-tui lab`: opens the lab, where the user delivers each message."""

import sys
from pathlib import Path
from typing import Any

import click

from paxos_tui.commands.shared.console import open_console, prepare_console, require_terminal
from paxos_tui.commands.shared.errors import fail
from paxos_tui.commands.shared.options import console_options, option_with_default, rule_option
from paxos_tui.commands.shared.user_code import code_option, load_code
lazy from paxos_engine.lab import Lab, LabError
lazy from paxos_tui.timeline.lab import LabTimeline, welcome


@click.command()
@click.option("--single", is_flag=True, help="The textbook case: one instance, two proposers.")
@option_with_default("--acceptors", default=3, help="Number of acceptors.")
@option_with_default("--leaders", default=2, help="Number of leaders.")
@rule_option("Start under this wrong rule, such as own-value, or under your own variant.")
@code_option
@console_options
def lab(
    single: bool, acceptors: int, leaders: int, rule: str, code: Path | None, **console: Any
) -> None:
    """Stop time, and decide what happens to each message.

    First keys: . delivers the selected message and > its whole row, l and L lose them, p fails the
    primary, T lets another leader take over, space runs on, backspace undoes, ? lists all keys.

    In a running cluster, a recording or a scenario, O opens the lab at the cursor.
    """
    if code and (rule or not single):
        fail("--code replaces the rules of the textbook case: add --single, and leave out --rule")
    require_terminal("paxos_engine.Lab in Python; see paxos-tui help lab")
    rules = load_code(code) if code else rule
    start = Lab.single if single else Lab
    try:
        timeline = LabTimeline(start(rules, acceptors=acceptors, leaders=leaders))
    except LabError as error:
        fail(str(error))
    timeline.remark = welcome(timeline.lab)
    sys.exit(open_console(prepare_console(**console), timeline=timeline))
