"""Released names of classes and functions that have since been renamed."""

from inspect import Signature, signature
from typing import Any

from paxos_engine.journal.checkpoints import MemoryCheckpoints
from paxos_engine.journal.throttle import Throttle
from paxos_engine.ladder.label_parts import LabelPart
from paxos_engine.ladder.labels import message_label, row_label
from paxos_engine.ladder.rows import Row, RowMessage


def _accept_old_keyword(cls: type[Any], old: str, new: str) -> None:
    """Let the constructor of `cls` take its argument `new` by the released name `old` too."""
    init = cls.__init__
    parameters = signature(cls).parameters.values()

    def init_with_old_keyword(self: object, *args: object, **keywords: object) -> None:
        if old in keywords:
            keywords[new] = keywords.pop(old)
        init(self, *args, **keywords)

    released = [
        parameter.replace(name=old) if parameter.name == new else parameter
        for parameter in parameters
    ]
    cls.__init__ = init_with_old_keyword
    cls.__signature__ = Signature(released)


_accept_old_keyword(Row, "letters", "messages")
_accept_old_keyword(Row, "told", "last_seq")

Letter = RowMessage
Piece = LabelPart
Rung = Row
Seldom = Throttle
Waypoints = MemoryCheckpoints
tell_letter = message_label
tell_rung = row_label
