"""`paxos-tui site`: writes the program as a static web site."""

import os
from pathlib import Path

import click

from paxos_tui.commands.shared.errors import fail
from paxos_tui.commands.shared.files import UserPath
lazy from paxos_tui.commands.reports.learn import select
lazy from paxos_tui.prose import readable
lazy from paxos_tui.site.build import build_site
lazy from paxos_tui.site.parts import BuildError


@click.command()
@click.argument("out", type=UserPath(file_okay=False, path_type=Path))
@click.argument("course", required=False, type=UserPath(path_type=Path))
def site(out: Path, course: Path | None) -> None:
    """Write the whole console as a static web site.

    Any web host can serve the folder OUT, because everything runs in the visitor's browser. COURSE
    is a folder of your own lessons. Building needs npm. See "paxos-tui help site".
    """
    lessons, _ = select([os.path.join(".", course)] if course else [], tolerant=False)
    try:
        build_site(out, lessons, click.echo)
    except BuildError as error:
        fail("\n".join(map(readable, str(error).splitlines())))
    except OSError as error:
        place = f"{error.filename}: " if error.filename else ""
        fail(readable(f"cannot build the site: {place}{error.strerror or error}"))
    click.echo(readable(f"Wrote {out}. Put this folder on a web host."))
