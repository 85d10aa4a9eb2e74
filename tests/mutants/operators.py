"""The changes that make mutants: mutmut's, and the slips that it does not know."""

from collections.abc import Iterator
from typing import Any, Final

import libcst as cst
from mutmut.mutation.mutators import mutation_operators

# These change only wording, or put `None` where it fails at once.
_LEFT_OUT: Final = ("string.wrap", "string.lower", "string.upper", "argument.removal", "assignment")
_MERGES: Final = ("max", "min", "merge_tables")
_OPPOSITES: Final = {"max": "min", "min": "max", "any": "all", "all": "any"}


def replacements(node: Any) -> Iterator[Any]:
    """Yield the syntax trees that may stand in the place of `node`."""
    for kind, name, operator in mutation_operators:
        if isinstance(node, kind) and name not in _LEFT_OUT:
            yield from operator(node)
    yield from _slips(node)


def _slips(node: Any) -> Iterator[Any]:
    match node:
        case cst.Expr(value=cst.Call()) | cst.AugAssign() | cst.Del():
            yield cst.Pass()
        case cst.Assign(targets=[target]) if not isinstance(target.target, cst.Name):
            yield cst.Pass()
        case cst.If():
            yield from (node.with_changes(test=cst.Name(fixed)) for fixed in ("True", "False"))
        case cst.BooleanOperation(left=left, right=right):
            for side in (left, right):
                yield side.with_changes(lpar=node.lpar or side.lpar, rpar=node.rpar or side.rpar)
        case cst.ComparisonTarget(operator=cst.Equal()):
            yield node.with_changes(operator=cst.GreaterThanEqual())
            yield node.with_changes(operator=cst.LessThanEqual())
        case cst.For() | cst.CompFor():
            iterable = cst.Module([]).code_for_node(node.iter)
            yield node.with_changes(iter=cst.parse_expression(f"list({iterable})[:1]"))
        case cst.CompIf():
            yield node.with_changes(test=cst.Name("True"))
        case cst.Call(func=cst.Name(value=name), args=args):
            if name in _OPPOSITES:
                yield node.with_changes(func=cst.Name(_OPPOSITES[name]))
            if name in _MERGES and len(args) == 2 and not args[1].keyword:
                yield from (arg.value for arg in args)
