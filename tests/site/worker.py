"""The site's worker as a process, with a browser's restrictions. Messages are lines of JSON.

It also sends "forbidden" for each thread, socket or process that it is asked for, and "imported"
for each module.
"""

from __future__ import annotations

import asyncio
import json
import os
import sys
import time

FORBIDDEN = ("_thread.start_", "socket.__new__", "subprocess.Popen", "os.fork", "os.posix_spawn")


def post(text):
    os.write(1, f"{text}\n".encode())


def refuse(event, arguments):
    if event.startswith(FORBIDDEN):
        post(json.dumps(["forbidden", event]))
        raise RuntimeError(f"a browser has no {event}")
    if event == "import":
        post(json.dumps(["imported", arguments[0]]))


async def main():
    del time.thread_time
    sys.modules.update(dict.fromkeys(("resource", "_multiprocessing", "pwd", "grp")))
    from paxos_engine import runner

    runner.HAS_THREADS = False
    reader = asyncio.StreamReader(limit=2**24)
    loop = asyncio.get_running_loop()
    await loop.connect_read_pipe(lambda: asyncio.StreamReaderProtocol(reader), sys.stdin)
    sys.addaudithook(refuse)
    from paxos_tui.site.tab import Tab

    tab = Tab(post, "")
    while line := await reader.readline():
        tab.receive(line.decode())
    os._exit(0)


if __name__ == "__main__":
    asyncio.run(main())
