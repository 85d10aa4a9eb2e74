"""State that nodes share fails a file wherever it hides, and what is harmless does not.

One file has all the cases, to save processes. The round of a prepare selects the one that runs.
"""

from collections.abc import Iterator

import pytest

from paxos_engine.grader.messages import CRASH, Message, Number
from paxos_engine.grader.program import Program
from paxos_engine.grader.steps import ACCEPTOR, Step

DEFINITIONS = """\
import builtins, collections, contextvars, dataclasses, datetime, enum, functools, itertools
import logging, os, pathlib, random, sys, threading, time, types, typing
import helper, importlib.util, rich.console, tempfile

def positional(heard={}): return heard
def keyword(*, heard=[]): return heard
short = lambda heard=set(): heard
def make():
    heard, total = [], 0
    def bump():
        nonlocal total
        total += 1
    return (lambda: heard), bump
captured, bump = make()
def marked(): pass
marked.heard = []
def counted(function):
    calls = []
    @functools.wraps(function)
    def wrapper(): return calls
    return wrapper
@counted
def wrapped(): pass
@functools.cache
def table(key): return {}
@functools.lru_cache(maxsize=2)
def majority(count): return count // 2 + 1
@functools.singledispatch
def name_of(value): return "?"
class Box: pass
class Slotted: __slots__ = ("heard",)
@dataclasses.dataclass
class Fields:
    box: Box = Box()
class Report(typing.NamedTuple):
    heard: list = []
class Base:
    votes = set()
    class Inner: total = 0
    @property
    def default(self, heard=[]): return heard
class Kind(enum.Enum):
    LIST = []
class Bits(enum.Flag):
    A, B = 1, 2
def numbers():
    while True:
        yield 1
        yield 2
IDS, TURNS, NUMBERS, RANKS = itertools.count(), itertools.cycle("ab"), numbers(), iter(range(99))
NESTED, QUEUE, BYTES = ({"heard": []},), collections.deque([1, 2]), bytearray(1)
LEFT, RIGHT, KEYED = [1], [], {"a": 1}
ORDERED = collections.OrderedDict(a=1, b=1)
LOCAL, CONTEXT, SLOTTED = threading.local(), contextvars.ContextVar("c"), Slotted()
PARTIAL, push = functools.partial(lambda heard: heard, []), [].append
LOG, LOCK, FILE = logging.getLogger("x"), threading.Lock(), pathlib.Path(__file__ + ".disk")
LIMIT, __seen__, sys.heard = 10**9, [], []
spec = importlib.util.spec_from_file_location("by_path", helper.__file__)
spec.loader.exec_module(by_path := importlib.util.module_from_spec(spec))
remember, CONSOLE = by_path.remember, rich.console.Console()
del by_path, spec
logging.basicConfig(level=logging.DEBUG)

class Proposer:
    __init__ = on_timeout = on_promise = on_accepted = lambda *_: None

class Acceptor(Base):
    def __init__(self, node, saved):
        self.node, self.heard, self.nested, self.best = node, positional(), NESTED[0]["heard"], 0
    @functools.cache
    def cached_best(self): return self.best
    def on_accept(self, number, value):
        self.best = number[0]
        self.node.nack(number, self.cached_best())
    def on_prepare(self, number):
        global LIMIT
"""

SHARED = {
    "self.heard[1] = 1": "the default of `heard` in positional (line 5)",
    "keyword().append(1)": "the default of `heard` in keyword (line 6)",
    "short().add(1)": "the default of `heard` in a lambda (line 7)",
    "self.default.append(1)": "the default of `heard` in Base.default",
    "positional.__defaults__ = ({},)": "the defaults of positional",
    "captured().append(1)": "`heard` in the closure of a lambda (line 13)",
    "wrapped().append(1)": "`calls` in the closure of wrapped",
    "marked.heard.append(1)": "marked.heard",
    "marked.total = 1": "marked.total",
    "table(1)[1] = 1": "the cached result of table",
    "Fields().box.total = 1": "Fields.box.total",
    "Report().heard.append(1)": "Report",
    "self.votes.add(1)": "Base.votes",
    "self.Inner.total += 1": "Inner.total",
    "Kind.LIST.value.append(1)": "Kind.LIST",
    "next(IDS)": "IDS",
    "next(TURNS)": "TURNS",
    "next(NUMBERS)": "NUMBERS",
    "next(RANKS)": "RANKS",
    "self.nested.append(1)": "NESTED",
    "QUEUE.rotate()": "QUEUE",
    "BYTES[0] = 1": "BYTES",
    "RIGHT.append(LEFT.pop())": "LEFT",
    "KEYED['b'] = KEYED.pop('a')": "KEYED",
    "ORDERED.move_to_end('a')": "ORDERED",
    "LOCAL.total = 1": "LOCAL",
    "CONTEXT.set(number)": "CONTEXT",
    "SLOTTED.heard = 1": "SLOTTED",
    "PARTIAL().append(1)": "PARTIAL",
    "push(1)": "push",
    "LOG.total = 1": "LOG.total",
    "__seen__.append(1)": "__seen__",
    "sys.heard.append(1)": "sys.heard",
    "builtins.total = 1": "builtins.total",
    "os.environ['HEARD'] = '1'": "os.environ",
    "vars(self.node)['total'] = 1": "node.total",
    "helper.HEARD.append(1)": "helper.HEARD",
    "import late; late.HEARD.append(1)": "late.HEARD",
}

OUTSIDE = {
    "self.best = int(time.time()) // 3600": "because it uses a clock",
    "self.best = datetime.datetime.now().year": "because it uses a clock",
    "self.best = random.random()": "because it uses random numbers",
    "FILE.write_text('1'); FILE.read_text()": "keeps state in the file mine.py.disk",
}

HARMLESS = [
    "self.best = len(positional()) + len(keyword()) + len(table(2)) + len(NESTED[0])",
    "self.best = majority(3) + majority(4) + majority(5) + majority.cache_info().hits",
    "self.best = name_of(number), Bits.A | Bits.B, Report(), Fields(), Slotted(), str(FILE)",
    "LOG.info('%s at %s', number, time.time()); print(datetime.datetime.now(), random.random())",
    "LOG.addHandler(logging.StreamHandler()); LOG.setLevel(10); assert len(LOG.handlers) == 1",
    "tempfile.gettempdir(); self.best = time.time; import xml.sax; CONSOLE.print(number)",
    "with LOCK: LIMIT = LIMIT + 1 - 1",
    "import fractions, xml.dom; self.best = fractions.Fraction(1, 2)",
    "self.best = Box(), dataclasses.asdict(Fields(1)), typing.get_type_hints(Fields)",
]

STATEMENTS = [*SHARED, *OUTSIDE, *HARMLESS, "bump()", "remember(1)", "helper.remember(1)"]


@pytest.fixture(scope="module")
def program(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Program]:
    folder = tmp_path_factory.mktemp("hidden")
    (folder / "helper.py").write_text("HEARD = []\ndef remember(x):\n    HEARD.append(x)\n")
    (folder / "late.py").write_text("HEARD = []\n")
    cases = (
        f"        if number[0] == {index}:\n            {statement}\n"
        for index, statement in enumerate(STATEMENTS)
    )
    (folder / "mine.py").write_text(DEFINITIONS + "".join(cases) + "        return\n")
    with Program(folder / "mine.py") as loaded:
        yield loaded


def _run(program: Program, statement: str) -> tuple[Step, str]:
    """Return the step that runs a statement, and the code at the line of its error."""
    start = program.start(ACCEPTOR, 0)
    assert not start.error
    step = program.step(start.after, Message("prepare", Number(STATEMENTS.index(statement), 1)))
    place = program.sources.place(step.error_line)
    return step, place.code.strip() if place else ""


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize("statement", SHARED)
def test_a_change_of_shared_state_names_the_place_and_line(
    program: Program, statement: str
) -> None:
    step, code = _run(program, statement)
    assert step.error.startswith("on_prepare changed ")
    assert SHARED[statement] in step.error
    assert code == statement


def test_the_line_may_be_in_another_function_or_file(program: Program) -> None:
    assert _run(program, "bump()")[1] == "total += 1"
    assert "changed a global of by_path" in _run(program, "remember(1)")[0].error
    assert _run(program, "helper.remember(1)")[0].error_text.startswith(
        "helper.py:3: on_prepare changed helper.HEARD"
    )


@pytest.mark.parametrize("statement", OUTSIDE)
def test_clocks_chance_and_files_are_named(program: Program, statement: str) -> None:
    step, code = _run(program, statement)
    assert OUTSIDE[statement] in step.error
    assert code == statement


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize("statement", HARMLESS)
def test_constants_pure_caches_and_logs_are_harmless(program: Program, statement: str) -> None:
    assert _run(program, statement)[0].error == ""


@pytest.mark.slow
def test_a_cached_method_is_stale_until_its_node_crashes(program: Program) -> None:
    state = program.start(ACCEPTOR, 0).after
    answers = []
    first, second, third = (Message("accept", Number(count, 1), value="X") for count in (1, 2, 3))
    for given in (first, second, CRASH, third):
        step = program.step(state, given)
        state = step.after
        answers += (message.promised.round for message, _ in step.sent)
    assert answers == [1, 1, 3]
