"""Keeps a visitor's process from changing anything on the host."""

import errno
import os
from typing import Any, Final

FORBIDDEN_EVENTS: Final = frozenset((
    "os.exec", "os.fork", "os.posix_spawn", "os.system", "subprocess.Popen",
    "os.link", "os.mkdir", "os.rename", "os.symlink",
    "socket.bind", "socket.connect", "socket.sendto",
))  # fmt: skip


def guard(temporary: str, event: str, args: tuple[Any, ...]) -> None:
    """Refuse to write a file, start a program or use the network; an audit hook.

    It backs up the list of allowed actions, in case one of them learns to do such a thing. The
    engine may still spill events into unnamed files in the folder `temporary`.
    """
    if event == "open" and args[2] & (os.O_WRONLY | os.O_RDWR) and not isinstance(args[0], int):
        path = os.fsdecode(args[0])
        # `TemporaryFile` names the folder itself, which no other call can open for writing.
        if path == temporary or (args[2] & os.O_EXCL and os.path.dirname(path) == temporary):
            return
    elif event not in FORBIDDEN_EVENTS:
        return
    raise PermissionError(errno.EPERM, "not allowed for a visitor")
