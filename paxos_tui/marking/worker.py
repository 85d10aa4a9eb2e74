"""The process that grades one submission. It prints a `Mark` whenever it knows more.

It ends when its standard input closes, which happens however the command ends.
"""

import json
import os
import sys
import threading
from pathlib import Path

import msgspec
from msgspec.structs import replace

from paxos_tui.marking.containment import adopt_orphans, kill_descendants, limit_resources
from paxos_tui.marking.level_search import marks
from paxos_tui.marking.mark import Mark
from paxos_tui.marking.skipping import skip_failing_statements


def main(path: Path, effort: int) -> None:
    """Grade the copy of a file within the limits, and then wait to be ended."""
    limit_resources(effort)
    adopt_orphans()
    watcher = threading.Thread(target=_end_with_parent)
    watcher.start()
    mark = Mark()
    try:
        is_notebook = path.suffix.lower() == ".ipynb"
        skipped = tuple(skip_failing_statements(path)) if is_notebook else ()
        for found in marks(path, effort):
            mark = replace(found, skipped=skipped)
            _send(mark)
    except Exception as error:
        detail = error or type(error).__name__
        mark = mark.unfinished("error", f"the grader has failed ({detail})")
    _send(replace(mark, is_done=True))
    watcher.join()


def _send(mark: Mark) -> None:
    # msgspec refuses the lone surrogates that the user's texts may have.
    print(json.dumps(msgspec.structs.asdict(mark)), flush=True)


def _end_with_parent() -> None:
    os.read(0, 1)
    try:
        kill_descendants()
    finally:
        os._exit(0)


if __name__ == "__main__":
    main(Path(sys.argv[1]), int(sys.argv[2]))
