"""Decides which field a bare name stands for, if several of a node's objects have it.

`Statements` knows only last names, and two objects of one class have the same fields.
"""

import re
from collections.abc import Sequence

from paxos_engine.grader.blame.statements import Statements
from paxos_engine.grader.steps import Moment


def name_fields(moments: Sequence[Moment], statements: Statements) -> None:
    """Fill in `attributes` and `paths` for all moments of a node, so that they can be compared.

    The outermost field comes first, and then that of the object which the code has named last,
    since the fault shows at the end.
    """
    named_at: dict[str, int] = {}
    for index, moment in enumerate(moments):
        statement = statements.at(moment.line)
        named_at |= dict.fromkeys((*statement.reads, *statement.writes), index)

    def rank(path: str) -> tuple[int, list[int]]:
        owners = re.findall(r"\w+", path)[:-1]
        return -len(owners), [named_at.get(f".{owner}", -1) for owner in owners]

    ranks = {path: rank(path) for path in set().union(*(moment.fields for moment in moments))}
    for moment in moments:
        for path, (name, text) in moment.fields.items():
            if ranks[path] >= ranks[moment.paths.get(name, path)]:
                moment.attributes[name] = text
                moment.paths[name] = path
