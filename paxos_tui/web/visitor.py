"""The process of one visitor. The server runs this module in the folder of the course."""

import sys
import tempfile
from dataclasses import replace
from functools import partial
from pathlib import Path

import msgspec

from paxos_tui.startup import importing

with importing():
    from paxos_engine.lessons.catalog import BUILT_IN, read_course
    from paxos_engine.trace.store.quota import QUOTA, VISITOR_BYTES
    from paxos_tui.console.textual_private.web_driver import send_packet
    from paxos_tui.web.console import VisitorApp
    from paxos_tui.web.guard import guard
    from paxos_tui.web.handlers import RemoteProgress
    from paxos_tui.web.protocol import ConsoleEvent, Start


def send(event: ConsoleEvent) -> None:
    """Pass an event to the server."""
    send_packet(b"M", msgspec.json.encode(event))


def main() -> None:
    """Run the console until the visitor quits or the server is gone."""
    start = msgspec.json.decode(sys.argv[1], type=Start)
    course = read_course(Path(start.course))  # a relative path, because screens may name a file
    if Path.cwd() == BUILT_IN.resolve():
        course = replace(course, folder=BUILT_IN)
    QUOTA.total_bytes = VISITOR_BYTES
    app = VisitorApp(start, RemoteProgress(course, start.statuses, send), on_reading=send)
    sys.addaudithook(partial(guard, tempfile.gettempdir()))
    sys.exit(app.run_on_terminal())


if __name__ == "__main__":
    main()
