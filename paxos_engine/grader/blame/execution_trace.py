"""The lines that one node ran in a counterexample, and which of them made a given decision.

This rests on names and on the text of values, so it is a good guess. It never changes a verdict.
"""

import itertools
import re
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from dataclasses import dataclass
from typing import Final

from paxos_engine.grader.blame.namesakes import name_fields
from paxos_engine.grader.blame.statements import Statement, Statements, is_attribute
from paxos_engine.grader.counterexample import Played, rank_of
from paxos_engine.grader.messages import CRASH, Message, Number, number_text
from paxos_engine.grader.program import Program
from paxos_engine.grader.steps import Moment

_MAX_HELPER_SIZE: Final = 4
"""The statements in a function that counts as a small helper."""

_THRESHOLD: Final = re.compile(r"major|quorum|acceptors|half|need|thresh|require", re.IGNORECASE)
_AMOUNT: Final = re.compile(r"\d+(\.\d+)?")
_ALIAS: Final = re.compile(r" \w+ self(\.\w+)+")
_STARRED: Final = re.compile(r"\*\w+\)$")
_FACT: Final = re.compile(r"(?<!\w)-?\d+|'(?:[W-Z]|A\d)'")
_AT_ZERO: Final = re.compile(r" (==|!=|<=|>) 0\b")
_COUNT: Final = re.compile(r"len\(|sum\(|count", re.IGNORECASE)


@dataclass(frozen=True, slots=True, eq=False)
class Point:
    """One run of a statement.

    Args:
        index: its position in the trace.
        step: the step of the counterexample; 0 for the node's first `__init__`.
        statement: what runs.
        before: the values before it.
        after: the values when the next statement runs.
        blamed_line: its line, or that of the call if it only stores what it is given.
    """

    index: int
    step: int
    statement: Statement
    before: Moment
    after: Moment
    blamed_line: int

    @property
    def line(self) -> int:
        """The first line of the statement."""
        return self.statement.line

    def text(self, name: str) -> str:
        """Return the value of a variable or an attribute, or nothing if it is unknown."""
        if name.startswith("."):
            return self.before.attributes.get(name[1:]) or self.before.variables.get(name[1:], "")
        return (self.after if self.statement.is_case else self.before).variables.get(name, "")

    def full_name(self, name: str) -> str:
        """Return an attribute as a handler would write it, such as `self.attempt.phase`."""
        return f"self{self.after.paths.get(name[1:], name)}"

    def sees(self, test: Callable[[str], bool]) -> bool:
        """Return whether the statement reads a value that passes a test."""
        return any(test(self.text(name)) for name in self.statement.reads)

    @property
    def changed(self) -> list[str]:
        """The attributes that the statement changes."""
        old = self.before.attributes
        return [f".{name}" for name, text in self.after.attributes.items() if old.get(name) != text]


class ExecutionTrace:
    """The statements that one node ran in a counterexample, in order."""

    def __init__(
        self, program: Program, played: Sequence[Played], node: str, acceptors: int
    ) -> None:
        self._played = played
        self._statements = Statements(program.sources)
        self.points: list[Point] = []
        calls = {0: program.moments(program.blank(rank_of(node), acceptors), CRASH)}
        for step, turn in enumerate(played, 1):
            if turn.move.node == node:
                calls[step] = program.moments(turn.before, turn.move.input)
        name_fields([*itertools.chain.from_iterable(calls.values())], self._statements)
        for step, moments in calls.items():
            self._add(step, moments)

    def _add(self, step: int, moments: list[Moment]) -> None:
        for before, after in itertools.pairwise(moments):
            statement = self._statements.at(before.line)
            last = self.points[-1] if self.points else None
            first = before
            if last and last.step == step and last.statement is statement:  # it has several lines
                first = self.points.pop().before
            callers = (point for point in reversed(self.points) if point.before.depth < first.depth)
            is_called = statement.only_stores and first.depth > 1
            line = next(callers).blamed_line if is_called else statement.line
            self.points.append(Point(len(self.points), step, statement, first, after, line))

    def of(self, step: int) -> list[Point]:
        """Return what ran in a step."""
        return [point for point in self.points if point.step == step]

    def until(self, step: int, message: Message | None) -> list[Point]:
        """Return what ran in a step, up to the statement that sends a message if there is one."""
        sent = self._played[step - 1].step.sent
        points = self.of(step)
        for count, (candidate, line) in enumerate(sent):
            if candidate == message:
                points = [point for point in points if point.before.sends <= count]
                statement = self._statements.at(line)
                ends = [
                    position
                    for position, point in enumerate(points, 1)
                    if point.statement is statement
                ]
                return points[: ends[-1]] if ends else points
        return points

    # --- where a value comes from --------------------------------------------------------

    def writer(self, point: Point, name: str) -> Point | None:
        """Return the statement that gave `name` the value that `point` reads."""
        for inner in self._called_by(point)[::-1]:
            if name in inner.statement.writes and not point.text(name):
                return inner
        depth = point.before.depth
        for earlier in self.points[: point.index][::-1]:
            if name.startswith("."):
                if name in earlier.statement.writes and point not in self._called_by(earlier):
                    return earlier
            elif earlier.step != point.step:
                break
            elif earlier.before.depth < depth:  # a parameter, so the caller has passed it
                is_relay = earlier.statement.dispatches and earlier.before.depth == 1
                is_relay = is_relay or bool(_STARRED.search(earlier.statement.code))
                return earlier if point.text(name) and not is_relay else None
            elif earlier.before.depth == depth and name in earlier.statement.writes:
                return earlier
        return None

    def _called_by(self, point: Point) -> list[Point]:
        called = []
        for later in self.points[point.index + 1 :]:
            if later.step != point.step:
                break
            if later.before.depth <= point.before.depth and later.statement is not point.statement:
                break
            called.append(later)
        return called

    def caller(self, point: Point) -> Point:
        """Return the handler's statement that is running at `point`, outside any small helper."""
        stack = [point]
        for earlier in self.points[: point.index][::-1]:
            if earlier.step == point.step and earlier.before.depth < stack[0].before.depth:
                stack.insert(0, earlier)
        while stack[1:] and stack[0].statement.dispatches:
            del stack[0]
        # A larger function does a part of the handler's work, whoever calls it.
        large = [frame for frame in stack if frame.statement.function_size > _MAX_HELPER_SIZE]
        return large[-1] if large else stack[0]

    def apart_from(self, point: Point, other: Point | None) -> Point:
        """Return the line that decides the order of two statements, which a helper may hold."""
        caller = self.caller(point)
        return point if other and self.caller(other).statement is caller.statement else caller

    def is_shared(self, point: Point) -> bool:
        """Return whether a statement is in a helper that another line has called before."""
        line = self.caller(point).line
        runs = (
            earlier
            for earlier in self.points[: point.index]
            if earlier.statement is point.statement
        )
        return any(self.caller(run).line != line for run in runs)

    def inputs(self, point: Point | None) -> list[str]:
        """Return what a statement reads, and what the handler reads to call it."""
        return [*point.statement.reads, *self.caller(point).statement.reads] if point else []

    def with_calls(self, point: Point) -> list[Point]:
        """Return a statement, and those of the functions that it calls."""
        return [point, *self._called_by(point)]

    def reader(self, point: Point, names: Collection[str]) -> Point | None:
        """Return the statement through which one of these attributes gets to `point`."""
        queue = [point]
        for current in queue:
            for inner in self.with_calls(current):
                if any(name in names for name in inner.statement.reads):
                    return inner
            writers = (
                self.writer(current, name)
                for name in current.statement.reads
                if not is_attribute(name)
            )
            queue += [
                writer
                for writer in writers
                if writer and writer.index < current.index and writer not in queue
            ]
        return None

    def _returns(self, point: Point, number: Number) -> bool:
        """Return whether a statement returns `number` from its function."""
        end = self.with_calls(point)[-1].after
        result = end.results.get(point.before.depth, "")
        return is_number(number)(result) and "None" not in result  # (number, None) is a report

    def _source(
        self, point: Point, test: Callable[[str], bool], ignored: Number | None = None
    ) -> Point | None:
        """Return the writer of a value that passes a test, or the `return` of a call.

        A call that returns the number `ignored` does not count.
        """
        # Locals come first, since an attribute of one may share its name with the node's.
        for name in sorted(point.statement.reads, key=lambda name: name.startswith(".")):
            writer = self.writer(point, name)
            if writer is None or writer.statement.is_loop or writer.statement is point.statement:
                continue
            if _ALIAS.fullmatch(writer.statement.code) and is_object(point.text(name)):
                continue  # only a shorter name, so the object's fields tell more
            if ignored is not None and self._returns(writer, ignored):
                continue
            if test(point.text(name)) or (writer.index > point.index and not point.text(name)):
                return writer
        return None

    def number_origin(self, step: int, message: Message) -> Point | None:
        """Return the statement that builds the number of a message."""
        digits = " ".join(["", *_digits(number_text(message.number)), ""])

        def has_number(text: str) -> bool:
            is_inside = "=" in text and digits in " ".join(["", *_digits(text), ""])
            return is_inside or is_number(message.number)(text)

        chain = self.until(step, message)[-1:]
        while chain and (source := self._source(chain[-1], has_number)):
            if source in chain or source.step != step:
                break
            chain.append(source)
        if chain and "rank" not in chain[-1].statement.code:  # it only counts on from a nack
            for name in chain[-1].statement.reads:
                writer = self.writer(chain[-1], name)
                if (
                    writer
                    and writer.step
                    and self._played[writer.step - 1].move.message.kind == "nack"
                ):
                    return writer
        return chain[-1] if chain else None

    def choice(
        self, step: int, message: Message, number: Number, right: str, known_since: int
    ) -> Point | None:
        """Return the statement that passes over the right value for the one in a message.

        `number` is that of the proposal, which a learn does not carry.
        """
        wrong = repr(message.value)

        def is_right(text: str) -> bool:
            return repr(right) in text

        def is_wrong(text: str) -> bool:
            return (wrong in text or "None" in text or text in ("[]", "{}")) and not is_right(text)

        ran = self.until(step, message)
        chain = ran[-1:]
        quorum = quorum_test(ran)
        while chain:
            point = chain[-1]
            guard = self._guard_of(chain[-1], quorum)
            source = self._source(point, wrong.__eq__, ignored=number)
            replaced = point.statement.writes & set(point.changed)
            replaces = any(is_right(point.text(name)) for name in replaced)
            # An object may hold the right value in a field that the statement does not touch.
            has_right = point.sees(lambda text: is_right(text) and not is_object(text))
            has_right = has_right or (replaces and point.sees(is_right))
            if source is None and has_right and point is not ran[-1]:
                # A higher report is replaced under a condition that compares no numbers.
                is_blind = guard and not any(
                    inner.statement.orders for inner in self.with_calls(guard)
                )
                return guard if replaces and is_blind else self._sorter(point) or point
            source = source or self._source(point, is_wrong, ignored=number)
            source = source or (guard and self._source(guard, is_wrong, ignored=number))
            if source is None or source in chain or source.step < known_since:
                break
            chain.append(source)
        if not chain:
            return None
        if source is None and guard is not None:
            return guard
        # A condition has kept the right value from replacing an earlier one.
        since = chain[-1].index if source is None else 0
        points = self.points[since : ran[-1].index]
        guard_line = (source or chain[-1]).statement.guard
        for point in sorted(points, key=lambda point: point.line != guard_line):
            is_test = point.statement.is_condition and point.step >= known_since
            is_quorum = quorum is not None and quorum.line in self._lines_of(point)
            is_guard = point.line == guard_line and point.step == known_since
            is_relevant = is_guard or self._is_about_report(point, known_since, is_right)
            if is_test and not is_quorum and is_relevant:
                return point
        return chain[-1]

    def _sorter(self, pick: Point) -> Point | None:
        """Return the statement that sorts a list, if `pick` takes the proper end of it."""
        for name in pick.statement.reads:
            writer = self.writer(pick, name)
            if writer and "sort" in (code := writer.statement.code):
                end = 0 if "reverse=True" in code else -1
                if f"{name}[{end}]" in pick.statement.code:
                    return writer
        return None

    def none_origin(self, step: int, since: int) -> Point | None:
        """Return the statement after a step `since` that gives the last one of `step` a None."""
        ran = self.of(step)
        chain = [self.caller(point) for point in ran[-1:]]
        while chain and (source := self._source(chain[-1], "None".__eq__)):
            if source in chain or source.step <= since:
                return None
            if self._played[source.step - 1].move.message == CRASH:
                return None
            chain.append(source)
        return (self._guard_of(chain[-1], quorum_test(ran)) or chain[-1]) if chain[1:] else None

    def _is_about_report(self, point: Point, step: int, is_right: Callable[[str], bool]) -> bool:
        message = self._played[step - 1].move.message
        return point.sees(is_right) or (
            message.kind == "promise" and point.sees(is_number(message.voted))
        )

    def _guard_of(self, point: Point, quorum: Point | None) -> Point | None:
        """Return the condition around a statement, unless that is the test for a quorum."""
        earlier = self.points[: point.index][::-1]
        for guard in earlier:
            if guard.step == point.step and guard.line == point.statement.guard:
                is_before = quorum is not None and guard.index <= quorum.index <= point.index
                return None if is_before else guard
        return None

    def _lines_of(self, point: Point) -> list[int]:
        return [inner.line for inner in self.with_calls(point)]

    # --- which statement decides ---------------------------------------------------------

    def recorder(self, step: int, names: Iterable[str] = ()) -> Point | None:
        """Return the first statement of a step that changes an attribute, at best one of these."""
        changes = list(changes_of(self.of(step)))
        wanted = set(names)
        preferred = [(point, name) for point, name in changes if name in wanted]
        for point, name in preferred or changes:
            ran = self.points[: point.index + 1][::-1]
            return next(
                (other for other in ran if other.step == step and name in other.statement.writes),
                point,
            )
        return None

    def is_flag_of(self, check: Point, test: Point) -> bool:
        """Return whether `check` only looks at a flag, which holds the outcome of `test`."""
        flags = self._statements.decided_by(test.statement)
        return not check.statement.compares and not flags.isdisjoint(check.statement.reads)

    def constants(self, point: Point) -> Iterator[tuple[int, int]]:
        """Yield the line and value of each named integer that a statement reads."""
        for name in point.statement.reads:
            statement = self._statements.only_writer(name)
            if statement and not statement.reads and statement.code.split()[-1].isdecimal():
                yield statement.line, int(statement.code.split()[-1])

    def thresholds(self, test: Point) -> Iterator[tuple[int, int, float]]:
        """Yield the step, line and value of each limit with which a statement compares a count."""
        for name in test.statement.reads:
            if start := self._countdown_start(test, name):
                yield from self.thresholds(start)
                yield start.step, start.line, float(start.after.attributes[name[1:]])
                continue
            writer = self.writer(test, name)
            text = test.text(name)
            statement = writer.statement if writer else self._statements.only_writer(name)
            if statement is None or name in statement.reads or statement.compares:
                continue
            text = text or (writer.after.result if writer else statement.code.split()[-1])
            is_limit = _THRESHOLD.search(name + statement.code) or (writer and not writer.step)
            if is_limit and _AMOUNT.fullmatch(text):
                yield writer.step if writer else 0, statement.line, float(text)

    def _countdown_start(self, test: Point, name: str) -> Point | None:
        """Return the statement that sets a counter, if `test` waits for it to run down to 0."""
        if test.statement.compares and not _AT_ZERO.search(test.statement.code):
            return None
        latest = self.writer(test, name)
        writer = latest
        while writer is not None and _change(writer, name) == -1 and name in writer.statement.reads:
            writer = self.writer(writer, name)
        if writer is None or writer is latest:
            return None
        return writer if is_integer(writer.after.attribute(name)) else None


def changed_by(points: Iterable[Point]) -> set[str]:
    """Return the attributes whose values these statements change."""
    return set(itertools.chain.from_iterable(point.changed for point in points))


def read_by(points: Iterable[Point]) -> set[str]:
    """Return the names that these statements read."""
    return set(itertools.chain.from_iterable(point.statement.reads for point in points))


def written_by(points: Iterable[Point]) -> set[str]:
    """Return the names that these statements write, even if their values stay the same."""
    return set(itertools.chain.from_iterable(point.statement.writes for point in points))


def changes_of(points: Iterable[Point]) -> Iterator[tuple[Point, str]]:
    """Yield each change of an attribute, as the statement and the attribute's name."""
    for point in points:
        for name in point.changed:
            yield point, name


def quorum_test(points: Sequence[Point]) -> Point | None:
    """Return the statement that decides whether there are enough answers."""
    tests = [point for point in points if point.statement.compares]
    named = [point for point in tests if _THRESHOLD.search(point.statement.code)]
    counts = [point for point in tests if _COUNT.search(point.statement.code)]
    plain = [point for point in tests if point.statement.orders and point.sees(str.isdecimal)]
    candidates = [*reversed(named), *counts, *_countdown_tests(points), *reversed(plain)]
    return candidates[0] if candidates else None


def _countdown_tests(points: Sequence[Point]) -> Iterator[Point]:
    """Yield the tests of an attribute that an earlier statement has decremented."""
    tests = [point for point in points if point.statement.is_condition or point.statement.compares]
    for point in points:
        for test in tests:
            reads = test.statement.reads
            if test.index > point.index and any(_change(point, name) == -1 for name in reads):
                yield test


def _change(point: Point, name: str) -> int:
    """Return by how much a statement changes an attribute, or 0 if that is no integer."""
    old = point.before.attribute(name)
    new = point.after.attribute(name)
    return int(new) - int(old) if is_attribute(name) and is_integer(old) and is_integer(new) else 0


def number_test(points: Sequence[Point], number: Number) -> Point | None:
    """Return the first statement that compares a number with something; at best for order."""
    tests = [
        point for point in points if point.statement.compares and point.sees(is_number(number))
    ]
    # A `case` that has not matched may see an equal number in an attribute.
    tests = [
        point
        for point in tests
        if not point.statement.is_case
        or any(not is_attribute(name) and point.text(name) for name in point.statement.reads)
    ]
    return next(iter([point for point in tests if point.statement.orders] + tests), None)


def last_test(points: Sequence[Point]) -> Point | None:
    """Return the last condition, or the test in a function that it calls."""
    for point in points[::-1]:
        is_predicate = point.after.result and point.statement.code.startswith((" not ", " all("))
        if point.statement.is_condition or point.statement.compares or is_predicate:
            return point
    return None


def is_number(number: Number) -> Callable[[str], bool]:
    """Return a test for the text of this number, also as an object of the user's own class."""
    digits = _digits(number_text(number))
    return lambda text: bool(digits) and _digits(text) == digits and "'" not in text


def is_integer(text: str) -> bool:
    """Return whether a text is that of an integer."""
    return text.removeprefix("-").isdecimal()


def is_object(text: str) -> bool:
    """Return whether a text is that of an object with fields, or of a dict that serves as one."""
    return bool(re.match(r"\w+\(\w+=|\{'[a-z_]\w*': ", text))


def occurrences(part: str, text: str) -> int:
    """Count how often the numbers and values of `part` are in a text, whatever holds them."""
    wanted = _FACT.findall(part)
    found = _FACT.findall(text)
    return (
        sum(found[start : start + len(wanted)] == wanted for start in range(len(found)))
        if wanted
        else 0
    )


def _digits(text: str) -> list[str]:
    return re.findall(r"(?<!\w)-?\d+", text)
