"""Released names of classes and functions that have since been renamed."""

from paxos_engine.journal.checkpoints import Checkpoints
from paxos_engine.journal.throttle import Throttle
from paxos_engine.ladder.label_parts import LabelPart
from paxos_engine.ladder.labels import message_label, row_label
from paxos_engine.ladder.rows import Row, RowMessage

Letter = RowMessage
Piece = LabelPart
Rung = Row
Seldom = Throttle
Waypoints = Checkpoints
tell_letter = message_label
tell_rung = row_label
