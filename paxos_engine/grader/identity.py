"""Makes `is` between integers give the same result on every Python.

Python keeps one object for each small integer, so `is` in place of `==` works until the numbers
grow. The limit is 1,024, but only 256 in the site's Python 3.14. The user's code always gets 1,024.
"""

import ast
import builtins
from types import CodeType
from typing import Final

MAX_SHARED_INTEGER: Final = 1024

_SHARED: Final = tuple(range(MAX_SHARED_INTEGER + 1))
_HOOK: Final = "__shared_integer__"


class SharedIntegers:
    """Compiles the user's files. `are_compared` tells whether their `is` has met an integer."""

    def __init__(self) -> None:
        self.are_compared = False
        setattr(builtins, _HOOK, self._shared)

    def compile(self, source: str, path: str) -> CodeType:
        """Compile a file, with each `a is b` as `shared(a) is shared(b)`."""
        tree = ast.parse(source, path)
        for node in ast.walk(tree):
            if isinstance(node, ast.Compare) and _may_identify_integers(node):
                node.left = _hooked(node.left)
                node.comparators = [_hooked(operand) for operand in node.comparators]
        return compile(tree, path, "exec", dont_inherit=True)

    def _shared(self, value: object) -> object:
        if type(value) is not int:
            return value
        self.are_compared = True
        return _SHARED[value] if 0 <= value <= MAX_SHARED_INTEGER else value


def _may_identify_integers(comparison: ast.Compare) -> bool:
    """Return whether a comparison has an `is`, other than with a literal such as `None`."""
    for operator, right in zip(comparison.ops, comparison.comparators, strict=True):
        is_other_literal = isinstance(right, ast.Constant) and type(right.value) is not int
        if isinstance(operator, ast.Is | ast.IsNot) and not is_other_literal:
            return True
    return False


def _hooked(operand: ast.expr) -> ast.expr:
    hook = ast.copy_location(ast.Name(_HOOK, ast.Load()), operand)
    return ast.copy_location(ast.Call(hook, [operand], []), operand)
