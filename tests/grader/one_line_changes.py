"""Every way to change one line of a Paxos file that tends to break it."""

import ast
import copy
from collections.abc import Iterator

_WRONG_OPERATORS = {
    ast.Eq: (ast.GtE, ast.LtE),
    ast.NotEq: (ast.Lt, ast.Gt),
    ast.Gt: (ast.GtE, ast.NotEq),
    ast.GtE: (ast.NotEq,),
    ast.Lt: (ast.LtE, ast.Eq),
    ast.LtE: (ast.Lt,),
}
_OPPOSITES = {"max": "min", "all": "any"}


def changes(source: str) -> Iterator[tuple[int, str]]:
    """Yield each changed line with the whole new source."""
    tree = ast.parse(source)
    for node in list(ast.walk(tree)):
        for other in _replacements(node):
            yield node.lineno, ast.unparse(copy.deepcopy(tree, {id(node): other}))


def _replacements(node: ast.AST) -> Iterator[ast.AST]:
    match node:
        case ast.Assign(targets=[ast.Attribute() | ast.Subscript() | ast.Tuple()]):
            yield ast.Pass()
        case ast.AugAssign() | ast.Expr(ast.Call()):
            yield ast.Pass()
        case ast.If(_, body, orelse):
            yield ast.If(ast.Constant(not isinstance(body[0], ast.Return)), body, orelse)
        case ast.BoolOp(_, values):
            yield from values
        case ast.Compare(left, [operator], rights):
            yield from (
                ast.Compare(left, [new()], rights)
                for new in _WRONG_OPERATORS.get(type(operator), ())
            )
        case ast.Name(name) if name in _OPPOSITES:
            yield ast.Name(_OPPOSITES[name])
        case ast.Attribute(attr="rank"):
            yield ast.Constant(1)
