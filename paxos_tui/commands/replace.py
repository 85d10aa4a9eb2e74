"""`paxos-tui replace`: gives nodes new disks while their cluster runs."""

import shlex
from pathlib import Path

import click

from paxos_tui.commands.shared.cluster_dir import directory_argument, listen_option, one_line_errors
from paxos_tui.commands.shared.options import node_names
lazy from paxos_engine.distributed.advice_text import listen_suffix
lazy from paxos_engine.distributed.keys import load_key
lazy from paxos_engine.distributed.log_format import printable
lazy from paxos_engine.distributed.rpc import RpcError
lazy from paxos_engine.distributed.spec import load_spec
lazy from paxos_engine.distributed.supervisor.replace import Replacement, replace_disks


@click.command()
@directory_argument
@click.argument("names", nargs=-1, required=True)
@listen_option("The --listen that up will get, on a new machine behind NAT.")
def replace(directory: Path, names: tuple[str, ...], listen: str) -> None:
    """Give nodes new disks, while the others keep running.

    Run it on the machine of NAMES, such as A1 L1, and then start them with up. If up still runs
    and holds them as broken or killed, it starts them at once. status shows "joining" until they
    count again.

    It refuses a node that runs or whose disk looks intact; move a disk from a backup away first.
    It also refuses while no other leader has the history. It deletes nothing, and can be repeated.
    """
    if not (nodes := node_names(names)):
        raise click.UsageError("name the nodes that need a new disk, such as A1 L1")
    with one_line_errors(RpcError):
        spec = load_spec(directory)
        if listen:
            spec = spec.with_listen(nodes, listen)
        replacements = replace_disks(spec, load_key(spec.directory), nodes)
    for replacement in replacements:
        click.echo(_describe(replacement))
        if replacement.name in spec.options.written_off:
            click.echo(
                f"Remove {replacement.name} from written_off, so that its snapshots count again."
            )
    where = printable(shlex.quote(str(spec.directory)))
    if down := [replacement.name for replacement in replacements if not replacement.is_supervised]:
        command = " ".join(["paxos-tui up", where, *replacements[0].up_names])
        command += listen_suffix(spec.listen.get(down[0], ""))
        click.echo(f"Next, start {' '.join(down)} with: {command}")
    click.echo(f"Follow the admission with: paxos-tui status {where}")


def _describe(replacement: Replacement) -> str:
    name = replacement.name
    disk = replacement.disk
    if not disk:
        return f"{name} is a client node, and needs no disk."
    if replacement.was_done:
        return f"{name} has a new disk already (disk {disk}), which waits to be admitted."
    started = ", and has been started" if replacement.is_supervised else ""
    return f"{name} has a new disk (disk {disk}){started}."
