"""The command that installs an optional dependency, however the program was installed."""

import shlex
import shutil
import sys
from importlib.util import find_spec
from pathlib import Path
from typing import Final

REQUIREMENTS: Final = {
    "dask": ("dask[distributed]>=2026.1",),
    "web": ("aiohttp>=3.14.4", "psutil>=6", "textual-serve==1.1.3"),
}
"""The extras for users, as in `pyproject.toml`. Installing them needs no checkout and no wheel."""


def install_command(extra: str) -> str:
    """Return a shell command that adds `extra` to the environment of the running program."""
    environment = Path(sys.prefix)
    if (environment / "pipx_metadata.json").exists():
        installer = ["pipx", "inject", environment.name]
        if extra == "dask":  # its command starts the scheduler and the workers
            installer.insert(-1, "--include-apps")
    elif find_spec("pip"):
        installer = [sys.executable, "-m", "pip", "install"]
    else:  # uv makes environments without pip
        installer = ["uv", "pip", "install", "--python", sys.executable]
    return shlex.join([*installer, *REQUIREMENTS[extra]])


def add_pip_command() -> str:
    """Return a shell command that adds pip to the environment of the running program."""
    if shutil.which("uv"):  # Debian's Python may lack ensurepip
        return shlex.join(["uv", "pip", "install", "--python", sys.executable, "pip"])
    return shlex.join([sys.executable, "-m", "ensurepip"])
