"""Code that raises, loops, hangs or cheats, and files that cannot be loaded."""

import codecs
import random
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import psutil
import pytest

from benchmarks.grading.paxos_variants import Edits, variant
from paxos_engine.grader.interface import AcceptorNode, Misuse, ProposerNode, with_hint
from paxos_engine.grader.narration import narrate
from paxos_engine.grader.program import Program
from paxos_engine.grader.source import MAX_FILE_BYTES, read_source
from paxos_engine.grader.stages import STAGES, grade
from paxos_engine.grader.steps import CodeError
from tests.grader.files import FIRST_LINE, TIMEOUT_BODY, line_with, loaded, write

PRELUDE = f"import os, random, sys, time\nSEEN, count = [], 0\n{FIRST_LINE}"

STATEMENTS = {
    "self.missing": "AttributeError: 'Proposer' object has no attribute 'missing'",
    "sys.exit(0)": "SystemExit: the code calls sys.exit",
    "self.node.prepare([1, 1])": "[1, 1] is not a proposal number: it is a list",
    "while self: pass": "still running after 10,000 lines",
    "self.node.accept((1, 1), 'W')": "'W' is not a value",
    "self.round += random.randint(0, 10**9)": "on_timeout did two different things",
    "SEEN.append(1)": "on_timeout changed SEEN, which all nodes share",
    "global count; count = 5": "on_timeout changed count, which all nodes share",
    "os._exit(0)": "the code has ended its process",
    "Proposer.votes = 1": "on_timeout changed Proposer.votes, which all nodes share",
    "self.node.promise(1, 2, 3)": "AttributeError: the node of a proposer has no 'promise', only",
    "self.node.round = 1": "node.round cannot be set",
    "self.node.prepare()": "TypeError: node.prepare() missing 1 required",
    "raise KeyboardInterrupt": "KeyboardInterrupt",
    "input()": "EOFError",
    "self.node.save(x for x in ())": "the saved data cannot be copied",
    "self.on_timeout()": "RecursionError",
}


def _failure(program: Program) -> tuple[int, str]:
    result = grade(program, stages=STAGES[:1])
    assert result.verdict == "broken"
    assert result.counterexample is not None
    focus = narrate(program, result.counterexample).focus
    return focus.line, focus.detail


def _in_timeout(statement: str) -> Edits:
    return {FIRST_LINE: PRELUDE, TIMEOUT_BODY: f"{statement}  # here\n        {TIMEOUT_BODY}"}


@pytest.mark.quick_one_in(5)
@pytest.mark.parametrize("statement", STATEMENTS)
@pytest.mark.usefixtures("forked_children")
def test_a_failure_names_its_line(tmp_path: Path, statement: str) -> None:
    with loaded(tmp_path, _in_timeout(statement)) as program:
        line, text = _failure(program)
    assert text.startswith(STATEMENTS[statement])
    assert line == line_with(program.path, "# here")


@pytest.mark.parametrize("statement", ["breakpoint()", "import pdb; pdb.set_trace()"])
def test_a_debugger_fails_in_its_own_line(tmp_path, statement):
    advice = "a debugger has no terminal here: use print() instead"
    with loaded(tmp_path, _in_timeout(statement)) as program:
        assert _failure(program) == (line_with(program.path, "# here"), advice)
    with pytest.raises(CodeError) as caught:
        Program(write(tmp_path, {FIRST_LINE: f"{statement}\n{FIRST_LINE}"}))
    assert str(caught.value) == f"line 3: {advice}"


@pytest.mark.parametrize(
    ("mistake", "advice"),
    [
        (
            lambda acceptor, _: acceptor.promise((1, 1), None, (0, 0)),
            "as `accepted_value` in node.promise(number, accepted_number, accepted_value)",
        ),
        (
            lambda acceptor, _: acceptor.nack((1, 1), "3"),
            "`promised` in node.nack(number, promised)",
        ),
        (
            lambda acceptor, _: acceptor.accepted((1, 1), "X"),
            "got too many arguments. The call is node.accepted(number)",
        ),
        (lambda acceptor, _: acceptor.save(), "'data'. The call is node.save(data)"),
        (lambda _, proposer: proposer.prepare((time.time(), 1)), "count rounds, and use no clock"),
        (lambda _, proposer: proposer.prepare(-2), "must be from -1 up"),
        (lambda *_: (0, 0) < 11, "integers with 0 or -1 for none, or pairs with (0, 0)"),
        (lambda *_: (1, 1) > [0, 0], "A list is not a proposal number"),
        (lambda _, proposer: proposer.learn(None), "only the one that a majority has accepted"),
        (lambda *_: (1, 2).round, "Numbers arrive as plain tuples"),  # type: ignore[attr-defined]
    ],
)
def test_a_mistaken_interface_gets_advice(mistake: Callable[..., Any], advice: str) -> None:
    with pytest.raises((Misuse, TypeError, AttributeError)) as caught:
        mistake(AcceptorNode(print, print), ProposerNode(print, print, 1, 3))
    text = with_hint(caught.value, str(caught.value))
    assert advice in text
    assert "node.value" not in text


@pytest.mark.slow
@pytest.mark.parametrize("statement", ["time.sleep(999 * self.round)", "9 ** 9 ** 9 ** 9"])
def test_a_call_that_does_not_return_ends_the_child(tmp_path: Path, statement: str) -> None:
    with loaded(tmp_path, _in_timeout(statement), max_seconds=1) as program:
        assert _failure(program) == (line_with(program.path, "# here"), "no return after 1 seconds")
        assert program.fatal is not None


@pytest.mark.slow
def test_a_loop_that_catches_the_stop_ends_the_child(tmp_path: Path) -> None:
    loop = (
        "while True:\n            try:\n                while True: pass\n            except: pass"
    )
    with loaded(tmp_path, _in_timeout(loop), max_seconds=1) as program:
        assert _failure(program)[1] == "no return after 1 seconds"


def test_the_first_init_fails_without_a_counterexample(tmp_path: Path) -> None:
    with loaded(tmp_path, {"self.begin(None)": "node.prepare((1, 1))"}) as program:
        error = grade(program).error
    assert error is not None
    assert error.error == "__init__ may not send, but it calls node.prepare"
    assert error.error_line == line_with(program.path, "node.prepare((1, 1))")


@pytest.mark.parametrize(
    ("edits", "reason"),
    [
        ({FIRST_LINE: "def ("}, "line 3: SyntaxError"),
        ({FIRST_LINE: "import no_such_module"}, "line 3: ModuleNotFoundError"),
        ({"class Acceptor": "class acceptor"}, "there is no class Acceptor"),
        (
            {"def on_accepted": "def accepted"},
            r"no method on_accepted\(self, acceptor, number\)",
        ),
        ({"on_prepare(self, number)": "on_prepare(self)"}, "line 14: Acceptor.on_prepare has"),
        ({"def on_timeout": "async def on_timeout"}, "must be a plain method"),
        ({FIRST_LINE: "import os; os.abort()"}, "line 3: the code has ended its process"),
        ({"        self.vote = value": "\tself.vote = value"}, "line 27: TabError"),
    ],
)
@pytest.mark.usefixtures("forked_children")
def test_a_file_that_cannot_be_loaded_gets_one_line(
    tmp_path: Path, edits: Edits, reason: str
) -> None:
    with pytest.raises(CodeError, match=reason):
        Program(write(tmp_path, edits))


@pytest.mark.parametrize("newline", ["\n", "\r\n", "\r"])
@pytest.mark.parametrize(
    "encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be", "utf-32", "cp1252"]
)
def test_a_file_reads_the_same_however_it_was_saved(
    tmp_path: Path, encoding: str, newline: str
) -> None:
    text = variant({FIRST_LINE: f"{FIRST_LINE}  # café, 5 €"}).replace("    ", "\t")
    path = tmp_path / "mine.py"
    path.write_bytes(text.replace("\n", newline).encode(encoding))
    assert read_source(path) == text


def test_a_declared_encoding_is_used(tmp_path: Path) -> None:
    text = "# coding: koi8-r\n# да\n"
    (path := tmp_path / "mine.py").write_bytes(text.encode("koi8-r"))
    assert read_source(path) == text


@pytest.mark.slow
def test_any_bytes_give_text_or_a_refusal(tmp_path: Path) -> None:
    rng = random.Random(1)
    path = tmp_path / "mine.py"
    starts = (
        b"",
        codecs.BOM_UTF8,
        codecs.BOM_UTF16,
        b"# coding: hex\n",
        b"# coding: nope\n",
        b"\0",
    )
    for _ in range(200):
        path.write_bytes(rng.choice(starts) + rng.randbytes(rng.randrange(40)))
        try:
            assert not {"\r", "\0"} & set(read_source(path))
        except CodeError as error:
            assert str(error) == "this is not a text file"  # noqa: PT017 - either result is right
    path.write_bytes(b"#" * (MAX_FILE_BYTES + 1))
    with pytest.raises(CodeError, match="more than 1,000,000 bytes"):
        read_source(path)


@pytest.mark.slow
@pytest.mark.parametrize("how", [signal.SIGKILL, signal.SIGINT, signal.SIGTERM])
def test_no_process_outlives_the_command(tmp_path: Path, how: signal.Signals) -> None:
    started = tmp_path / "started"
    hang = f"import subprocess; subprocess.Popen(['sleep', '99']); open({str(started)!r}, 'w')"
    path = write(tmp_path, _in_timeout(f"{hang}; 9 ** 9 ** 9 ** 9"))
    command = [sys.executable, "-m", "paxos_tui", "grade", str(path)]
    with psutil.Popen(command, stderr=subprocess.PIPE, text=True) as process:
        while not started.exists():
            assert process.poll() is None
            time.sleep(0.01)
        family = process.children(recursive=True)
        process.send_signal(how)
        assert "Traceback" not in process.communicate()[1]
    assert len(family) == 3
    while any(map(_is_running, family)):  # the timeout of the test ends this if one stays
        time.sleep(0.01)


def _is_running(process: psutil.Process) -> bool:
    try:
        return bool(process.status() != psutil.STATUS_ZOMBIE)
    except psutil.NoSuchProcess:
        return False
