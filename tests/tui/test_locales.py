"""The locale decides between Unicode and ASCII, and Python's UTF-8 mode does not."""

import subprocess
import sys

import pytest

from tests.layers import ROOT
from tests.locales import latin1_locale

pytestmark = pytest.mark.real_time

PROBE = "from paxos_tui.picture.parts import *; print(glyphs_for(plain=False) is ASCII)"


@pytest.mark.parametrize(
    ("variables", "is_ascii"),
    [
        (None, True),
        ({"LANG": "C.UTF-8"}, False),
        ({"LANG": "C"}, False),
        ({"LC_ALL": "C"}, False),
        ({"LC_ALL": "C", "PYTHONUTF8": "0"}, True),
        ({"PYTHONUTF8": "1"}, False),  # a console of `serve`
    ],
)
def test_ascii_is_the_default_only_in_a_locale_of_another_encoding(tmp_path, variables, is_ascii):
    environment = variables or latin1_locale(tmp_path)
    output = subprocess.check_output([sys.executable, "-c", PROBE], env=environment, cwd=ROOT)
    assert output.decode().strip() == str(is_ascii)
