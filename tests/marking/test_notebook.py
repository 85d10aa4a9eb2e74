"""The code cells of a notebook become plain Python."""

import json
import random

import pytest

from paxos_tui.marking.files import UnreadableError
from paxos_tui.marking.notebook import read_notebook
from tests.marking.downloads import notebook

CELLS = {
    "%pip install x\n!ls\nfiles = !ls\nlen?\nx += 1": 1,
    "%%time\nx += 2": 2,
    "%%bash\nx += 100": 0,
    "pip install paxos-tui": 0,
    "%load_ext autoreload\nx += (7\n% 4\n!= 0)": 1,
    "if x:\r\n    !echo $x\r\nx += 4": 4,
    "  x += 8": 8,
    "from __future__ import annotations\ny: Unknown = '\ud800'": 0,
    "x += len('''\n%magic\n''')": 8,
    "": 0,
}
"""Cells, and what each adds to x."""


def _read(*cells):
    return read_notebook(notebook(*cells).encode())


def test_any_cells_do_what_they_do_in_jupyter_and_keep_their_lines():
    for seed in range(100):
        cells = random.Random(seed).choices(list(CELLS), k=5)
        script, _ = _read(*cells, "\nlast = x")
        exec(compile(script.text, "cells", "exec", dont_inherit=True), names := {"x": 0})
        assert names["last"] == sum(CELLS[cell] for cell in cells), seed
        assert script.places[script.text.split("\n").index("last = x")] == (6, 2), seed


def test_a_syntax_error_in_a_definition_is_kept():
    assert "class Acceptor\n" in _read("%time\nclass Acceptor\n  pass")[0].text


def test_cells_may_write_files_and_run_them():
    script, written = _read("%%writefile a.py\nx = 1", "%%writefile -a a.py\ny = 2", "%run a.py")
    assert written["a.py"].text.split() == ["x", "=", "1", "y", "=", "2"]
    assert script.text.strip() == "from a import *"


def test_only_code_cells_count_whatever_their_output_is():
    code = {"cell_type": "code", "source": "x = 1", "outputs": [float("nan")]}
    data = json.dumps({"cells": [{"cell_type": "markdown", "source": "y = 2"}, code]})
    script, _ = read_notebook(data.encode("utf-16"))
    assert (script.text.strip(), script.places[-1]) == ("x = 1", (2, 1))


@pytest.mark.parametrize("data", [b"", b"[]", b'{"cells": [1]}', b"<html>", b"\xff\0", b"[" * 9999])
def test_a_damaged_notebook_is_refused(data):
    with pytest.raises(UnreadableError, match="the notebook is damaged"):
        read_notebook(data)
