"""Released names of classes and functions that have since been renamed."""

from inspect import Signature, signature
from typing import Any

from paxos_engine.journal.checkpoints import Checkpoints
from paxos_engine.journal.throttle import Throttle
from paxos_engine.ladder.label_parts import LabelPart
from paxos_engine.ladder.labels import message_label, row_label
from paxos_engine.ladder.rows import Row, RowMessage


def _accept_old_keyword(cls: type[Any], old: str, new: str) -> None:
    """Let the constructor of `cls` take its argument `new` by the released name `old` too."""
    init, parameters = cls.__init__, signature(cls).parameters.values()

    def init_with_old_keyword(self: object, *args: object, **keywords: object) -> None:
        if old in keywords:
            keywords[new] = keywords.pop(old)
        init(self, *args, **keywords)

    released = [each.replace(name=old) if each.name == new else each for each in parameters]
    cls.__init__, cls.__signature__ = init_with_old_keyword, Signature(released)


_accept_old_keyword(Row, "letters", "messages")

Letter = RowMessage
Piece = LabelPart
Rung = Row
Seldom = Throttle
Waypoints = Checkpoints
tell_letter = message_label
tell_rung = row_label
