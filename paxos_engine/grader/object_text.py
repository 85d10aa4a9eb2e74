"""The user's objects and exceptions as short text."""

import re
from collections.abc import Callable, Iterator, Mapping
from dataclasses import fields, is_dataclass
from enum import Enum
from itertools import starmap
from types import FunctionType
from typing import Any, Final

from paxos_engine.grader.interface import Misuse, with_hint
from paxos_engine.grader.modules import MODULE_NAME
from paxos_engine.grader.steps import is_field_name
from paxos_engine.user_code.user_files import is_users_file
from paxos_engine.user_code.user_objects import attributes, is_frozen

MAX_TEXT: Final = 500
"""The characters that are kept of an error, an attribute, or the output of one call."""

MAX_DEPTH: Final = 3

_ADDRESS: Final = re.compile(r" at 0x[0-9a-f]+")


def error_text(error: BaseException, *, tuple_hint: bool = True) -> str:
    """Return an exception as one line."""
    if isinstance(error, SystemExit):
        return "SystemExit: the code calls sys.exit, but a node must keep running"
    try:
        text = " ".join(str(error.msg if isinstance(error, SyntaxError) else error).split())
    except Exception:
        text = ""
    if isinstance(error, Misuse):
        return text[:MAX_TEXT]
    text = with_hint(error, text[:MAX_TEXT], tuple_hint=tuple_hint)
    return f"{type(error).__name__}: {text}" if text else type(error).__name__


def value_text(value: object, owner: object = None) -> str:
    """Return the `repr` of a value; for a class without one, its attributes. `owner` is "self"."""
    return _Printer(owner).text(value, path="")


def attribute_texts(owner: object) -> dict[str, str]:
    """Return the attributes of a node as text. An object that recurs is named by its first path."""
    printer = _Printer(owner)
    return {name: printer.text(value, f"self.{name}") for name, value in attributes(owner).items()}


class _Printer:
    """Prints each object once. After that it prints the object's path, or "..." if it has none."""

    def __init__(self, owner: object) -> None:
        self._paths = {} if owner is None else {id(owner): "self"}

    def text(self, value: Any, path: str, depth: int = 0) -> str:
        if id(value) in self._paths:
            return self._paths[id(value)]
        try:
            if depth < MAX_DEPTH and (shown := _shown_attributes(value)) is not None:
                text = self._object_text(value, shown, path, depth + 1)
            elif depth < MAX_DEPTH and type(value) in (set, list, dict) and value:
                text = self._container_text(value, path, depth + 1)
            else:
                text = _ADDRESS.sub("", repr(value)).replace(f"{MODULE_NAME}.", "")
        except BaseException as error:
            return f"<{error_text(error)}>"
        return text[:MAX_TEXT]

    def _object_text(self, value: object, shown: dict[str, Any], path: str, depth: int) -> str:
        kind = type(value)
        if shown and not is_frozen(kind):  # a frozen one, such as a ballot, reads best as its value
            self._paths[id(value)] = path or "..."
        parts = (
            f"{name}={self.text(part, path and f'{path}.{name}', depth)}"
            for name, part in shown.items()
        )
        return f"{kind.__name__}({', '.join(parts)})"

    def _container_text(self, value: Any, path: str, depth: int) -> str:
        def item(key: object, part: object) -> str:
            return self.text(part, path and f"{path}[{key}]", depth)

        if type(value) is list:
            return f"[{', '.join(starmap(item, enumerate(value)))}]"
        if type(value) is set:
            return f"{{{', '.join(sorted(self.text(element, '', depth) for element in value))}}}"
        pairs = ((self.text(key, "", depth), part) for key, part in value.items())
        return f"{{{', '.join(f'{key}: {item(key, part)}' for key, part in pairs)}}}"


def _shown_attributes(value: Any) -> dict[str, Any] | None:
    """Return the attributes to print of an object, or None if somebody has written its `repr`."""
    method: object = type(value).__repr__
    if method is object.__repr__:
        return attributes(value)
    is_generated = isinstance(method, FunctionType) and not is_users_file(
        method.__code__.co_filename
    )
    if is_generated and is_dataclass(type(value)):
        return {field.name: getattr(value, field.name) for field in fields(value) if field.repr}
    return None


def flat_fields(
    named: Mapping[str, Any], is_users: Callable[[type], bool], owner: object
) -> dict[str, tuple[str, str]]:
    """Return the last name and the text of each value, by a path such as ".attempt.phase".

    The fields of the user's objects and dicts are among them.
    """
    return {
        path: (name, value_text(value, owner)) for name, path, value in _fields(named, is_users)
    }


def _fields(
    named: Mapping[str, Any], is_users: Callable[[type], bool], form: str = ".{}", depth: int = 1
) -> Iterator[tuple[str, str, object]]:
    """Yield the name, path and value of each field, the inner ones first."""
    for name, value in named.items():
        kind = type(value)
        path = form.format(name)
        if depth < MAX_DEPTH and is_users(kind) and not issubclass(kind, Enum):
            inner = _fields(attributes(value), is_users, ".{}", depth + 1)
        elif depth < MAX_DEPTH and kind is dict and all(map(is_field_name, value)):
            inner = _fields(value, is_users, '["{}"]', depth + 1)
        else:
            continue
        yield from ((field, path + rest, leaf) for field, rest, leaf in inner)
    yield from ((name, form.format(name), value) for name, value in named.items())
