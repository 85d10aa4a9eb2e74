"""The server in the test's own process, with a stand-in for the consoles."""

import json
import sys
from contextlib import asynccontextmanager
from pathlib import Path
from unittest.mock import patch

from paxos_engine.lessons.catalog import BUILT_IN
from paxos_tui.web import process, visit
from paxos_tui.web.address import Address, listen, parse_public_url
from paxos_tui.web.classroom import Classroom
from paxos_tui.web.roster import Roster
from paxos_tui.web.server import Site
from tests.tui.lessons import COURSE

STUB = (sys.executable, "-IS", str(Path(__file__).with_name("stub_console.py")))

SOLVED = json.dumps({"type": "finished", "lesson": "two-phases", "status": "solved"})


@asynccontextmanager
async def site(folder, *, places=5, idle=600, public=None, renew=False):
    names = Roster(folder)
    with (
        patch.object(process, "COMMAND", STUB),
        patch.object(visit, "WATCH_SECONDS", 0.01),
        names.locked(),
        listen("127.0.0.1", 0) as listener,
    ):
        names.load()
        secret = names.secret(renew=renew)
        address = Address.of(listener, "127.0.0.1", public and parse_public_url(public))
        room = Classroom(COURSE, BUILT_IN, names, places, idle)
        served = Site(room, address, secret)
        served.root = f"http://127.0.0.1:{listener.getsockname()[1]}/"
        served.room = room
        served.roster = names
        served.secret = secret
        async with served.serving(listener):
            yield served


async def running(browser, query="", **options):
    """Connect to a new console, and wait until it has started."""
    console = await browser.connect(query, **options)
    console.pid = int((await console.expect(r"pid=(\d+) ready"))[1])
    return console
