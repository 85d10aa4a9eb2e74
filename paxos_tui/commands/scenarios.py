"""`paxos-tui scenarios`: lists the built-in scenarios."""

import click

lazy from paxos_tui.commands.reports.scenarios import list_scenarios


@click.command()
@click.option("--json", "as_json", is_flag=True, help="Print a JSON list.")
def scenarios(as_json: bool) -> None:
    """List the scenarios, which show why each rule matters."""
    list_scenarios(as_json=as_json)
