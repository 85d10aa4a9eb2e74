"""A notebook loads without the failing code that its solution does not need."""

from functools import partial

import pytest

from benchmarks.grading.paxos_variants import variant
from paxos_engine.grader.program import Program
from paxos_engine.grader.steps import CodeError
from paxos_tui.marking.notebook import read_notebook
from paxos_tui.marking.skipping import skip_failing_statements
from tests.marking.downloads import notebook

SOLUTION = variant({})
USES_HALF = variant({"len(node.acceptors) // 2": "half(node.acceptors)"})
CAN_PLOT = variant({"def begin(": "def plot(self): plt.show()\n    def begin("})
TYPED = variant({"node, saved)": "node: Node, saved: Disk)"})

LOADS = {
    "an experiment fails inside a class": ([SOLUTION, "node = Proposer(None, None)"], [2]),
    "display follows a class in its cell": ([f"{SOLUTION}display(Acceptor)"], [1]),
    "only an unused method plots": (["import no_plots as plt", CAN_PLOT, "plt.show()"], [1, 3]),
    "a needed line follows": (["import no_plots\nhalf = lambda x: len(x) // 2", USES_HALF], [1]),
    "drafts have syntax errors": (["class Acceptor\n pass", SOLUTION, "def f(:", "f()"], [1, 3, 4]),
    "a draft fails": (
        ["@gone\nclass Acceptor: pass", SOLUTION, "class Leader(Gone): pass"],
        [1, 3],
    ),
    "it exits or asks": ([SOLUTION, "exit()", "input()", "import os; os._exit(0)"], [2, 3, 4]),
    "it awaits": ([SOLUTION, "await main()"], [2]),
    "statements share lines": (["x = (1,\n2); print(\ngone); y = (\n3)", SOLUTION], [1]),
    "only types need an import": (["from no_stubs import Node\ntype Disk = Node", TYPED], [1]),
    "nothing fails": ([SOLUTION, "print(1)"], []),
}

FAILS = {
    "No module named 'gone'": ["import gone", "def half(x): return gone.half(x)", USES_HALF],
    "SyntaxError": ["def half(x) return 1", USES_HALF],
    "name 'Gone' is not defined": [variant({"class Acceptor:": "class Acceptor(Gone):"})],
}


def _skipped_cells(path, cells):
    script, _ = read_notebook(notebook(*cells).encode())
    path.write_text(script.text)
    failing = [script.places[line - 1][0] for line, _ in skip_failing_statements(path)]
    return sorted(failing + script.skipped_cells)


@pytest.mark.slow
@pytest.mark.parametrize(("cells", "skipped"), LOADS.values(), ids=LOADS)
def test_failing_code_that_is_not_needed_is_skipped(tmp_path, cells, skipped):
    assert _skipped_cells(tmp_path / "mine.ipynb", cells) == skipped
    with Program(tmp_path / "mine.ipynb") as program:
        assert not program.start(1, 3).error


@pytest.mark.slow
@pytest.mark.parametrize("error", FAILS)
def test_needed_code_stays_and_shows_its_error(tmp_path, error):
    assert _skipped_cells(tmp_path / "mine.ipynb", FAILS[error]) == []
    with pytest.raises(CodeError, match=error):
        Program(tmp_path / "mine.ipynb")


@pytest.mark.slow
def test_a_call_that_never_returns_is_skipped(tmp_path, monkeypatch):
    monkeypatch.setattr("paxos_tui.marking.skipping.Program", partial(Program, max_seconds=2))
    cells = ["import time\ndef wait(): time.sleep(999)", SOLUTION, "wait()"]
    assert _skipped_cells(tmp_path / "mine.ipynb", cells) == [3]
