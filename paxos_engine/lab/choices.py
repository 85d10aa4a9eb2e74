"""Lists the lab's possible moves: deliver held messages, start phase 1, or wait for a timer."""

from collections.abc import Collection, Hashable, Iterable, Sequence
from dataclasses import dataclass
from typing import Final

from paxos_engine.ladder.label_parts import LabelPart, format_range, punctuated
from paxos_engine.ladder.labels import DESCRIBED_KINDS, row_label
from paxos_engine.ladder.rounds import ROW_KINDS, instances_of, start_row, topic_of
from paxos_engine.ladder.rows import FaultState, RowMessage
from paxos_engine.roles import messages as msg
from paxos_engine.roles.messages import KINDS, Envelope
from paxos_engine.roles.new_disks.disks import describe_table
from paxos_engine.roles.values import Value
from paxos_engine.scenarios.actions import PassTime
from paxos_engine.scenarios.lab_world import MAX_WAIT, LabWorld
from paxos_engine.scenarios.single import INSTANCE, SingleInstanceLeader
from paxos_engine.trace.event_text import timeout_text
from paxos_engine.trace.value_text import as_typed, format_instance_range, value_text

MAX_VALUE_CHARACTERS: Final = 24


@dataclass(frozen=True, slots=True)
class Pending:
    """A held message; `is_copy` is set if an identical one is held before it."""

    envelope: Envelope
    is_copy: bool = False

    def move(self, verb: str = "deliver") -> str:
        """Return the move that applies `verb` (deliver, lose or double) to this message."""
        return move_for(verb, [self.envelope])


@dataclass(frozen=True, slots=True)
class Choice:
    """One option for the next move: a round of held messages, starting phase 1, or waiting.

    Args:
        key: identifies the choice from one move to the next. Without messages, it is the move.
        kind: the kind of its messages, or "claim" or "wait".
        text: a short description.
        messages: the held messages of one round, those to acceptors first.
        is_new: whether the last move added a message to it.
    """

    key: Hashable
    kind: str
    text: str
    messages: tuple[Pending, ...] = ()
    is_new: bool = False

    @property
    def senders(self) -> tuple[str, ...]:
        """The nodes that sent the messages."""
        return tuple(dict.fromkeys(message.envelope.sender for message in self.messages))

    @property
    def receivers(self) -> tuple[str, ...]:
        """The nodes that the messages go to."""
        return tuple(dict.fromkeys(message.envelope.to for message in self.messages))

    def move(self, verb: str = "deliver") -> str:
        """Return the move that applies `verb` to all messages, or that claims or waits."""
        if not self.messages:
            return str(self.key)
        return move_for(verb, [message.envelope for message in self.messages])


def move_for(verb: str, envelopes: Sequence[Envelope]) -> str:
    """Format a move that names these messages by id and, for `Lab.replay`, by content."""
    bodies = [envelope.message for envelope in envelopes]
    link = f"{_list(e.sender for e in envelopes)}->{_list(e.to for e in envelopes)}"
    words = [verb, _list(KINDS[type(body)] for body in bodies), link]
    instances = {
        instances_of(body)[0][0] if isinstance(body, _ABOUT_INSTANCES) else None for body in bodies
    }
    numbers = {getattr(body, "number", None) for body in bodies}
    for name, values in (("instance", instances), ("number", numbers)):
        if len(values) == 1 and None not in values:
            words += [name, str(*values)]
    return " ".join([*words, "id", ",".join(envelope.id for envelope in envelopes)])


_ABOUT_INSTANCES: Final = (msg.Accept, msg.Accepts, msg.Accepted, msg.Decision)


def _list(words: Iterable[str]) -> str:
    return ",".join(dict.fromkeys(words))


def list_choices(world: LabWorld, new_ids: Collection[str]) -> list[Choice]:
    """Return the rounds of held messages, newest first, then the claims and the next timer."""
    rounds: dict[Hashable, list[Pending]] = {}
    seen: set[str] = set()
    for envelope in world.pending():
        body = envelope.message
        is_copy = envelope.id in seen
        topic = topic_of(RowMessage(0, 0.0, envelope.id, envelope.sender, envelope.to, body))
        key = (type(body), topic)
        if not is_copy:  # a round is as new as its latest message
            rounds[key] = rounds.pop(key, [])
        rounds[key].append(Pending(envelope, is_copy))
        seen.add(envelope.id)
    choices = [
        _round(key, held, new_ids, single=world.is_single) for key, held in reversed(rounds.items())
    ]
    for leader in world.leaders:
        if isinstance(leader, SingleInstanceLeader) and not leader.log.knows(INSTANCE):
            verb = "tries again" if leader.election.rounds.highest else "starts phase 1"
            text = f"{leader.name} {verb}; it wants {short_value(leader.wanted)}"
            choices.append(Choice(f"claim {leader.name}", "claim", text))
    if text := _wait_text(world):
        choices.append(Choice("wait", "wait", text))
    return choices


def _round(key: Hashable, held: list[Pending], new_ids: Collection[str], *, single: bool) -> Choice:
    held.sort(key=lambda message: not message.envelope.to.startswith("A"))
    kind = ROW_KINDS[type(held[0].envelope.message)]
    is_new = any(message.envelope.id in new_ids for message in held)
    if kind in DESCRIBED_KINDS:  # the list has both, so that the log's row can be found
        text = f"{kind}: {_phrase_in_log(held[0].envelope)}"
    else:
        text = f"{kind} {_details(held, single=single)}".strip()
    return Choice(key, kind, text, tuple(held), is_new)


def _phrase_in_log(envelope: Envelope) -> str:
    """Return what the message log says of a message, without the reason."""
    message = RowMessage(0, 0.0, envelope.id, envelope.sender, envelope.to, envelope.message)
    row = start_row(message, FaultState())
    row.messages.append(message)
    return " ".join(part.text for part in row_label(row) if part.tone != "why")


def _details(held: Sequence[Pending], *, single: bool) -> str:
    body = held[0].envelope.message
    ranges = [format_instance_range(*span) for span in instances_of(body)]
    listed = ranges if len(ranges) <= 3 else [*ranges[:3], "..."]
    instances = LabelPart(", ".join(listed), "what")
    number = LabelPart(str(getattr(body, "number", "")), "number")
    match body:
        case msg.Accept():
            return _joined(instances, LabelPart(short_value(body.value), "value"), number)
        case msg.Prepare() if body.disks:
            return f"{body.number} for {describe_table(body.disks)}"
        case msg.Prepare():
            return _joined(instances, number) if body.last else number.text
        case msg.Promise():
            is_whole_log = single or (body.cursor == 1 and body.last is None)
            where = "" if is_whole_log else f" {format_range(body.cursor, body.last)}"
            reports = _reports(held, single=single) or f"nothing accepted{where}"
            return f"{body.number}: {reports}"
        case msg.Nack():
            return f"{body.number}: below {body.promised}"
        case msg.Request():
            return short_value(body.command)
        case msg.Requests():
            return f"{len(body.commands)} commands"
        case msg.Rejoin():
            return f"with disk {body.disk}"
        case msg.TakeSnapshot():
            return f"up to #{body.up_to}"
    return _joined(instances, number)


def _joined(*parts: LabelPart) -> str:
    """Join the parts as the message log does, which sets numbers apart."""
    return "".join(f"{before}{part.text}{after}" for before, part, after in punctuated(parts))


def _reports(held: Sequence[Pending], *, single: bool) -> str:
    """Describe which acceptors report which values in their promises."""
    reporters: dict[str, dict[str, None]] = {}
    for message in held:
        promise = message.envelope.message
        if isinstance(promise, msg.Promise) and (votes := promise.reported):
            values = ", ".join(
                short_value(vote.value) if single else f"#{vote.instance} {short_value(vote.value)}"
                for vote in votes[:2]
            )
            text = values if len(votes) <= 2 else f"{len(votes)} values"
            reporters.setdefault(text, {})[message.envelope.sender] = None
    parts = [f"{text} from {' '.join(nodes)}" for text, nodes in reporters.items()]
    return "; ".join(parts)


def short_value(value: Value) -> str:
    """Return a value as text, cut to a length that leaves room in a line."""
    text = value_text(as_typed(value))
    return text if len(text) <= MAX_VALUE_CHARACTERS else f"{text[: MAX_VALUE_CHARACTERS - 1]}…"


def _wait_text(world: LabWorld) -> str:
    """Describe the effect of waiting, by trying it on a copy: many timers have no effect."""
    nodes = world.cluster.nodes.values()
    syncing = {node.name for node in nodes if node.awaits_sync and node.status == "up"}
    if world.is_single and not syncing:
        return ""
    ahead = world.copy(checked=False)
    ahead.execute(PassTime(delivers=False))
    synced = {name for name in syncing if not ahead.node(name).awaits_sync}
    ahead.cluster.nodes.clear()  # frees the copied logs now, not in a long garbage collection
    if ahead.news is None:
        return f"{MAX_WAIT:g} s, in which nothing new happens" if world.has_timers else ""
    node = ahead.news.node
    if node in synced:
        return f"until {node} has written to its disk"
    return f"until {node} {timeout_text(ahead.news.event)}"
