"""`LineTracer` reports what `sys.settrace` does, for the chosen files and its own thread."""

import sys
import threading
from contextlib import closing

import pytest

from paxos_engine.user_code.line_tracer import LineTracer

FILE = "traced.py"
SOURCE = """\
def numbers():
    yield 1
    yield 2
def fails():
    raise KeyError
def run():
    total = 0
    while total < 3: total += 1
    for number in numbers():
        total += sum(n for n in range(number)) + len([n for n in range(3) if n])
    try:
        fails()
    except KeyError:
        pass
    return (lambda: total)()
def endless():
    while True: pass
"""


@pytest.fixture
def functions():
    scope = {}
    exec(compile(SOURCE, FILE, "exec"), scope)
    return scope


@pytest.fixture
def tracer():
    with closing(LineTracer({FILE})) as installed:
        yield installed


def test_lines_and_returns_are_those_of_settrace(functions, tracer):
    expected = []

    def trace(frame, event, argument):
        if frame.f_code.co_filename == FILE and event in ("line", "return"):
            expected.append(frame.f_lineno if event == "line" else [argument])
        return trace

    previous = sys.gettrace()
    sys.settrace(trace)
    functions["run"]()
    sys.settrace(previous)
    seen = []
    tracer.on_line = lambda code, line: seen.append(line)
    with tracer.reporting_returns(lambda value: seen.append([value])):
        functions["run"]()
    assert seen == expected
    assert seen.count(8) == 4


def test_an_exception_stops_a_loop_on_one_line_and_the_reports(functions, tracer):
    allowed = iter(range(100))
    tracer.on_line = lambda code, line: next(allowed)
    with pytest.raises(StopIteration):
        functions["endless"]()
    assert tracer.on_line is None


def test_another_thread_is_not_reported(functions, tracer):
    seen = []
    tracer.on_line = lambda code, line: seen.append(line)
    thread = threading.Thread(target=functions["run"])
    thread.start()
    thread.join()
    assert seen == []


def test_a_file_that_an_earlier_tracer_has_passed_over_is_reported(functions):
    with closing(LineTracer(set())):
        functions["run"]()
    seen = set()
    with closing(LineTracer({FILE})) as tracer:
        tracer.on_line = lambda code, line: seen.add(line)
        functions["run"]()
    assert seen >= {2, 3, 5, 7, 15}
