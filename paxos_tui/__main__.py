"""The entry point of `paxos-tui` and `python -m paxos_tui`.

Slow imports are deferred, so that Ctrl-C during startup prints one line, not a traceback.
"""

import os
import sys
import traceback

from paxos_tui.exit_codes import EXIT_INTERNAL_ERROR
from paxos_tui.startup import importing


def main() -> None:
    """Run the command line."""
    if os.name == "nt":
        print("paxos-tui runs on Linux; on Windows, use WSL", file=sys.stderr)
        sys.exit(2)
    # GNU screen inherits COLORTERM, but version 4 misreads 24-bit colours.
    is_in_screen = os.environ.get("STY") and not os.environ.get("TERM", "").startswith("tmux")
    if is_in_screen and os.environ.pop("COLORTERM", None):
        os.environ.setdefault("TEXTUAL_COLOR_SYSTEM", "256")
    try:
        with importing():
            from paxos_tui import output

            output.protect_streams()
            from paxos_tui import cli

        with output.checked_output():
            cli.main()
    except KeyboardInterrupt:
        print("paxos-tui: stopped", file=sys.stderr)
        sys.exit(130)
    except Exception as error:
        from paxos_tui.console.working_folder import FOLDER_DELETED, is_in_deleted_folder

        # This is the error of `os.getcwd`, which names no file.
        if is_in_deleted_folder() and str(error) == "[Errno 2] No such file or directory":
            print(f"paxos-tui: {FOLDER_DELETED}: cd to it again, or to another", file=sys.stderr)
            sys.exit(2)
        traceback.print_exc()
        sys.exit(EXIT_INTERNAL_ERROR)


if __name__ == "__main__":
    main()
