"""Installs the checkout into a virtual environment, and replaces one that no longer works.

The Makefile runs this in the checkout before each target, on the Python that the environment
should have. None of the program's dependencies is available yet.
"""

from __future__ import annotations

import argparse
import contextlib
import fcntl
import os
import shutil
import subprocess
import sys
import venv
from collections.abc import Iterator
from pathlib import Path
from typing import Final

from paxos_engine.system_files import is_system_file

REQUIREMENT_FILES: Final = (Path("pyproject.toml"), Path("constraints.txt"))

INCLUDED_EXTRAS: Final = {"dev": ("test",)}

_PRINT_VERSION: Final = "import sys; print(*sys.version_info[:2], sep='.')"
_PRINT_SOURCE: Final = "import importlib.util as util; print(util.find_spec('paxos_tui').origin)"


class SetupError(Exception):
    """The environment cannot be set up; the text says what to do."""


class Environment:
    """The folder of a virtual environment, which need not exist yet."""

    def __init__(self, folder: Path) -> None:
        self._folder = folder
        self._config = folder / "pyvenv.cfg"
        self._python = folder / "bin" / "python"
        self._activate = folder / "bin" / "activate"  # created last, and deleted first

    def provide(self, extra: str) -> None:
        """Do what is still needed to run the program, with `extra` unless that is empty."""
        if not self._config.is_file():
            self._require_empty()
            self._create()
        elif defect := self._defect():
            print(f"Replacing {self._folder}, because {defect}", flush=True)
            self._clear()
            self._create()
        if not self._runs_this_checkout():
            self._remove_stamps()
        if not self._is_current(extra):
            self._install(extra)

    def _require_empty(self) -> None:
        # An interrupted creation can leave empty folders.
        files = (name for _, _, names in os.walk(self._folder) for name in names)
        if self._folder.is_file() or not all(map(is_system_file, files)):
            raise SetupError(
                f"{self._folder} is not a virtual environment: move it away,"
                " or name another folder with VENV="
            )

    def _defect(self) -> str:
        """Return why the environment has to be replaced, or nothing."""
        version = self._output_of(_PRINT_VERSION)
        if not version:
            return "its Python is gone"
        if version != f"{sys.version_info.major}.{sys.version_info.minor}":
            return f"it has Python {version}"
        if self._was_moved():
            return "it was made in another place"
        packages = next(self._folder.glob(f"lib/*{version}*/site-packages"), None)
        if packages is None:
            return f"it has no packages for Python {version}"
        # pip writes INSTALLER after a package's files, but takes one without it for installed.
        markers = [info / "INSTALLER" for info in packages.glob("[!.]*.dist-info")]
        if not all(path.exists() for path in (self._activate, *markers)):
            return "its set-up was interrupted"
        return ""

    def _was_moved(self) -> bool:
        """Return whether its scripts, which hold absolute paths, belong to another folder."""
        for line in os.fsdecode(self._config.read_bytes()).splitlines():
            if line.startswith("command = "):
                _, _, arguments = line.partition(" -m venv")
                _, _, path = arguments.partition(" /")
                return Path("/", path).resolve() != self._folder.resolve()
        return False

    def _runs_this_checkout(self) -> bool:
        source = Path(self._output_of(_PRINT_SOURCE))
        return source.resolve() == Path("paxos_tui/__init__.py").resolve()

    def _output_of(self, code: str) -> str:
        """Return what `code` prints in the environment, or nothing if it fails."""
        try:
            done = subprocess.run([self._python, "-I", "-c", code], capture_output=True, check=True)
        except (OSError, subprocess.CalledProcessError):
            return ""
        return os.fsdecode(done.stdout).strip()

    def _clear(self) -> None:
        """Delete what was installed. `pyvenv.cfg` stays, so that the next run can finish this."""
        self._activate.unlink(missing_ok=True)
        self._remove_stamps()
        for name in ("bin", "include", "lib64", "lib"):
            path = self._folder / name
            if path.is_symlink():
                path.unlink()
            elif path.exists():
                shutil.rmtree(path)

    def _create(self) -> None:
        venv.create(self._folder.resolve(), symlinks=True)

    def _install(self, extra: str) -> None:
        purpose = f"with the extra {extra}" if extra else "to run the program"
        print(f"Setting up {self._folder} {purpose}", flush=True)
        project = f".[{extra}]" if extra else "."
        options = ("--quiet", "--disable-pip-version-check", "--editable")
        if not self._output_of("from importlib.metadata import version; print(version('pip'))"):
            self._run_module("ensurepip", "--default-pip")
        self._run_module("pip", "install", *options, project)
        for installed in ("", extra, *INCLUDED_EXTRAS.get(extra, ())):
            self._stamp(installed).touch()

    def _run_module(self, module: str, *arguments: str) -> None:
        variables = os.environ | {"PIP_CONSTRAINT": "constraints.txt"}
        output = subprocess.DEVNULL if module == "ensurepip" else None
        if subprocess.call([self._python, "-m", module, *arguments], env=variables, stdout=output):
            raise SetupError(
                f"{module} failed on Python {sys.version.split()[0]}. Run make again to retry,"
                " or name another Python with PYTHON="
            )

    def _stamp(self, extra: str) -> Path:
        """Return the file whose date says when `extra` was installed."""
        return self._folder / (f".extra-{extra}" if extra else ".program")

    def _is_current(self, extra: str) -> bool:
        stamp = self._stamp(extra)
        changed = max(path.stat().st_mtime for path in REQUIREMENT_FILES)
        return stamp.exists() and stamp.stat().st_mtime >= changed

    def _remove_stamps(self) -> None:
        for stamp in (self._stamp(""), *self._folder.glob(".extra-*")):
            stamp.unlink(missing_ok=True)


@contextlib.contextmanager
def _checkout_lock() -> Iterator[None]:
    """Wait for any other make, whose unfinished installation would look interrupted."""
    with open(__file__, "rb") as file:
        with contextlib.suppress(OSError):  # some network file systems have no such locks
            fcntl.flock(file, fcntl.LOCK_EX)
        yield


def main() -> None:
    """Set up the environment that the command line names."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path)
    parser.add_argument("extra", nargs="?", default="")
    arguments = parser.parse_args()
    try:
        with _checkout_lock():
            Environment(arguments.folder).provide(arguments.extra)
    except (SetupError, OSError, ValueError) as error:  # venv refuses some paths with ValueError
        sys.exit(str(error))
    except KeyboardInterrupt:
        sys.exit("The set-up was interrupted. The next make finishes it.")


if __name__ == "__main__":
    main()
