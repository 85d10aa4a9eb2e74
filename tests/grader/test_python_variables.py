"""A verdict or a mark does not depend on the variables that change how Python runs code."""

import json
import os
import subprocess

import pytest

from benchmarks.grading.paxos_variants import USUAL_BUGS, variant
from paxos_engine.grader.blame.statements import Statements
from paxos_engine.grader.source import Sources
from paxos_engine.grader.steps import CodeError
from tests.grader.files import FIRST_LINE, loaded
from tests.locales import latin1_locale
from tests.marking.downloads import notebook, write
from tests.tui.command import PROGRAM

HALF = variant(USUAL_BUGS["half is a quorum"])

NOTICED_BY = {
    "PYTHONOPTIMIZE=2": "assert False",
    "PYTHON_LAZY_IMPORTS=all": "import no_such_module",
    "PYTHONINTMAXSTRDIGITS=0": "str(10**5000)",
    "PYTHONBREAKPOINT=0": "breakpoint()",
    "PYTHON_CPU_COUNT=999": "import os; 1 / (os.cpu_count() == 999)",
    "PYTHON_OF_A_LATER_RELEASE=1": "import os; os.environ['PYTHON_OF_A_LATER_RELEASE']",
}
"""A statement that fails, unless Python has the variable."""

UNUSUAL = {
    "PYTHON_LAZY_IMPORTS": "all",
    "PYTHONOPTIMIZE": "2",
    "PYTHONINTMAXSTRDIGITS": "640",
    "PYTHONWARNINGS": "error",
    "PYTHONHASHSEED": "7",
    "PYTHONDEVMODE": "1",
    "PYTHONIOENCODING": "utf-8:strict",
}


def _report(*arguments, variables):
    command = [*PROGRAM, "grade", "--json", *arguments]
    done = subprocess.run(command, capture_output=True, env=os.environ | variables, check=False)
    return json.loads(done.stdout, object_hook=lambda fields: fields | {"seconds": 0})


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize("setting", NOTICED_BY)
def test_the_code_does_not_get_the_variable(tmp_path, monkeypatch, setting):
    monkeypatch.setenv(*setting.split("="))
    edits = {FIRST_LINE: f"{NOTICED_BY[setting]}\n{FIRST_LINE}"}
    with pytest.raises(CodeError, match=r"^line 3: "), loaded(tmp_path, edits):
        pass


def test_the_code_gets_the_search_path_and_other_programs_variables(tmp_path, monkeypatch):
    write(tmp_path, {"course/given.py": "import os\nos.environ['COURSE']", "work": None})
    monkeypatch.setenv("PYTHONPATH", str(tmp_path / "course"), prepend=os.pathsep)
    monkeypatch.setenv("COURSE", "Distributed systems")
    with loaded(tmp_path / "work", {FIRST_LINE: f"import given\n{FIRST_LINE}"}) as program:
        assert not program.is_log


@pytest.mark.filterwarnings("error")
def test_the_search_for_the_cause_reads_a_file_that_python_warns_of(tmp_path):
    statements = Statements(Sources(tmp_path / "mine.py", "pattern = (\n'\\d')"))
    assert statements.at(2) is statements.at(1)


@pytest.mark.slow
@pytest.mark.real_time
def test_a_file_and_a_class_get_the_same_reports(tmp_path):
    long_number = f"LONG = {'9' * 700}"
    files = {
        "ada.py": f"import re\nPATTERN = '\\d'\n{HALF}",
        "ben.py": HALF.replace("self.round += 1", "assert False"),
        "cy.ipynb": notebook(long_number, "import no_such_module", f"{HALF}\nassert LONG"),
    }
    write(tmp_path, files)
    for path in (tmp_path / "ada.py", tmp_path):
        usual = _report(path, variables={})
        assert "unsafe" in json.dumps(usual)
        assert _report(path, variables=UNUSUAL) == usual


@pytest.mark.slow
@pytest.mark.real_time
def test_file_names_keep_their_bytes_if_only_the_caller_reads_them_as_latin_1(tmp_path):
    variables = latin1_locale(tmp_path) | {"PYTHONUTF8": "0"}
    files = {"mine.py": "from größe import *", "größe.py": HALF}
    write(tmp_path / "Zoë", files)
    report = _report(tmp_path / "Zoë" / "mine.py", variables=variables)
    assert report["verdict"] == "unsafe"
    assert "größe.py".encode().decode("latin-1") in json.dumps(report, ensure_ascii=False)
