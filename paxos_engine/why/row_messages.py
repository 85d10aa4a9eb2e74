"""The messages of a row of the ladder, as the row shows them."""

from msgspec.structs import replace

from paxos_engine.ladder.rows import NOW, Row, RowMessage
from paxos_engine.roles import events as ev
from paxos_engine.roles import messages as msg
from paxos_engine.trace.holes import merged
from paxos_engine.why.evidence import Evidence
from paxos_engine.why.journeys import Journey


def journey_in_row(evidence: Evidence, row: Row, message: RowMessage, revealed_seq: int) -> Journey:
    """Return the journey of a message, with only those of its contents that `row` shows.

    If it ends outside the evidence, the row knows how, and tells that up to `revealed_seq`.
    """
    body = _shown_part(row, message.body)
    journey = evidence.journeys.of(message.ident, message.sender, message.to, body)
    journey = journey._replace(is_late=message.late)
    if (sent := journey.sent) is not None:
        journey = journey._replace(sent=replace(sent, event=replace(sent.event, body=body)))
    now = evidence.last.seq if evidence.last is not None else NOW
    end = _end_of(message, max(now, revealed_seq))
    if end is not None and end.seq > now:
        return journey._replace(later_end=end)
    if end is not None and not (journey.sent or journey.steps):
        return journey._replace(steps=[end])
    return journey


def _end_of(message: RowMessage, seq: int) -> ev.Entry | None:
    """Return the delivery or the loss of a message, if it has had one by entry `seq`."""
    events = {
        "delivered": ev.Delivered(message.ident, message.sender),
        "lost": ev.Lost(message.ident, message.sender, message.why),
    }
    event = events.get(message.fate_at(seq))
    return ev.Entry(message.end, message.ended, message.to, event) if event is not None else None


def _shown_part(row: Row, body: msg.Message) -> msg.Message:
    """Return `body`, or a part of it: under load, a row shows a typed command without the rest."""
    part = body
    match body:
        case msg.Requests(commands):
            shown = tuple(it for it in commands if (it.client, it.sequence) in row.only_commands)
            part = msg.Requests(shown or commands)
        case msg.Replies(replies):
            own = tuple(it for it in replies if (it.client, it.sequence) in row.only_commands)
            part = msg.Replies(own or replies)
        case msg.Accepted(_, intervals):
            part = replace(body, intervals=_overlap(row, intervals) or intervals)
        case msg.Accepts(_, first, values) if spans := _overlap(row, ((first, body.last),)):
            low = spans[0][0]
            high = spans[-1][1]
            part = replace(body, first=low, values=values[low - first : high - first + 1])
    return body if part == body else part


def _overlap(row: Row, spans: tuple[tuple[int, int], ...]) -> tuple[tuple[int, int], ...]:
    """Return those instances of `spans` that the row is about."""
    common = (
        (max(low, row_low), min(high, row_high))
        for low, high in spans
        for row_low, row_high in row.instances
    )
    return merged((low, high) for low, high in common if low <= high)
