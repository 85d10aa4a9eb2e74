"""Recognises what operating systems and file servers put into folders by themselves."""

import fnmatch
import re
from collections.abc import Iterable
from pathlib import Path
from typing import Final

_PATTERNS: Final = (
    # Linux
    "lost+found", ".directory", ".trash", ".trash-*", ".fuse_hidden*",
    # macOS
    ".ds_store", "._*", "__macosx", "icon\r", ".localized", ".apdisk", ".appledouble",
    ".documentrevisions-v100", ".fseventsd", ".metadata_never_index", ".spotlight-v100",
    ".temporaryitems", ".trashes", ".volumeicon.icns", ".com.apple.timemachine.*",
    # Windows. WSL shows the mark of a download as a file beside it.
    "desktop.ini", "thumbs.db", "ehthumbs.db", "$recycle.bin", "system volume information",
    "*[:\uf03a]zone.identifier",
    # File servers
    ".nfs[0-9a-f.]*", ".snapshot", ".zfs", "@eadir", "#recycle",
)  # fmt: skip

_SYSTEM_NAME: Final = re.compile("|".join(map(fnmatch.translate, _PATTERNS)))


def is_system_file(name: str) -> bool:
    """Return whether a file or folder of this name is the system's, and so nobody's data."""
    return _SYSTEM_NAME.match(name.lower()) is not None


def without_system_files(paths: Iterable[Path]) -> list[Path]:
    """Return those of `paths` that are not the system's."""
    return [path for path in paths if not is_system_file(path.name)]
