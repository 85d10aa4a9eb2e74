"""The `node` that the user's classes are given, and the methods that they must have."""

from __future__ import annotations

import inspect
import re
import reprlib
from collections.abc import Callable
from types import CodeType, ModuleType
from typing import Any, Final, NoReturn

from paxos_engine.grader.steps import (
    INTEGER,
    NONE,
    VALUES,
    CodeError,
    Message,
    Number,
    acceptor_names,
)

METHODS: Final = {
    "Acceptor": {
        "__init__": ("node", "saved"),
        "on_prepare": ("number",),
        "on_accept": ("number", "value"),
    },
    "Proposer": {
        "__init__": ("node", "saved"),
        "on_timeout": (),
        "on_promise": ("acceptor", "number", "accepted_number", "accepted_value"),
        "on_accepted": ("acceptor", "number"),
        "on_nack": ("acceptor", "number", "promised"),
    },
}
"""The parameters of each method, after `self`. Only `on_nack` is optional."""

MAX_NUMBER: Final = 2**62

_VALUE_ADVICE: Final = {
    "promise": "report the one that on_accept has brought, or None",
    "accept": "propose one that a promise has reported, or else node.value",
    "learn": "learn only the one that a majority has accepted under one number",
}
"""Where each method of `node` has to take its value from."""

PLAIN_TUPLES: Final = "Numbers arrive as plain tuples: use [0] and [1], or convert them first"

_COMPARISON: Final = re.compile(r"'[<>]=?' not supported between instances of '(\w+)' and '(\w+)'")
_COMPARISON_ADVICE: Final = {
    frozenset({"int", "tuple"}): (
        "Use one kind of number everywhere: integers with 0 or -1 for none, or pairs with (0, 0)"
    ),
    frozenset({"list", "tuple"}): "A list is not a proposal number: write (0, 0), not [0, 0]",
    frozenset({"NoneType", "tuple"}): "Test for None first, or use (0, 0) for no number",
    frozenset({"NoneType", "int"}): "Test for None first, or use 0 or -1 for no number",
}


class Misuse(BaseException):
    """The code broke a rule of the interface. `except Exception` does not hide it."""


class _Node:
    """The part of `node` that both classes have. It keeps no state of its own."""

    def __init__(self, send: Callable[[Message], None], save: Callable[[Any], None]) -> None:
        vars(self).update(_send=send, _save=save)

    _send: Callable[[Message], None]
    _save: Callable[[Any], None]

    def save(self, data: Any) -> None:
        """Replace the disk with a copy of `data`."""
        self._save(data)

    def __setattr__(self, name: str, value: object) -> NoReturn:
        raise Misuse(f"node.{name} cannot be set: keep it in self, or call node.save")

    def __getattr__(self, name: str) -> NoReturn:
        owner = "an acceptor" if isinstance(self, AcceptorNode) else "a proposer"
        offered = ", ".join(each for each in dir(self) if not each.startswith("_"))
        raise AttributeError(f"the node of {owner} has no {name!r}, only {offered}")

    def __deepcopy__(self, memo: object) -> _Node:
        return self

    def __repr__(self) -> str:
        return "node"


class AcceptorNode(_Node):
    """An acceptor's `node`. Its answers go to the sender of the request."""

    def promise(self, number: object, accepted_number: object, accepted_value: object) -> None:
        """Promise `number`, and report the latest vote."""
        value = None if accepted_value is None else _value(accepted_value, "promise")
        voted = _number(accepted_number, "promise", "accepted_number")
        self._send(("promise", _number(number, "promise"), voted, value))

    def nack(self, number: object, promised: object) -> None:
        """Refuse `number`."""
        self._send(("nack", _number(number, "nack"), _number(promised, "nack", "promised")))

    def accepted(self, number: object) -> None:
        """Vote for the value of the accept that is being handled."""
        self._send(("accepted", _number(number, "accepted")))


class ProposerNode(_Node):
    """A proposer's `node`. Its requests go to all acceptors."""

    def __init__(
        self, send: Callable[[Message], None], save: Callable[[Any], None], rank: int, count: int
    ) -> None:
        super().__init__(send, save)
        vars(self).update(rank=rank, value=VALUES[rank - 1], acceptors=acceptor_names(count))

    def prepare(self, number: object) -> None:
        """Ask for promises."""
        self._send(("prepare", _number(number, "prepare")))

    def accept(self, number: object, value: object) -> None:
        """Propose `value`."""
        self._send(("accept", _number(number, "accept"), _value(value, "accept")))

    def learn(self, value: object) -> None:
        """Announce that `value` is chosen."""
        self._send(("learn", _value(value, "learn")))


def _number(number: object, method: str, parameter: str = "number") -> Number:
    if isinstance(number, tuple) and len(number) == 2:
        first, second = number
        is_pair = isinstance(first, int) and isinstance(second, int)
        if is_pair and -1 <= first < MAX_NUMBER and -1 <= second < MAX_NUMBER:
            return int(first), int(second)
    elif isinstance(number, int) and not isinstance(number, bool) and -1 <= number < MAX_NUMBER:
        return int(number), INTEGER
    elif number is None and parameter != "number":
        return NONE
    raise Misuse(
        f"{reprlib.repr(number)} is not a proposal number: {_number_advice(number)}."
        f" It was passed as `{parameter}` in {_call_form(method)}"
    )


def _number_advice(number: object) -> str:
    if isinstance(number, list):
        return "it is a list, so write a tuple, as in (round, rank), or call tuple()"
    parts = number if isinstance(number, tuple) else (number,)
    if any(isinstance(part, float) and part > 10**9 for part in parts):
        return "count rounds, and use no clock"
    if any(type(part) is int and not -1 <= part < MAX_NUMBER for part in parts):
        return "its integers must be from -1 up to 2**62"
    return "use an integer, or a tuple of two such as (round, rank)"


def _value(value: object, method: str) -> str:
    if isinstance(value, str) and value in VALUES:
        return VALUES[VALUES.index(value)]
    parameter = "accepted_value" if method == "promise" else "value"
    raise Misuse(
        f"{reprlib.repr(value)} is not a value: {_VALUE_ADVICE[method]}."
        f" It was passed as `{parameter}` in {_call_form(method)}"
    )


def _call_form(method: str) -> str:
    """Return a call of a method of `node`, with the names of its parameters."""
    function = getattr(AcceptorNode, method, None) or getattr(ProposerNode, method)
    _, *parameters = inspect.signature(function).parameters
    return f"node.{method}({', '.join(parameters)})"


def with_hint(error: BaseException, text: str, *, tuple_hint: bool = True) -> str:
    """Return the text of an exception, with advice if it comes from mistaking the interface."""
    if isinstance(error, AttributeError) and type(error.obj) is tuple:
        if tuple_hint and [type(part) for part in error.obj] == [int, int]:
            return f"{text}. {PLAIN_TUPLES}"
    elif isinstance(error, TypeError) and (types := _COMPARISON.match(text)):
        if advice := _COMPARISON_ADVICE.get(frozenset(types.groups())):
            return f"{text}. {advice}"
    elif call := re.match(r"(?:Acceptor|Proposer|_)Node\.([a-z]+)\(\) (.*)", text):
        # Python's own count of the arguments includes `self`.
        fault = "got too many arguments" if call[2].startswith("takes ") else call[2]
        return f"node.{call[1]}() {fault}. The call is {_call_form(call[1])}"
    return text


def check_classes(
    module: ModuleType, first_line: Callable[[CodeType], int], label: Callable[[int], str]
) -> None:
    """Raise CodeError unless the module has both classes with their methods.

    `first_line` finds the line at which a function begins, and `label` names it.
    """
    for role, methods in METHODS.items():
        kind = vars(module).get(role)
        if not isinstance(kind, type):
            raise CodeError(f"there is no class {role}")
        for name, parameters in methods.items():
            wanted = f"{name}({', '.join(('self', *parameters))})"
            method = getattr(kind, name, None)
            if method is None and name == "on_nack":
                continue
            if not callable(method) or method is object.__init__:
                raise CodeError(f"class {role} has no method {wanted}")
            if inspect.isfunction(inspect.getattr_static(kind, name)):
                where = label(line := first_line(inspect.unwrap(method).__code__))
                title = f"{where}: {role}.{name}" if where else f"{role}.{name}"
                _check_method(method, len(parameters) + 1, title, wanted, line)


def _check_method(method: Any, arguments: int, name: str, wanted: str, line: int) -> None:
    code = method.__code__
    if code.co_flags & (inspect.CO_COROUTINE | inspect.CO_GENERATOR | inspect.CO_ASYNC_GENERATOR):
        raise CodeError(f"{name} must be a plain method, without async or yield", line)
    try:
        inspect.signature(method, follow_wrapped=False).bind(*range(arguments))
    except TypeError:
        raise CodeError(f"{name} has other parameters than {wanted}", line) from None
