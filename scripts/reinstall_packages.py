"""Installs again what a virtual environment held under an earlier Python.

Run it with the environment's new Python, in the checkout, once the program is installed. It names
each package that fails, and still exits with 0, because the program runs without them.
"""

import re
import shlex
import subprocess
import sys
import sysconfig
from collections.abc import Iterable
from importlib.metadata import Distribution, distributions, version
from pathlib import Path
from typing import Final

DONE: Final = ".installed-again"
"""A file in the earlier Python's folder, so that the work is done once, but done to its end."""

PIP_INSTALL: Final = [sys.executable, "-m", "pip", "install"]
PIP_FLAGS: Final = ["--disable-pip-version-check", "--quiet", "--no-user"]
CONSTRAINTS: Final = "constraints.txt"


def main() -> None:
    """Carry over the packages of each earlier Python, the most recent first."""
    current = Path(sysconfig.get_path("purelib"))
    folders = Path(sys.prefix).glob("lib/python*/site-packages")
    for folder in sorted(folders, key=lambda folder: folder.stat().st_mtime, reverse=True):
        if not folder.samefile(current) and not (folder / DONE).exists():
            reinstall(folder, current)
            (folder / DONE).touch()


def reinstall(old_folder: Path, new_folder: Path) -> None:
    """Install the user's packages of `old_folder` that `new_folder` lacks."""
    pinned = names_in(Path(CONSTRAINTS).read_text(encoding="utf-8").splitlines())
    # A package that wants another version of the program must not fetch a stranger's of that name.
    program = f"paxos-tui=={version('paxos-tui')}"
    failures = []
    for package in own_packages(old_folder):
        if any(distributions(name=package.name, path=[str(new_folder)])):
            continue
        arguments = pip_arguments(package, is_pinned=normal_name(package.name) in pinned)
        print(f"Installing {package.name} again, for the new Python", flush=True)
        command = [*PIP_INSTALL, *PIP_FLAGS, "--constraint", CONSTRAINTS, program, *arguments]
        if subprocess.run(command, capture_output=True, check=False).returncode:
            failures.append(f"  {package.name}: {shlex.join([*PIP_INSTALL, *arguments])}")
    if failures:
        heading = (
            "These packages were NOT installed again. To see why, or to try another version, run:"
        )
        print(heading, *failures, sep="\n", file=sys.stderr)


def own_packages(folder: Path) -> list[Distribution]:
    """Return the packages in `folder` that did not come merely because another needs them.

    Those from a folder or a URL are first, so that pip seeks none of them in a registry.
    """
    readable = (it for it in distributions(path=[str(folder)]) if it.read_text("METADATA"))
    packages = {normal_name(it.name): it for it in readable}
    needed = {name for package in packages.values() for name in requirements(package)}
    not_the_users = {"paxos-tui", "pip", "setuptools"}  # `venv` brought setuptools with pip
    if program := packages.get("paxos-tui"):
        not_the_users |= requirements(program)
    own = [
        package
        for name, package in sorted(packages.items())
        if name not in not_the_users and (name not in needed or was_chosen(package))
    ]
    return sorted(own, key=lambda package: package.origin is None)


def was_chosen(package: Distribution) -> bool:
    """Return whether somebody has asked for `package` by its name or its place."""
    return package.read_text("REQUESTED") is not None or package.origin is not None


def pip_arguments(package: Distribution, *, is_pinned: bool) -> list[str]:
    """Return what installs `package` from the same place, and in its version unless we pin one."""
    origin = package.origin
    if origin is None:
        return [package.name if is_pinned else f"{package.name}=={package.version}"]
    url = origin.url
    if hasattr(origin, "vcs_info"):
        url = f"{origin.vcs_info.vcs}+{url}@{origin.vcs_info.commit_id}"
    if hasattr(origin, "subdirectory"):
        url += f"#subdirectory={origin.subdirectory}"
    if hasattr(origin, "dir_info") and getattr(origin.dir_info, "editable", False):
        return ["--editable", url]
    return [f"{package.name} @ {url}"]


def requirements(package: Distribution) -> set[str]:
    """Return the names of what `package` needs without any of its extras."""
    return names_in(line for line in package.requires or () if "extra ==" not in line)


def names_in(lines: Iterable[str]) -> set[str]:
    """Return the names with which lines such as `click>=8.1` begin."""
    return {normal_name(name[0]) for line in lines if (name := re.match(r"[\w.-]+", line))}


def normal_name(name: str) -> str:
    """Return the one spelling of a package's name."""
    return re.sub(r"[-_.]+", "-", name).lower()


if __name__ == "__main__":
    main()
