"""The site's worker as a process, with a browser's restrictions. Messages are lines of JSON.

It also sends "forbidden" for each thread, socket or process that it is asked for, and "imported"
for each module. The request "run" executes code under the same restrictions.
"""

import _thread
import asyncio
import json
import os
import sys
import threading
import time
import traceback
from importlib import import_module

FORBIDDEN_EVENTS = ("socket.__new__", "subprocess.Popen", "os.fork", "os.posix_spawn", "os.system")
MISSING_MODULES = ("resource", "_multiprocessing", "pwd", "grp")


def post(text):
    os.write(1, f"{text}\n".encode())


def send(kind, content):
    post(json.dumps([kind, content]))


def refuse(name):
    send("forbidden", name)  # the program may catch the error
    raise RuntimeError(f"a browser has no {name}")


def audit(event, arguments):
    if event.startswith(FORBIDDEN_EVENTS):
        refuse(event)


class ImportReporter:
    """Reports each import. The audit event would miss those of `importlib.import_module`."""

    def find_spec(self, name, path, target=None):
        send("imported", name)


def restrict():
    del time.thread_time
    sys.modules.update(dict.fromkeys(MISSING_MODULES))
    sys.addaudithook(audit)
    # Not every Python raises an audit event for a thread.
    threading.Thread.start = lambda self: refuse("thread")
    _thread.start_new_thread = lambda *arguments: refuse("thread")
    sys.meta_path.insert(0, ImportReporter())


def run(code):
    try:
        exec(code, {})
    except Exception:
        send("failed", traceback.format_exc())


async def main():
    reader = asyncio.StreamReader(limit=2**24)
    loop = asyncio.get_running_loop()
    await loop.connect_read_pipe(lambda: asyncio.StreamReaderProtocol(reader), sys.stdin)
    restrict()
    # `from paxos_engine import runner` would first import the modules that copy the flag.
    import_module("paxos_engine.runner").HAS_THREADS = False
    from paxos_tui.site.tab import Tab

    tab = Tab(post, "")
    while line := await reader.readline():
        match json.loads(line):
            case ["run", code]:
                run(code)
            case _:
                tab.receive(line.decode())
    os._exit(0)


if __name__ == "__main__":
    asyncio.run(main())
