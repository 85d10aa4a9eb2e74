"""What Python binds or caches at its first use is no shared state, and annotations never run.

Each case gets a new process, so that it is the first use.
"""

import pytest

from paxos_engine.grader.messages import Message, Number
from paxos_engine.grader.program import Program
from paxos_engine.grader.steps import ACCEPTOR, CodeError
from tests.grader.files import FIRST_LINE, loaded, write

pytestmark = pytest.mark.usefixtures("forked_children")

HELPER = """\
lazy from cycle import BACK
HEARD, IDLE = [], object()
TABLE = [number for number in range(20_000)]
def following(number): return number + 1
"""

DEFINITIONS = """\
import abc, copy, dataclasses, enum, functools, inspect, math, pickle, re, string, typing, warnings
from urllib.parse import urlsplit
lazy import colorsys, os, helper, not_installed
lazy import xml.dom
lazy from helper import BACK, HEARD, IDLE, following
lazy from datetime import UTC
lazy from fractions import Fraction

type Votes = dict[str, int]
def typed[T: int = bool](number: T, heard: Votes = ()) -> list[T]: return [number]
class Box[T: int]:
    total: int = 0
    @classmethod
    def make(cls, total: int): return cls()
class Config:
    @functools.cached_property
    def majority(self): return 2
    @functools.cached_property
    def heard(self): return []
    @functools.singledispatchmethod
    def name_of(self, value): return "?"
class Phase(enum.Flag):
    ONE, TWO = 1, 2
    @functools.cached_property
    def title(self): return self.name.lower()
@typing.runtime_checkable
class Counts(typing.Protocol):
    def count(self): ...
class Counter(Counts):
    def count(self): return 1
class Shape(abc.ABC):
    __slots__ = ("size",)
class Greeting(string.Template): pass
@functools.cache
class Registry:
    def __init__(self): self.heard = []
@dataclasses.dataclass(frozen=True)
class Ballot:
    round: int
CONFIG, WORD, LIMITS = Config(), re.compile("(?P<a>a)"), frozendict(a=[])
NOBODY, GREETING, comb = sentinel("NOBODY"), Greeting("$a"), functools.cache(math.comb)

class Proposer:
    __init__ = on_timeout = on_promise = on_accepted = lambda *_: None
class Acceptor:
    def __init__(self, node, saved): self.node = node
    def on_accept(self, number, value): pass
    def on_prepare(self, number):
        global Fraction
"""

HARMLESS = [
    "self.x = colorsys.ONE_THIRD, xml.dom.Node, os.sep, Fraction(1, 2); self.node.save(UTC)",
    "self.x = following(1), helper.following(2), BACK, len(HEARD)",
    "assert getattr(self, 'x', IDLE) is IDLE; self.x = IDLE",
    "self.x = CONFIG.majority, len(CONFIG.heard), Phase.ONE.title, Config().majority",
    "inspect.signature(typed), inspect.signature(Box.make), typing.get_type_hints(Box)",
    "Votes.__value__, typed.__type_params__[0].__bound__, typed.__type_params__[0].__default__",
    "self.x = Box[Votes](), Box[Box.__type_params__[0]](), Votes",
    "self.x = Counter(), isinstance(self, Counts), isinstance(1, Shape), CONFIG.name_of(1)",
    "self.x = ~Phase.ONE, Phase(3), copy.deepcopy(Shape()), pickle.dumps(Ballot(1))",
    "WORD.groupindex, re.match('b+', 'b'), GREETING.substitute(a=1), warnings.warn('old')",
    "self.x = urlsplit('//a').netloc, comb(4, 2), len(Registry().heard)",
    "assert getattr(self, 'x', [NOBODY])[0] is NOBODY; self.x = NOBODY, frozendict(a=[1]), LIMITS",
]

SHARED = {
    "HEARD.append(1)": "helper.HEARD",
    "helper.HEARD = 1": "helper.HEARD",
    "Fraction = 1": "Fraction",
    "colorsys.heard = 1": "colorsys.heard",
    "os.environ['HEARD'] = '1'": "os.environ",
    "CONFIG.heard.append(1)": "CONFIG.heard",
    "CONFIG.majority = 3": "CONFIG.majority",
    "CONFIG.majority += 1": "CONFIG.majority",
    "Registry().heard.append(1)": "the cached result of Registry",
    "LIMITS['a'].append(1)": "LIMITS",
    "Counter.__init__ = print": "Counter.__init__",
}


def two_calls(folder, statement):
    """Return the errors of two calls that run a statement, each with its line of code."""
    (folder / "helper.py").write_text(HELPER)
    (folder / "cycle.py").write_text("from helper import IDLE as BACK\n")
    (folder / "mine.py").write_text(f"{DEFINITIONS}        {statement}\n        return\n")
    errors = []
    with Program(folder / "mine.py") as program:
        step = program.start(ACCEPTOR, 0)
        for count in (1, 2):
            step = program.step(step.after, Message("prepare", Number(count, 1)))
            if step.error:
                errors.append((step.error, program.sources.place(step.error_line).code.strip()))
    return errors


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize("statement", HARMLESS)
def test_a_first_use_changes_nothing(tmp_path, statement):
    assert two_calls(tmp_path, statement) == []


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize("statement", SHARED)
def test_shared_state_is_found_at_its_first_use_and_later(tmp_path, statement):
    first, second = two_calls(tmp_path, statement)
    error, code = first
    assert error.startswith(f"on_prepare changed {SHARED[statement]}")
    assert code == statement
    assert second == first


def test_a_lazy_import_fails_only_where_it_is_used(tmp_path):
    error = ("ModuleNotFoundError: No module named 'not_installed'", "not_installed.run()")
    assert two_calls(tmp_path, "not_installed.run()") == [error, error]


def test_the_classes_may_be_imported_lazily(tmp_path):
    write(tmp_path, {})
    (path := tmp_path / "main.py").write_text("lazy from mine import Acceptor, Proposer\n")
    with Program(path) as program:
        assert program.start(ACCEPTOR, 0).error == ""
    path.write_text("lazy from mine import Acceptor, Leader\n")
    with pytest.raises(CodeError, match=r"^line 1: ImportError: cannot import name 'Leader'"):
        Program(path)


@pytest.mark.parametrize("annotation", ["Missing", "'Disk' | None", "os._exit(1)"])
def test_no_annotation_is_evaluated(tmp_path, annotation):
    edits = {FIRST_LINE: f"import os\n{FIRST_LINE}", "node, saved)": f"node, saved: {annotation})"}
    with loaded(tmp_path, edits) as program:
        assert program.start(ACCEPTOR, 0).error == ""
