"""The labels of ladder rows, as text parts with a tone that selects their style."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator
from operator import attrgetter
from typing import Final, Literal, NamedTuple, TypeAlias

from paxos_engine.ladder.rounds import requested_keys
from paxos_engine.ladder.rows import NOW, Row, RowMessage
from paxos_engine.roles.messages import AcceptedReport, Prepare, PreVoteReply, Promise, Redirect
from paxos_engine.trace.event_text import LOSSES
from paxos_engine.trace.value_text import words
from paxos_engine.trace.wording import counted

Tone: TypeAlias = Literal["what", "value", "number", "why", "count", "chosen", "wrong"]
"""The semantic category of a label part, which selects its style."""


class LabelPart(NamedTuple):
    """One part of a row's label, without a trailing space.

    Args:
        text: the full text.
        tone: the category, for styling.
        short: the text for narrow layouts; empty to omit the part, None if it has no short form.
    """

    text: str
    tone: Tone
    short: str | None = None


MAX_LISTED: Final = 4
"""The maximum number of values that a label lists individually."""

DELAYS: Final = {"hold": "it was held back", "delay": "it was delayed"}

DOWN_REASONS: Final = frozenset({"failed", "paused", "crashed", "broken"})
"""The loss reasons that mean that the receiver was not up."""

REPORTED: Final = "a promise reported this value"
NOT_REPORTED: Final = "no promise reported a value"
"""Why a leader proposes a value that no client has just asked for."""


def row_label(rung: Row, acceptors: int = 0, at: int = NOW) -> list[LabelPart]:
    """Return the label of a row as of entry `at`.

    Args:
        rung: the row.
        acceptors: the number of acceptors, for counts such as "3 of 5".
        at: the sequence number of the entry.
    """
    if not rung.is_round:
        return [*_event(rung)]
    messages = [*rung.until(at)]
    match rung.what:
        case "request":
            return [*_request(rung, messages, at), *_in_flight(rung, rung.links(at), at)]
        case "arrival":
            return [*_arrival(rung, messages)]
        case "prepare":
            parts = _prepare(rung)
        case "accept":
            parts = _accept(rung, messages)
        case "accepted":
            parts = _accepted(rung, messages, acceptors, at)
        case "promise":
            parts = _promise(rung, messages, acceptors, at)
        case "reply":
            parts = _reply(rung)
        case "pre-vote-reply":
            parts = _pre_vote_reply(rung, messages)
        case "redirect":
            parts = _redirect(rung, messages)
        case _:
            parts = _other(rung)
    links = rung.links(at)
    if messages and not links and rung.what != "accepted":
        down = {message.to for message in messages}
        return [*parts, LabelPart(f"{_names(down)} {'are' if len(down) > 1 else 'is'} down", "why")]
    return [*parts, *_in_flight(rung, links, at), *_lost(links, at)]


def message_label(letter: RowMessage, at: int = NOW, now: float | None = None) -> list[LabelPart]:
    """Return the label of a single message, with its fate as of entry `at`.

    Args:
        letter: the message.
        at: the sequence number of the entry.
        now: the time of that entry, in seconds; None for the end of the run.
    """
    fate, latency = letter.fate_at(at), letter.ended - letter.t
    parts = [LabelPart(f"{letter.sender} to {letter.to}", "what")]
    if not fate:
        waited = "" if now is None else f" for {_seconds(now - letter.t)}"
        parts.append(LabelPart(f"in flight{waited}", "count"))
    elif fate == "delivered":
        parts.append(LabelPart(f"arrived after {_seconds(latency)}", "count"))
        if letter.why:
            parts.append(LabelPart(DELAYS.get(letter.why, f"delayed by {letter.why}"), "why"))
    elif fate == "lost":
        down = letter.why in DOWN_REASONS
        why = f"{letter.to} is down" if down else LOSSES.get(letter.why, letter.why)
        parts.append(LabelPart(f"lost: {why}", "wrong"))
    else:
        parts.append(LabelPart(f"refused: {letter.why}", "wrong"))
    if letter.twice:
        parts.append(LabelPart("and a second time", "why"))
    return parts


def _names(nodes: Iterable[str]) -> str:
    """Return nodes in the order of their columns, or their count if they are many."""
    names = sorted({*nodes}, key=lambda name: (name.startswith("A"), len(name), name))
    return ", ".join(names) if len(names) <= MAX_LISTED + 1 else f"{len(names)} nodes"


def _in_flight(row: Row, links: list[RowMessage], at: int) -> Iterator[LabelPart]:
    """Label the messages that do not arrive in their row, once they are known to be delayed."""
    in_flight = [message for message in links if not message.fate_in_row(at)]
    if not any(0 < message.delayed <= at or message.fate_at(at) for message in in_flight):
        if any(message.late and message.fate_at(at) for message in row.letters):
            yield LabelPart("some arrive later", "why", "")  # others on the same links hide them
        return
    receivers = {message.to for message in in_flight}
    if len(in_flight) == len(links):
        yield LabelPart("in flight", "why")
    elif len(in_flight) == sum(message.to in receivers for message in links):
        yield LabelPart(f"in flight to {_names(message.to for message in in_flight)}", "why", "")
    else:
        yield LabelPart(
            f"in flight from {_names(message.sender for message in in_flight)}", "why", ""
        )


_NOUNS: Final = {
    "reply": "answer",
    "nack": "refusal",
    "compacted": "refusal",
    "pre-vote-reply": "pre-vote answer",
    "catch-up-request": "request for",
    "catch-up-reply": "catch-up",
}
"""Message kind -> its noun in an arrival row, where the two differ."""


def _arrival(row: Row, messages: list[RowMessage]) -> Iterator[LabelPart]:
    yield LabelPart(_NOUNS.get(row.kind, row.kind), "what")
    if row.kind in ("prepare", "promise"):
        yield LabelPart(str(row.number), "number")
    elif row.instances:
        yield _instances(row)
    if row.kind in ("request", "accept"):
        yield _values(row)
    if row.kind in ("accept", "accepted", "nack"):
        yield LabelPart(str(row.number), "number", "")
    if row.again:
        yield LabelPart("arrives again", "count")
    else:
        yield LabelPart("arrives late", "count", "arrives")
    if times := sorted({round(message.t, 3) for message in messages}):
        yield LabelPart(f"{'first ' if len(times) > 1 else ''}sent at {times[0]:.3f}", "why", "")


def _prepare(row: Row) -> Iterator[LabelPart]:
    yield LabelPart("prepare", "what")
    yield LabelPart(str(row.number), "number")
    if isinstance(body := row.letters[0].body, Prepare):
        asked = _range(body.cursor, body.last)
        yield LabelPart(f"asks what was accepted {asked}", "why", asked.replace("in ", "for "))


def _range(first: int, last: int | None) -> str:
    if last is None:
        return f"from #{first} on"
    return f"in #{first}" if first == last else f"in #{first} to #{last}"


def _lost(links: list[RowMessage], at: int) -> Iterator[LabelPart]:
    """Label the lost message, or the number lost, unless all were lost."""
    lost = [message for message in links if message.fate_at(at) == "lost"]
    if 0 < len(lost) < len(links):
        one = f"{lost[0].sender} to {lost[0].to} lost"
        yield LabelPart(one if len(lost) == 1 else f"{len(lost)} messages lost", "why", "")


def format_instances(row: Row) -> str:
    """Format a row's instances as `#4` or `#4 to #9`; empty if it has none."""
    spans = [f"#{low}" if low == high else f"#{low} to #{high}" for low, high in row.instances]
    if len(spans) > MAX_LISTED:
        first, last = row.instances[0][0], row.instances[-1][1]
        return f"{_count(row):,} instances between #{first} and #{last}"
    return ", ".join(spans)


def _count(row: Row) -> int:
    return sum(high - low + 1 for low, high in row.instances)


def _instances(row: Row) -> LabelPart:
    every = format_instances(row)
    short = f"{_count(row):,} instances"
    is_shorter = len(row.instances) > 1 and len(short) < len(every)
    return LabelPart(every, "number", short if is_shorter else None)


def text_of(value: str | bytes) -> str:
    """Return a submitted value as text, escaping bytes that are not UTF-8."""
    return value.decode("utf-8", "backslashreplace") if isinstance(value, bytes) else value


def _seconds(seconds: float) -> str:
    return f"{seconds * 1000:.1f} ms" if seconds < 1 else f"{seconds:.2f} s"


def _request(row: Row, messages: list[RowMessage], at: int) -> Iterator[LabelPart]:
    # With disks, the commands of node C1 carry an id such as C1-3fa9c2.
    clients = (client for client, _ in requested_keys(row.letters[0].body))
    forwards = any(row.node not in (client, client.partition("-")[0]) for client in clients)
    what = "forwards" if forwards else "request"
    yield LabelPart(f"{what} again" if row.again else what, "what")
    yield _values(row)
    requests = [message for message in messages if not isinstance(message.body, Redirect)]
    if row.again and row.count == 1 and (tries := _tries(requests)) > 1:
        yield LabelPart(f"{tries} tries", "why", "")
    notes: dict[str, str] = {}
    for message in messages:
        if isinstance(message.body, Redirect):
            notes[message.sender] = _redirect_text(message.sender, message.body.primary)
        elif message.fate_at(at) == "lost":
            down = message.why in DOWN_REASONS or message.to in row.setting.down
            notes[message.to] = (
                f"{message.to} is down" if down else f"{message.to} never receives it"
            )
        else:
            notes.pop(message.to, None)
    if notes:
        yield LabelPart(", ".join(notes.values()), "why", "")


def _redirect_text(leader: str, primary: str | None) -> str:
    """Describe a redirect from `leader` to `primary`."""
    if primary is None:
        return f"{leader} knows no primary"
    return f"{leader} is working on it" if primary == leader else f"{leader} redirects to {primary}"


def _redirect(row: Row, messages: list[RowMessage]) -> Iterator[LabelPart]:
    """Yield the label of a redirect row."""
    parts = [
        _redirect_text(e.sender, e.body.primary) for e in messages if isinstance(e.body, Redirect)
    ]
    yield LabelPart(parts[-1], "what")
    if row.count > 1:
        yield LabelPart(f"for {row.count:,} commands", "count", "")


def _tries(messages: list[RowMessage]) -> int:
    """Return the highest number of messages sent to any one node."""
    return max(Counter(message.to for message in messages).values(), default=0)


def _values(row: Row) -> LabelPart:
    """Return the values of a row, or their count if there are too many to list."""
    named = text_of(row.subject)
    if row.count == 1 or (named and row.count <= MAX_LISTED):
        return LabelPart(named, "value")
    if row.instances:
        return LabelPart(f"({_count(row):,} values)", "value", "")
    return LabelPart(f"{row.count:,} commands", "value")


def _accept(row: Row, messages: list[RowMessage]) -> Iterator[LabelPart]:
    yield LabelPart("accept again" if row.again else "accept", "what")
    yield _instances(row)
    yield _values(row)
    yield LabelPart(str(row.number), "number", "")
    if row.again and row.count == 1 and (tries := _tries(messages)) > 1:
        yield LabelPart(f"{tries} tries", "why", "")
    if row.why:
        short = "as reported" if row.why == REPORTED else "fills a gap"
        if row.wrong:
            short = f"WRONG: must be {row.why.partition(' had reported ')[2]}"
        yield LabelPart(row.why, "wrong" if row.wrong else "why", short)


def _accepted(row: Row, messages: list[RowMessage], acceptors: int, at: int) -> Iterator[LabelPart]:
    yield LabelPart("accepted", "what")
    yield _instances(row)
    until = min(at, row.told)
    counts = {tally.until(until) for tally in row.tallies}
    chosen = row.chosen_until(until)
    all_lost = bool(messages) and all(message.fate_at(at) == "lost" for message in messages)
    if counts == {0}:
        yield LabelPart("not on disk yet", "why")
    elif len(counts) == 1:  # else some of its instances have more votes than others
        count = max(counts)
        text = f"{count} of {acceptors}" if acceptors else counted(count, "vote")
        # In a narrow row the count gives way, so that CHOSEN is never cut.
        crowded = chosen and (
            all_lost or row.second or len(format_instances(row)) > len("#2 to #6")
        )
        short = f"{count}/{acceptors}" if 0 < acceptors < 10 else str(count)
        yield LabelPart(text, "count", "" if crowded else short)
    if chosen:
        yield _chosen(row, chosen)
    elif 0 < row.quorum <= min(counts, default=0):
        yield LabelPart("already chosen", "why", "")
    if all_lost:
        yield LabelPart("no leader receives it", "wrong", "all lost")


def _chosen(row: Row, count: int) -> LabelPart:
    """Return the CHOSEN badge, with a count if only some of the row's instances are chosen."""
    if row.second:
        return LabelPart("[A SECOND VALUE IS CHOSEN]", "wrong", "[SECOND VALUE]")
    return LabelPart("[CHOSEN]" if count >= _count(row) else f"[{count:,} CHOSEN]", "chosen")


def _promise(row: Row, messages: list[RowMessage], acceptors: int, at: int) -> Iterator[LabelPart]:
    yield LabelPart("promise", "what")
    for tally in row.tallies if acceptors else ():
        yield LabelPart(f"{tally.until(min(at, row.told))} of {acceptors}", "count", "")
    promises = [message.body for message in messages if isinstance(message.body, Promise)]
    asked = promises[0].first if promises else 1
    dropped = max((promise.compacted for promise in promises), default=0)
    reported = _reported(messages, promises, max(asked, dropped + 1))
    if dropped < asked:
        yield from reported
        return
    # This matters most: the leader needs a snapshot before it may propose anything.
    yield LabelPart(f"has dropped up to #{dropped}", "why")
    yield LabelPart(" ".join(part.text for part in reported), "why", "")


def _reported(
    messages: list[RowMessage], promises: list[Promise], start: int
) -> Iterator[LabelPart]:
    """Label the reported votes from `start` on, preferring an instance with two values."""
    reports: dict[int, dict[str, AcceptedReport]] = {}
    for message in messages:
        for report in message.body.reported if isinstance(message.body, Promise) else ():
            reports.setdefault(report.instance, {})[message.sender] = report
    if not reports:
        last = promises[0].last if promises else None
        if last is None or start <= last:
            yield LabelPart(f"nothing accepted {_range(start, last)}", "why", "nothing accepted")
        return
    disputed = [at for at, by in reports.items() if len({it.value for it in by.values()}) > 1]
    votes = reports[min(disputed or reports)]
    best = max(votes.values(), key=attrgetter("number"))
    reporters = {name for name, report in votes.items() if report == best}
    if not disputed:
        who = (
            "" if reporters == {message.sender for message in messages} else f"{_names(reporters)} "
        )
        yield LabelPart(f"{who}had accepted", "why", "reports")
    yield LabelPart(f"#{best.instance}", "number")
    yield LabelPart(text_of(words(best.value)), "value")
    yield LabelPart(str(best.number), "number", "")
    if disputed:
        yield LabelPart(f"from {_names(reporters)}", "number", "")
        yield from _outranked({name: it for name, it in votes.items() if it.value != best.value})
    if len(reports) > 1:
        yield LabelPart(f"and {len(reports) - 1:,} more", "why")


def _outranked(votes: dict[str, AcceptedReport]) -> Iterator[LabelPart]:
    """Label the highest-numbered outranked vote, with the acceptors that reported its value."""
    best = max(votes.values(), key=attrgetter("number"))
    reporters = [name for name, report in votes.items() if report.value == best.value]
    yield LabelPart("outranks", "count", "beats")
    yield LabelPart(text_of(words(best.value)), "value")
    if all(votes[name] == best for name in reporters):
        yield LabelPart(str(best.number), "number", "")
    yield LabelPart(
        f"from {_names(reporters)}",
        "number",
        f"({len(reporters)} votes)" if len(reporters) > 1 else "",
    )
    if len(reporters) < len(votes):
        yield LabelPart("and others", "why")


def _reply(row: Row) -> Iterator[LabelPart]:
    what = "answers" if row.count > 1 else "answer"
    yield LabelPart(f"{what} again" if row.again else what, "what", what)
    if len(row.instances) > 1:
        yield LabelPart("for", "what")
    yield _instances(row)
    if row.count == 1:
        yield LabelPart(text_of(row.subject), "value")
    if row.seconds:
        yield LabelPart(f"after {row.seconds:.1f} s", "why")


def _pre_vote_reply(row: Row, messages: list[RowMessage]) -> Iterator[LabelPart]:
    if row.number is None or not row.number.round:
        yield LabelPart("has heard no primary", "what")
        return
    yield LabelPart("last heard primary", "what", "last heard")
    yield LabelPart(f"{row.number.leader}", "number")
    ago = min(
        (each.body.ago for each in messages if isinstance(each.body, PreVoteReply)), default=0
    )
    yield LabelPart(f"{ago / 1000:.1f} s ago", "why")


_PHRASES: Final = {
    "pre-vote": ("asks who is primary", "heartbeats are missing"),
    "nack": ("refuses", ""),
    "decision": ("says that", ""),
    "catch-up-request": ("asks what was chosen in", ""),
    "catch-up-reply": ("sends what was chosen in", ""),
    "compacted": ("has dropped", "it is chosen, and in a snapshot"),
    "snapshot": ("fetches the snapshot of", ""),
    "heartbeat": ("heartbeat", ""),
    "heartbeat-reply": ("heartbeat reply", ""),
}
"""For the remaining row kinds, the text before and after the number and instances."""

_PHRASES_WITHOUT_INSTANCE: Final = {
    "snapshot": "fetches a snapshot",
    "catch-up-reply": "has only a snapshot of that",
}
"""The leading text for rows that name no instance."""

_SHORT_PHRASES: Final = {"catch-up-request": "asks for", "catch-up-reply": "sends"}
"""The leading text for narrow layouts."""


def _other(row: Row) -> Iterator[LabelPart]:
    what, suffix = _PHRASES.get(row.what, (row.what, ""))
    if not row.instances:
        what = _PHRASES_WITHOUT_INSTANCE.get(row.what, what)
    if row.again and row.what == "catch-up-request":
        what = what.replace("asks", "asks again", 1)
    yield LabelPart(what, "what", _SHORT_PHRASES.get(row.what) if row.instances else None)
    if row.number is not None and row.what in ("nack", "heartbeat"):
        yield LabelPart(str(row.number), "number")
    if row.what == "nack":
        yield LabelPart(f"for {format_instances(row)}", "number", "")
    elif row.instances:
        yield _instances(row)
    if row.what == "decision":
        yield LabelPart("is chosen" if _count(row) == 1 else "are chosen", "what")
    elif why := row.why or suffix:
        yield LabelPart(why, "why")


_DETAILS: Final = re.compile(
    r"C\d+#\d+ (?=')| in its promise of \d+\.L\d+| under \d+\.L\d+| a proposal numbered"
)
"""The parts of a violation that a narrow row omits, so that the contradiction still fits."""


def _event(row: Row) -> Iterator[LabelPart]:
    match row.what:
        case "network":
            text = text_of(row.subject)
            yield LabelPart(text, "what", text.replace("network splits  ", "split: "))
        case "violation":
            text = f"RULE BROKEN: {text_of(row.subject)}"
            yield LabelPart(text, "wrong", _DETAILS.sub("", text).replace(", although it", " but"))
        case "chosen":
            yield _instances(row)
            yield _chosen(row, 1)
            yield LabelPart(f"{row.node} goes down before it can tell anybody", "wrong")
        case "missing":
            events = counted(row.count, "event is", plural="events are")
            yield LabelPart(row.why or f"{events} missing here", "wrong")
        case "overflows":
            yield LabelPart(f"{row.node} loses {counted(row.count, 'datagram')}", "wrong")
            yield LabelPart(row.why, "why")
        case "misses":
            yield LabelPart(f"{row.node} is missing", "what")
            yield _instances(row)
            yield LabelPart("later ones are known", "why", "")
        case what:
            short = what.partition(" to leaders")[0]
            yield LabelPart(f"{row.node} {what}", "what", f"{row.node} {short}")
            if row.number is not None and what != "leads":
                yield LabelPart(f"to {row.number}", "number")
            if row.instances:
                yield LabelPart(f"up to #{row.instances[-1][1]}", "number")
            if row.why:
                yield LabelPart(row.why, "why", re.split(" for |, ", row.why)[0])
