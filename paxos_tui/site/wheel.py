"""Packs the running program as a wheel, so that a visitor of the site can install it.

An installed program has neither its `pyproject.toml` nor a build backend.
"""

import base64
import hashlib
import zipfile
from importlib import metadata
from pathlib import Path
from typing import Final

from paxos_engine.system.system_files import is_system_file

PACKAGE: Final = Path(__file__).parents[1]

WHEEL_FILE: Final = """\
Wheel-Version: 1.0
Generator: paxos-tui
Root-Is-Purelib: true
Tag: py3-none-any
"""


def data_folder(name: str) -> Path:
    """Return the folder "docs" or "themes": in the package, or beside it in a checkout."""
    return PACKAGE / name if (PACKAGE / name).is_dir() else PACKAGE.parent / name


def write_wheel(folder: Path) -> str:
    """Write the wheel into `folder`, and return its name."""
    distribution = metadata.distribution("paxos-tui")
    stem = f"paxos_tui-{distribution.version}"
    files = _program_files()
    for name in ("METADATA", "entry_points.txt", "licenses/LICENSE"):
        files[f"{stem}.dist-info/{name}"] = (distribution.read_text(name) or "").encode()
    files[f"{stem}.dist-info/WHEEL"] = WHEEL_FILE.encode()
    record = f"{stem}.dist-info/RECORD"
    rows = [f"{name},sha256={_digest(data)},{len(data)}\n" for name, data in files.items()]
    files[record] = "".join([*rows, f"{record},,\n"]).encode()
    path = folder / f"{stem}-py3-none-any.whl"
    with zipfile.ZipFile(path, "w") as archive:
        for name, data in files.items():
            # Without a date, the same content gives the same archive.
            archive.writestr(zipfile.ZipInfo(name), data, zipfile.ZIP_DEFLATED)
    return path.name


def _program_files() -> dict[str, bytes]:
    """Return the content of the packages, by the path in the wheel."""
    folders = {
        "paxos_engine": PACKAGE.parent / "paxos_engine",
        "paxos_tui": PACKAGE,
        "paxos_tui/themes": data_folder("themes"),
        "paxos_tui/docs": data_folder("docs"),
    }
    files = {}
    for target, folder in folders.items():
        for path in folder.rglob("*"):
            name = f"{target}/{path.relative_to(folder).as_posix()}"
            if path.is_file() and _is_shipped(name):
                files[name] = path.read_bytes()
    return dict(sorted(files.items()))


def _is_shipped(name: str) -> bool:
    if any(map(is_system_file, name.split("/"))):
        return False
    if name.startswith("paxos_tui/docs/"):
        return name.endswith((".md", ".svg"))
    return "/__pycache__/" not in name and "/." not in name


def _digest(data: bytes) -> str:
    return base64.urlsafe_b64encode(hashlib.sha256(data).digest()).decode().rstrip("=")
