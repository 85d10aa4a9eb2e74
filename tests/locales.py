"""Makes a real locale with another encoding than UTF-8, which few machines have installed."""

import shutil
import subprocess
from pathlib import Path

import pytest


def latin1_locale(folder: Path) -> dict[str, str]:
    """Compile a locale into `folder`, and return the environment variables that select it."""
    if not shutil.which("localedef"):
        pytest.skip("needs the localedef of Linux")
    codes = (f"<U{code:04X}> \\x{code:02x}" for code in range(256))
    charmap = ["<code_set_name> ISO-8859-1", "CHARMAP", *codes, "END CHARMAP", ""]
    (folder / "charmap").write_text("\n".join(charmap))
    (folder / "source").write_text("LC_CTYPE\nEND LC_CTYPE\n")
    command = ["localedef", "--force", "-f", "./charmap", "-i", "./source", "./de_DE.ISO-8859-1"]
    subprocess.run(command, cwd=folder, capture_output=True, check=False)  # it warns of defaults
    return {"LOCPATH": str(folder), "LC_ALL": "de_DE.ISO-8859-1"}
