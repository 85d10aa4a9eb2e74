"""The labels of ladder rows, as text parts with a tone that selects their style."""

from collections import Counter
from collections.abc import Iterable, Iterator
from typing import Final

from paxos_engine.ladder.label_parts import (
    MAX_LISTED,
    Brevity,
    InFlightPart,
    LabelPart,
    chosen_part,
    delay_parts,
    doubled_count,
    fate_phrase,
    format_instances,
    format_nodes,
    format_range,
    has_crossed_arrow,
    instance_count,
    instances_part,
    shown_messages,
)
from paxos_engine.ladder.reply_labels import (
    Receipts,
    accepted_label,
    missing_parts,
    promise_label,
    report_parts,
)
from paxos_engine.ladder.rounds import MAX_MESSAGES_PER_ROW, RESPONSE_KINDS, requested_keys
from paxos_engine.ladder.rows import NOW, Row, RowMessage
from paxos_engine.ladder.violation_labels import violation_label
from paxos_engine.roles.events import BecamePrimary
from paxos_engine.roles.messages import (
    Admit,
    CatchUpReply,
    Prepare,
    PreVoteReply,
    Redirect,
    Rejoin,
    TakeSnapshot,
)
from paxos_engine.roles.new_disks.disks import describe_table
from paxos_engine.trace.event_text import DOWN_REASONS, LOSSES
from paxos_engine.trace.value_text import text_of
from paxos_engine.trace.wording import counted

DELAYS: Final = {
    "hold": "it was held back",
    "delay": "it was delayed",
    "queue": "it waited on a narrow link",
}


def row_label(
    rung: Row, acceptors: int = 0, at: int = NOW, brevity: Brevity = Brevity.FULL
) -> list[LabelPart]:
    """Return the label of a row as of entry `at`.

    Args:
        rung: the row.
        acceptors: the number of acceptors, for counts such as "3 of 5".
        at: the sequence number of the entry.
        brevity: how tersely replies and violations are worded.
    """
    if not rung.is_round:
        return list(violation_label(rung, brevity) if rung.what == "violation" else _event(rung))
    label = _round_label(rung, acceptors, at, brevity)
    if count := doubled_count(rung, at):
        label.append(LabelPart(fate_phrase(rung, "doubled", count, at), "why", "doubled"))
    return label


def _round_label(row: Row, acceptors: int, at: int, brevity: Brevity) -> list[LabelPart]:
    match row.what:
        case "request":
            return [*content_parts(row, at), *_in_flight(row, row.links(at), at)]
        case "arrival":
            return list(_arrival(row, at, brevity))
        case "accepted":
            return list(accepted_label(row, acceptors, at, brevity))
        case "promise":
            return list(promise_label(row, acceptors, at, brevity))
    return _with_fates(row, content_parts(row, at), at, brevity)


def content_parts(row: Row, at: int) -> Iterator[LabelPart]:
    """Yield what a row's messages say as of entry `at`. Not for votes, promises or arrivals."""
    messages = list(row.until(at))
    match row.what:
        case "request":
            return _request(row, messages, at)
        case "prepare":
            return _prepare(row, messages)
        case "accept":
            return _accept(row, messages)
        case "reply":
            return _reply(row)
        case "pre-vote-reply":
            return _pre_vote_reply(row, messages)
        case "catch-up-reply" if not row.instances:
            return _empty_catch_up_reply(row)
        case "redirect":
            return _redirect(row, messages)
        case "rejoin" | "take-snapshot" | "admit":
            return _admission(row, messages)
    return _other(row)


def _with_fates(row: Row, parts: Iterable[LabelPart], at: int, brevity: Brevity) -> list[LabelPart]:
    """Add to a label which of the row's messages have not arrived."""
    if row.what in RESPONSE_KINDS:
        missing = list(missing_parts(row, Receipts.of(row, at), brevity))
        # What a reply says matters less than that it has not arrived.
        return [*(_optional(it) if missing and brevity else it for it in parts), *missing]
    links = row.links(at)
    if not links and (down := {message.to for message in row.until(at)}):
        verb = "are" if len(down) > 1 else "is"
        return [*parts, LabelPart(f"{format_nodes(down)} {verb} down", "why")]
    return [*parts, *_in_flight(row, links, at), *_lost(row, shown_messages(row, at), at)]


def _optional(part: LabelPart) -> LabelPart:
    return part._replace(short="") if part.tone == "why" else part


def message_label(letter: RowMessage, at: int = NOW, *, single: bool = False) -> list[LabelPart]:
    """Return the label of a single message, with its fate as of entry `at`.

    Args:
        letter: the message.
        at: the sequence number of the entry.
        single: whether it belongs to the textbook case, which has no clock.
    """
    fate = letter.fate_at(at)
    latency = letter.ended - letter.t
    parts = [LabelPart(f"{letter.sender} to {letter.to}", "what")]
    if not fate:
        parts.append(LabelPart("in flight", "count"))
    elif fate == "delivered":
        after = "" if single else f" after {_seconds(latency)}"
        parts.append(LabelPart(f"arrived{after}", "count"))
        if letter.why:
            parts.append(LabelPart(DELAYS.get(letter.why, f"delayed by {letter.why}"), "why"))
    elif fate == "lost":
        down = letter.why in DOWN_REASONS
        why = f"{letter.to} is down" if down else LOSSES.get(letter.why, letter.why)
        parts.append(LabelPart(f"lost: {why}", "wrong"))
    else:
        parts.append(LabelPart(f"dropped as invalid: {letter.why}", "wrong"))
    if letter.is_doubled_at(at):
        parts.append(LabelPart("and a second time", "why"))
    return parts


def _in_flight(row: Row, links: list[RowMessage], at: int) -> Iterator[LabelPart]:
    """Label the messages that do not arrive in their row, once they are known to be delayed."""
    absent = [message for message in links if not message.fate_in_row(at)]
    if not any(0 < message.delayed <= at or message.fate_at(at) for message in absent):
        if any(message.arrives_later(at) for message in row.messages):
            yield LabelPart("some arrive later", "why", "")  # others on the same links hide them
        return
    for has_arrived, (of_all, of_receivers, of_senders) in _ABSENCES.items():
        messages = [message for message in absent if message.arrives_later(at) == has_arrived]
        if not messages:
            continue
        receivers = {message.to for message in messages}
        if len(messages) == len(links):
            yield InFlightPart(of_all, "why")
        elif len(messages) == sum(message.to in receivers for message in links):
            yield InFlightPart(of_receivers.format(format_nodes(receivers)), "why", "")
        else:
            senders = format_nodes(message.sender for message in messages)
            yield InFlightPart(of_senders.format(senders), "why", "")


_ABSENCES: Final = {
    False: ("in flight", "in flight to {}", "in flight from {}"),
    True: ("arrives later", "reaches {} later", "arrives later from {}"),
}
"""By whether they have arrived since: the words for all messages, for receivers, for senders."""


_NOUNS: Final = {
    "compacted": "snapshot notice",
    "pre-vote-reply": "pre-vote reply",
    "catch-up-request": "request for",
    "catch-up-reply": "catch-up",
}
"""Message kind -> its noun in an arrival row, where the two differ."""


def noun_part(row: Row) -> LabelPart:
    """Return the first word for a row of late arrivals: the kind of its messages."""
    return LabelPart(_NOUNS.get(row.kind, row.kind), "what")


def _arrival(row: Row, at: int, brevity: Brevity) -> Iterator[LabelPart]:
    messages = list(row.until(at))
    yield noun_part(row)
    if row.kind in ("prepare", "promise"):
        yield LabelPart(str(row.number), "number", "" if row.kind == "promise" else None)
    elif row.instances:
        yield instances_part(row)
    if row.kind in ("request", "accept"):
        yield _values(row)
    if row.kind in ("accept", "accepted", "nack"):
        yield LabelPart(str(row.number), "number", "")
    if row.again:
        yield LabelPart("arrives again", "count")
    else:
        yield LabelPart("arrives late", "count", "arrives")
    yield from delay_parts(row, at)
    if row.kind in ("promise", "accepted"):
        senders = f"from {format_nodes(message.sender for message in messages)}"
        is_optional = row.kind == "accepted" or brevity >= Brevity.COUNTS
        yield LabelPart(senders, "count", "" if is_optional else None)
        for part in report_parts(row, messages):
            names_vote = part.short == "reports" and not row.single
            yield _optional(part) if brevity >= Brevity.COUNTS and not names_vote else part
    if not row.single and (times := sorted({round(message.t, 3) for message in messages})):
        yield LabelPart(f"{'first ' if len(times) > 1 else ''}sent at {times[0]:.3f}", "why", "")


def _prepare(row: Row, messages: list[RowMessage]) -> Iterator[LabelPart]:
    body = row.messages[0].body
    if row.again:
        yield LabelPart("prepare again", "what")
        is_classic = isinstance(body, Prepare) and body.last is not None and not row.single
        if is_classic:
            yield instances_part(row)
        yield LabelPart(str(row.number), "number", "" if is_classic else None)
        if (tries := _tries(messages)) > 1:
            more = _more_sign(messages)
            yield LabelPart(f"{tries}{more} tries", "why", f"{tries}x{more}")
        return
    yield LabelPart("prepare", "what")
    yield LabelPart(str(row.number), "number")
    if isinstance(body, Prepare) and body.disks:
        names = format_nodes(node for node, _ in body.disks)
        yield LabelPart(f"for {describe_table(body.disks)}", "count", f"for {names}")
        if row.quorum:
            needs = f"needs {counted(row.quorum, 'promise')}"
            yield LabelPart(needs, "why", f"needs {row.quorum}")
    elif row.single:
        yield LabelPart("asks what was accepted", "why", "")
    elif isinstance(body, Prepare):
        asked = format_range(body.cursor, body.last)
        short = format_range(body.cursor, body.last, "for")
        yield LabelPart(f"asks what was accepted {asked}", "why", short)


def _admission(row: Row, messages: list[RowMessage]) -> Iterator[LabelPart]:
    """Label the messages that a waiting disk causes with every heartbeat."""
    yield LabelPart(row.what, "what")
    match row.messages[0].body:
        case Rejoin(disk):
            yield LabelPart(f"with disk {disk}", "count", f"disk {disk}")
        case TakeSnapshot(up_to):
            yield LabelPart(f"up to #{up_to}", "number", f"#{up_to}")
        case Admit(number, floor):
            yield LabelPart(str(number), "number")
            if floor and row.messages[0].to.startswith("A"):  # a leader has no use for the floor
                yield LabelPart(f"floor #{floor}", "count")
    if (tries := _tries(messages)) > 1:
        more = _more_sign(messages)
        yield LabelPart(f"{tries}{more} times", "why", f"{tries}x{more}")


def _lost(row: Row, shown: list[RowMessage], at: int) -> Iterator[LabelPart]:
    """Label the one link that has lost any of the `shown` messages, or the number lost."""
    lost = [message for message in shown if message.fate_at(at) == "lost"]
    if lost and len(lost) == len(shown):
        yield LabelPart("all lost" if len(lost) > 1 else "lost", "wrong", "lost")
    elif lost:
        link, *others = {f"{message.sender} to {message.to}" for message in lost}
        count = f"{len(lost)}{_more_sign(list(row.until(at)))}"
        if others:
            yield LabelPart(f"{count} messages lost", "why", "")
        elif has_crossed_arrow(row, at):
            noun = "try" if count == "1" else "tries"
            yield LabelPart(f"{count} {noun} lost from {link}", "why", "")
        else:
            yield LabelPart(f"{link} lost", "why", "")


def _seconds(seconds: float) -> str:
    return f"{seconds * 1000:.1f} ms" if seconds < 1 else f"{seconds:.2f} s"


def _request(row: Row, messages: list[RowMessage], at: int) -> Iterator[LabelPart]:
    # With disks, the commands of node C1 carry an id such as C1-3fa9c2.
    clients = (client for client, _ in requested_keys(row.messages[0].body))
    forwards = any(row.node not in (client, client.partition("-")[0]) for client in clients)
    what = "forwards" if forwards else "request"
    yield LabelPart(f"{what} again" if row.again else what, "what")
    yield _values(row)
    requests = [message for message in messages if not isinstance(message.body, Redirect)]
    if row.again and row.count == 1 and (tries := _tries(requests)) > 1:
        yield LabelPart(f"{tries}{_more_sign(messages)} tries", "why", "")
    shown = shown_messages(row, at)
    lost = [it for it in shown if it.fate_at(at) == "lost"]
    partly_lost = {it.to for it in lost} & {it.to for it in shown if it.fate_at(at) != "lost"}
    notes: dict[str, str] = {}
    for message in messages:
        if isinstance(message.body, Redirect):
            notes[message.sender] = _redirect_text(message.sender, message.body)
        elif message.fate_at(at) != "lost":
            notes.pop(message.to, None)
        elif message.why in DOWN_REASONS or message.to in row.setting.down:
            notes[message.to] = f"{message.to} is down"
        elif message.to not in partly_lost:
            notes[message.to] = f"{message.to} never receives it"
    if notes:
        yield LabelPart(", ".join(notes.values()), "why", "")
    if partly_lost:  # otherwise the notes have told every lost request
        yield LabelPart(fate_phrase(row, "lost", len(lost), at), "why", "")


def _redirect_text(leader: str, redirect: Redirect) -> str:
    """Describe a redirect from `leader`."""
    if redirect.held:
        return f"{leader} waits for an earlier command"
    primary = redirect.primary
    if primary is None:  # it knows none, or its log is full
        return f"{leader} names no primary"
    return f"{leader} is working on it" if primary == leader else f"{leader} redirects to {primary}"


def _redirect(row: Row, messages: list[RowMessage]) -> Iterator[LabelPart]:
    """Yield the label of a redirect row."""
    parts = [_redirect_text(e.sender, e.body) for e in messages if isinstance(e.body, Redirect)]
    yield LabelPart(parts[-1], "what")
    if row.count > 1:
        yield LabelPart(f"for {row.count:,} commands", "count", "")


def _tries(messages: list[RowMessage]) -> int:
    """Return the highest number of messages sent to any one node."""
    return max(Counter(message.to for message in messages).values(), default=0)


def _more_sign(messages: list[RowMessage]) -> str:
    """Return "+" if a row is full, so that a count of its messages may be too low."""
    return "+" if len(messages) >= MAX_MESSAGES_PER_ROW else ""


def _values(row: Row) -> LabelPart:
    """Return the values of a row, or their count if there are too many to list."""
    named = text_of(row.subject)
    if row.count == 1 or (named and row.count <= MAX_LISTED):
        return LabelPart(named, "value")
    if row.instances:
        return LabelPart(f"({instance_count(row):,} values)", "value", "")
    return LabelPart(f"{row.count:,} commands", "value")


def _accept(row: Row, messages: list[RowMessage]) -> Iterator[LabelPart]:
    yield LabelPart("accept again" if row.again else "accept", "what")
    yield instances_part(row)
    yield _values(row)
    yield LabelPart(str(row.number), "number", "")
    if row.again and row.count == 1 and (tries := _tries(messages)) > 1:
        yield LabelPart(f"{tries}{_more_sign(messages)} tries", "why", "")
    if row.why:
        yield LabelPart(row.why, "wrong" if row.wrong else "why", row.short_why)


def _reply(row: Row) -> Iterator[LabelPart]:
    what = "replies" if row.count > 1 else "reply"
    yield LabelPart(f"{what} again" if row.again else what, "what", what)
    if len(row.instances) > 1:
        yield LabelPart("for", "what")
    yield instances_part(row)
    if row.count == 1:
        yield LabelPart(text_of(row.subject), "value")
    if row.seconds:
        yield LabelPart(f"after {row.seconds:.1f} s", "why")


def _pre_vote_reply(row: Row, messages: list[RowMessage]) -> Iterator[LabelPart]:
    if row.number is None or not row.number.round:
        yield LabelPart("has heard no primary", "what")
        return
    yield LabelPart("last heard", "what", "heard")
    yield LabelPart(f"{row.number.leader}", "number")
    yield LabelPart("lead", "what")  # an acceptor counts only the heartbeats that say "I lead"
    ago = min(
        (message.body.ago for message in messages if isinstance(message.body, PreVoteReply)),
        default=0,
    )
    yield LabelPart(f"{ago / 1000:.1f} s ago", "why")


def _empty_catch_up_reply(row: Row) -> Iterator[LabelPart]:
    reply = row.messages[0].body
    assert isinstance(reply, CatchUpReply)
    if reply.compacted:
        yield LabelPart("has only a snapshot of", "what", "has dropped")
    else:
        yield LabelPart("has nothing to send for", "what", "nothing for")
    yield LabelPart(f"#{reply.first}", "number")


_PHRASES: Final = {
    "pre-vote": ("asks who is primary", "heartbeats are missing"),
    "decision": ("says that", ""),
    "catch-up-request": ("asks what was chosen in", ""),
    "catch-up-reply": ("sends what was chosen in", ""),
    "compacted": ("has dropped", "it is chosen, and in a snapshot"),
    "snapshot": ("fetches the snapshot of", ""),
}
"""For the remaining row kinds, the text before and after the number and instances."""

DESCRIBED_KINDS: Final = frozenset({*_PHRASES, "redirect", "pre-vote-reply"})
"""The kinds whose rows say what the message means, instead of its name."""

_PHRASES_WITHOUT_INSTANCE: Final = {"snapshot": "fetches a snapshot"}
"""The leading text for rows that name no instance."""

_SHORT_PHRASES: Final = {
    "catch-up-request": "asks for",
    "catch-up-reply": "sends",
    "decision": "says",
}
"""The leading text for narrow layouts."""


def _other(row: Row) -> Iterator[LabelPart]:
    what, suffix = _PHRASES.get(row.what, (row.what, ""))
    if not row.instances:
        what = _PHRASES_WITHOUT_INSTANCE.get(row.what, what)
    if row.again and row.what == "catch-up-request":
        what = "asks again what was chosen in"
    yield LabelPart(what, "what", _SHORT_PHRASES.get(row.what) if row.instances else None)
    if row.number is not None and row.what in ("nack", "heartbeat"):
        yield LabelPart(str(row.number), "number")
    if row.what == "nack":
        yield LabelPart(f"for {format_instances(row)}", "number", "")
    elif row.instances:
        yield instances_part(row)
    if row.what == "decision":
        yield LabelPart("is chosen" if instance_count(row) == 1 else "are chosen", "what")
    elif why := row.why or suffix:
        yield LabelPart(why, "why")


def _event(row: Row) -> Iterator[LabelPart]:
    match row.what:
        case "network":
            yield LabelPart(text_of(row.subject), "what", row.short or None)
        case "chosen":
            yield instances_part(row)
            yield chosen_part(row, 1, row.seq)
            yield LabelPart(f"{row.node} goes down before it can tell anybody", "wrong")
        case "missing":
            events = counted(row.count, "event is", plural="events are")
            yield LabelPart(row.why or f"{events} missing here", "wrong")
        case "overflows":
            yield LabelPart(f"{row.node} loses {counted(row.count, 'datagram')}", "wrong")
            yield LabelPart(row.why, "why")
        case "misses":
            yield LabelPart(f"{row.node} is missing", "what")
            yield instances_part(row)
            if row.why:
                yield LabelPart(row.why, "count")
            yield LabelPart("later ones are known", "why", "")
        case what:
            yield LabelPart(f"{row.node} {what}", "what", f"{row.node} {row.short or what}")
            if row.number is not None and row.event is not BecamePrimary:
                yield LabelPart(f"to {row.number}", "number")
            if row.instances:
                yield LabelPart(f"up to #{row.instances[-1][1]}", "number")
            if row.why:
                yield LabelPart(row.why, "why", row.short_why or row.why)
