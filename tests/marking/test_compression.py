"""An archive that cannot be unpacked is refused, also on a Python that lacks a compression."""

import subprocess
import sys
import zipfile

import pytest

from paxos_tui.marking.files import File, UnreadableError

WITHOUT_LZMA = """
import pathlib, sys
sys.modules.pop("zipfile", None)
sys.modules["lzma"] = None
from paxos_tui.marking.files import File, UnreadableError
for entry in File(pathlib.Path(sys.argv[1])).contents.entries:
    try:
        print(entry.read(100).decode())
    except UnreadableError as error:
        print(error)
"""


@pytest.fixture
def archive(tmp_path):
    with zipfile.ZipFile(path := tmp_path / "class.zip", "w") as file:
        file.writestr("ada.py", "deflated", zipfile.ZIP_DEFLATED)
        file.writestr("ben.py", "packed with lzma", zipfile.ZIP_LZMA)
    return path


@pytest.mark.real_time
def test_a_python_without_lzma_refuses_only_the_files_that_need_it(archive):
    output = subprocess.check_output([sys.executable, "-c", WITHOUT_LZMA, archive], text=True)
    ada, ben = output.splitlines()
    assert ada == "deflated"
    assert ben.startswith("the archive cannot be unpacked")
    assert "lzma" in ben


def test_damaged_lzma_is_refused(archive):
    data = archive.read_bytes()
    start = data.index(b"ben.py") + len("ben.py") + 4  # the options of the filter
    archive.write_bytes(data[:start] + b"\xff" * 8 + data[start + 8 :])
    _, ben = File(archive).contents.entries
    with pytest.raises(UnreadableError, match="cannot be unpacked"):
        ben.read(100)
