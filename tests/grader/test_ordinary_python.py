"""Objects of every usual kind survive between calls, and code may be spread over files."""

import json
import resource
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from benchmarks.grading.paxos_variants import USUAL_BUGS, variant
from paxos_engine.grader.messages import TIMEOUT, Message, Number
from paxos_engine.grader.narration import narrate
from paxos_engine.grader.program import Program
from paxos_engine.grader.stages import STAGES, grade
from paxos_engine.grader.steps import ACCEPTOR, CodeError, GraderError
from paxos_tui.grade_report.as_json import report_data
from paxos_tui.grade_report.as_text import report_lines
from paxos_tui.grade_report.report import GradeReport
from tests.grader.files import FIRST_LINE, TIMEOUT_BODY, loaded, write
from tests.tui.command import call

DEFINITIONS = """\
import abc, collections, dataclasses, enum, functools, itertools, logging, queue, random, sys
import msgspec, threading, types, typing, weakref
sys.stdout.reconfigure(encoding="utf-8")
T = typing.TypeVar("T")
@typing.runtime_checkable
class Node(typing.Protocol):
    def save(self, data): ...
class Disk(typing.TypedDict):
    round: int
class Pair(typing.NamedTuple):
    first: int
    rest: list
@dataclasses.dataclass(frozen=True, slots=True, order=True)
class Frozen:
    first: int
class Cell(typing.Generic[T], abc.ABC):
    def __init__(self): self.items = []
    @functools.cached_property
    def first(self): return []
class Wrapper:
    def __init__(self, inner): self.inner = inner
    def __getattr__(self, name): return getattr(self.inner, name)
class Tally(set):
    def __init__(self, needed): self.needed = needed
class Table(collections.defaultdict):
    def __init__(self):
        super().__init__(list)
        self.note = []
class Ballot(tuple):
    def __new__(cls, round, rank): return super().__new__(cls, (round, rank))
class Private:
    __slots__ = ("__items",)
    def __init__(self): self.__items = []
    def items(self): return self.__items
class Struct(msgspec.Struct):
    items: list
class Namespace(types.SimpleNamespace):
    def __getattr__(self, name): raise AttributeError(name)
class Phase(enum.IntEnum):
    ONE = 1
def lists(): return collections.defaultdict(lambda: [0])
def closures():
    total = 0
    def bump():
        nonlocal total
        total += 1
    return bump, lambda: total
class Proposer:
    __init__ = on_timeout = on_promise = on_accepted = lambda *_: None
class Acceptor:
    def __init__(self, node, saved): self.node = node
    def on_prepare(self, number): self.x = eval(CASES[number[0]][0])
    def on_accept(self, number, value): exec(CASES[number[0]][1 + (value == "Y")])
"""

CASES = [
    ("Disk(round=1)", "self.x['round'] += 1", "self.x == {'round': 2}"),
    ("Pair(1, [])", "self.x.rest.append(1)", "self.x == Pair(1, [1])"),
    ("{Frozen(2)}", "self.x.add(Frozen(1))", "min(self.x).first == 1"),
    ("Cell[int]()", "self.x.first.append(1)", "self.x.first == [1]"),
    ("Wrapper([])", "self.x.append(1)", "self.x.inner == [1]"),
    ("Tally(2)", "self.x.add(1)", "(self.x, self.x.needed) == ({1}, 2)"),
    ("Table()", "self.x[1].append(2); self.x.note += [3]", "self.x[1] + self.x.note == [2, 3]"),
    ("Ballot(1, 2)", "pass", "type(self.x) is Ballot and self.x == (1, 2)"),
    ("Struct([])", "self.x.items.append(1)", "self.x == Struct([1])"),
    ("Namespace()", "self.x.total = 1", "self.x.total == 1"),
    ("Private()", "self.x.items().append(1)", "self.x.items() == [1]"),
    ("[Phase.ONE, Phase]", "pass", "self.x[0] is Phase.ONE is self.x[1](1)"),
    ("closures()", "self.x[0]()", "self.x[1]() == 1"),
    ("lists()", "self.x[1] += [1]", "self.x[1] + self.x[2] == [0, 1, 0]"),
    ("collections.Counter()", "self.x['a'] += 1", "self.x.most_common() == [('a', 1)]"),
    ("collections.deque([1], 1)", "self.x.append(2)", "[*self.x] == [2]"),
    ("itertools.count(1, 2)", "next(self.x)", "next(self.x) == 3"),
    ("random.Random(1)", "self.x.random()", "self.x.random() != random.Random(1).random()"),
    ("[threading.Lock(), threading.RLock()]", "with self.x[0]: pass", "self.x[0].acquire(False)"),
    ("queue.Queue()", "self.x.put(1)", "self.x.get() == 1"),
    ("logging.getLogger('a')", "self.x.error('hi')", "self.x.name == 'a'"),
    ("types.MappingProxyType({1: []})", "self.x[1].append(1)", "self.x[1] == [1]"),
    ("functools.partial(self.on_prepare)", "pass", "self.x.func.__self__ is self"),
    ("weakref.ref(self)", "pass", "self.x() is self"),
    ("[sys.stdout, print, self.node.save]", "self.x[2](1)", "isinstance(self.node, Node)"),
]
"""An object, a change to it in the next call, and what holds in the call after that."""


@pytest.fixture(scope="module")
def program(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Program]:
    path = tmp_path_factory.mktemp("objects") / "mine.py"
    cases = [(setup, change, f"assert {check}") for setup, change, check in CASES]
    path.write_text(f"{DEFINITIONS}CASES = {cases}")
    with Program(path) as loaded_program:
        yield loaded_program


@pytest.mark.parametrize("case", range(len(CASES)), ids=[case[0] for case in CASES])
def test_an_object_survives_between_calls(program: Program, case: int) -> None:
    step = program.start(ACCEPTOR, 0)
    number = Number(case, 1)
    accepts = [Message("accept", number, value=value) for value in "XY"]
    for given in (Message("prepare", number), *accepts):
        step = program.step(step.after, given)
        assert step.error == ""


@pytest.mark.slow
def test_a_bug_in_a_package_has_its_file_and_line(tmp_path: Path) -> None:
    (package := tmp_path / "paxos").mkdir()
    (package / "__init__.py").write_text("from .roles import Acceptor, Proposer\n")
    roles = variant(USUAL_BUGS["half is a quorum"])
    (package / "roles.py").write_text(roles, encoding="utf-16")
    (mine := tmp_path / "mine.py").write_text("from paxos import *\n")
    line = 1 + roles[: roles.index("self.majority =")].count("\n")
    with Program(mine) as program:
        result = grade(program, stages=STAGES[:1])
        found = GradeReport(program, result, narrate(program, result.counterexample))
    data = report_data(found)
    report = " ".join(" ".join(report_lines(found)).split())
    assert (data["line_file"], data["line"]) == (str(package / "roles.py"), line)
    assert f"roles.py:{line} self.majority =" in report
    assert "sends prepare (1, 1) paxos/roles.py:49" in report


@pytest.mark.slow
def test_an_imported_file_that_cannot_be_loaded_is_named(tmp_path: Path) -> None:
    (tmp_path / "helper.py").write_text("x = 1\ndef (\n")
    with pytest.raises(CodeError, match=r"^helper.py:2: SyntaxError"):
        Program(write(tmp_path, {FIRST_LINE: "from . import helper"}))


@pytest.mark.slow
def test_it_needs_no_file_that_it_can_write(tmp_path: Path) -> None:
    path = write(tmp_path, {TIMEOUT_BODY: "return"})
    done = subprocess.run(
        [sys.executable, "-Bm", "paxos_tui", "grade", str(path), "--json"],
        capture_output=True,
        check=False,
        preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_FSIZE, (0, 0)),
    )
    assert json.loads(done.stdout)["verdict"] == "stuck"


@pytest.mark.slow
@pytest.mark.parametrize("value", ["(x for x in ())", "__import__('itertools').cycle('ab')"])
def test_what_the_grader_cannot_copy_is_no_verdict(tmp_path: Path, value: str) -> None:
    done = call("grade", str(write(tmp_path, {TIMEOUT_BODY: f"self.x = {value}"})), "--json")
    assert (done.returncode, json.loads(done.stdout)["verdict"]) == (70, "error")
    assert "it cannot copy self.x (line 46), so keep plain data there" in done.stderr
    assert done.stderr.count("\n") == 1


@pytest.mark.slow
def test_a_process_that_is_killed_from_outside_is_no_verdict(tmp_path: Path) -> None:
    edits = {TIMEOUT_BODY: "import os; os.kill(os.getpid(), 9)"}
    with loaded(tmp_path, edits) as program, pytest.raises(GraderError, match="was killed"):
        program.step(program.start(1, 3).after, TIMEOUT)
