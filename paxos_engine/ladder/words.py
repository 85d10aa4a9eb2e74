"""The labels of ladder rows, as text parts with a tone that selects their style."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable, Iterator
from operator import attrgetter
from typing import Final, Literal, NamedTuple, TypeAlias

from paxos_engine.ladder.rounds import asked_by
from paxos_engine.ladder.rungs import NOW, Letter, Rung
from paxos_engine.roles.messages import AcceptedReport, Prepare, PreVoteReply, Promise, Redirect
from paxos_engine.trace.words import words

Tone: TypeAlias = Literal["what", "value", "number", "why", "count", "chosen", "wrong"]
"""The semantic category of a label part, which selects its style."""


class Piece(NamedTuple):
    """One part of a row's label, without a trailing space.

    Args:
        text: the full text.
        tone: the category, for styling.
        short: the text for narrow layouts; empty to omit the part, None if it has no short form.
    """

    text: str
    tone: Tone
    short: str | None = None


NAMED: Final = 4
"""The maximum number of values that a label lists individually."""

BY: Final = {"loss": "the network dropped it", "drop": "the script dropped it"}
"""The label text for loss reasons whose one-word name is not self-explanatory."""

DELAYS: Final = {"hold": "it was held back", "delay": "it was delayed"}

DOWN: Final = frozenset({"failed", "paused", "crashed", "broken"})
"""The loss reasons that mean that the receiver was not up."""

REPORTED: Final = "a promise reported this value"
NOT_REPORTED: Final = "no promise reported a value"
"""Why a leader proposes a value that no client has just asked for."""


def tell(rung: Rung, acceptors: int = 0, at: int = NOW) -> list[Piece]:
    """Return the label of a row as of entry `at`.

    Args:
        rung: the row.
        acceptors: the number of acceptors, for counts such as "3 of 5".
        at: the sequence number of the entry.
    """
    if not rung.is_round:
        return [*_event(rung)]
    letters = [*rung.until(at)]
    match rung.what:
        case "request":
            return [*_request(rung, letters, at), *_in_flight(rung, rung.links(at), at)]
        case "arrival":
            return [*_arrival(rung, letters)]
        case "prepare":
            said = _prepare(rung)
        case "accept":
            said = _accept(rung, letters)
        case "accepted":
            said = _accepted(rung, letters, acceptors, at)
        case "promise":
            said = _promise(rung, letters, acceptors, at)
        case "reply":
            said = _reply(rung)
        case "pre-vote-reply":
            said = _heard(rung, letters)
        case "redirect":
            said = _led_on(rung, letters)
        case _:
            said = _other(rung)
    links = rung.links(at)
    if letters and not links and rung.what != "accepted":
        down = {letter.to for letter in letters}
        return [*said, Piece(f"{_names(down)} {'are' if len(down) > 1 else 'is'} down", "why")]
    return [*said, *_in_flight(rung, links, at), *_lost(links, at)]


def tell_letter(letter: Letter, at: int = NOW, now: float | None = None) -> list[Piece]:
    """Return the label of a single message, with its fate as of entry `at`.

    Args:
        letter: the message.
        at: the sequence number of the entry.
        now: the time of that entry, in seconds; None for the end of the run.
    """
    fate, took = letter.fate_at(at), letter.ended - letter.t
    said = [Piece(f"{letter.sender} to {letter.to}", "what")]
    if not fate:
        waited = "" if now is None else f" for {_seconds(now - letter.t)}"
        said.append(Piece(f"in flight{waited}", "count"))
    elif fate == "delivered":
        said.append(Piece(f"arrived after {_seconds(took)}", "count"))
        if letter.why:
            said.append(Piece(DELAYS.get(letter.why, f"delayed by {letter.why}"), "why"))
    elif fate == "lost":
        down = letter.why in DOWN
        why = f"{letter.to} is down" if down else BY.get(letter.why, letter.why)
        said.append(Piece(f"lost: {why}", "wrong"))
    else:
        said.append(Piece(f"refused: {letter.why}", "wrong"))
    if letter.twice:
        said.append(Piece("and a second time", "why"))
    return said


def _names(nodes: Iterable[str]) -> str:
    """Return nodes in the order of their columns, or their count if they are many."""
    names = sorted({*nodes}, key=lambda name: (name.startswith("A"), len(name), name))
    return ", ".join(names) if len(names) <= NAMED + 1 else f"{len(names)} nodes"


def _in_flight(rung: Rung, links: list[Letter], at: int) -> Iterator[Piece]:
    """Say which messages do not arrive in their row, once they are known to be delayed."""
    flying = [letter for letter in links if not letter.fate_in_row(at)]
    if not any(0 < letter.delayed <= at or letter.fate_at(at) for letter in flying):
        if any(letter.late and letter.fate_at(at) for letter in rung.letters):
            yield Piece("some arrive later", "why", "")  # others on the same links hide them
        return
    if len(flying) == len(links):
        yield Piece("in flight", "why")
    elif len({letter.sender for letter in links}) == 1:
        yield Piece(f"in flight to {_names(letter.to for letter in flying)}", "why", "")
    else:
        yield Piece(f"in flight from {_names(letter.sender for letter in flying)}", "why", "")


_NOUNS: Final = {
    "reply": "answer",
    "nack": "refusal",
    "compacted": "refusal",
    "pre-vote-reply": "pre-vote answer",
    "catch-up-request": "request for",
    "catch-up-reply": "catch-up",
}
"""What an arrival calls a message, if not by its kind."""


def _arrival(rung: Rung, letters: list[Letter]) -> Iterator[Piece]:
    yield Piece(_NOUNS.get(rung.kind, rung.kind), "what")
    if rung.kind in ("prepare", "promise"):
        yield Piece(str(rung.number), "number")
    elif rung.instances:
        yield _instances(rung)
    if rung.kind in ("request", "accept"):
        yield _values(rung)
    if rung.kind in ("accept", "accepted", "nack"):
        yield Piece(str(rung.number), "number", "")
    if rung.again:
        yield Piece("arrives again", "count")
    else:
        yield Piece("arrives late", "count", "arrives")
    if times := sorted({round(letter.t, 3) for letter in letters}):
        yield Piece(f"{'first ' if len(times) > 1 else ''}sent at {times[0]:.3f}", "why", "")


def _prepare(rung: Rung) -> Iterator[Piece]:
    yield Piece("prepare", "what")
    yield Piece(str(rung.number), "number")
    if isinstance(body := rung.letters[0].body, Prepare):
        asked = _range(body.cursor, body.last)
        yield Piece(f"asks what was accepted {asked}", "why", asked.replace("in ", "for "))


def _range(first: int, last: int | None) -> str:
    if last is None:
        return f"from #{first} on"
    return f"in #{first}" if first == last else f"in #{first} to #{last}"


def _lost(links: list[Letter], at: int) -> Iterator[Piece]:
    """Say which message was lost, or how many, unless all were."""
    lost = [letter for letter in links if letter.fate_at(at) == "lost"]
    if 0 < len(lost) < len(links):
        one = f"{lost[0].sender} to {lost[0].to} lost"
        yield Piece(one if len(lost) == 1 else f"{len(lost)} messages lost", "why", "")


def about(rung: Rung) -> str:
    """Format a row's instances as `#4` or `#4 to #9`; empty if it has none."""
    spans = [f"#{low}" if low == high else f"#{low} to #{high}" for low, high in rung.instances]
    if len(spans) > NAMED:
        first, last = rung.instances[0][0], rung.instances[-1][1]
        return f"{_count(rung):,} instances between #{first} and #{last}"
    return ", ".join(spans)


def _count(rung: Rung) -> int:
    return sum(high - low + 1 for low, high in rung.instances)


def _instances(rung: Rung) -> Piece:
    every = about(rung)
    short = f"{_count(rung):,} instances"
    is_shorter = len(rung.instances) > 1 and len(short) < len(every)
    return Piece(every, "number", short if is_shorter else None)


def text_of(said: str | bytes) -> str:
    """Return a submitted value as text, escaping bytes that are not UTF-8."""
    return said.decode("utf-8", "backslashreplace") if isinstance(said, bytes) else said


def _seconds(seconds: float) -> str:
    return f"{seconds * 1000:.1f} ms" if seconds < 1 else f"{seconds:.2f} s"


def _request(rung: Rung, letters: list[Letter], at: int) -> Iterator[Piece]:
    forwards = any(client != rung.node for client, _ in asked_by(rung.letters[0].body))
    what = "forwards" if forwards else "request"
    yield Piece(f"{what} again" if rung.again else what, "what")
    yield _values(rung)
    asked = [letter for letter in letters if not isinstance(letter.body, Redirect)]
    if rung.again and rung.count == 1 and (tries := _tries(asked)) > 1:
        yield Piece(f"{tries} tries", "why", "")
    said: dict[str, str] = {}
    for letter in letters:
        if isinstance(letter.body, Redirect):
            said[letter.sender] = _redirected(letter.sender, letter.body.primary)
        elif letter.fate_at(at) == "lost":
            down = letter.why in DOWN or letter.to in rung.setting.down
            said[letter.to] = f"{letter.to} is down" if down else f"{letter.to} never receives it"
        else:
            said.pop(letter.to, None)
    if said:
        yield Piece(", ".join(said.values()), "why", "")


def _redirected(leader: str, primary: str | None) -> str:
    """Describe a redirect from `leader` to `primary`."""
    if primary is None:
        return f"{leader} knows no primary"
    return f"{leader} is working on it" if primary == leader else f"{leader} redirects to {primary}"


def _led_on(rung: Rung, letters: list[Letter]) -> Iterator[Piece]:
    """Yield the label of a redirect row."""
    said = [_redirected(e.sender, e.body.primary) for e in letters if isinstance(e.body, Redirect)]
    yield Piece(said[-1], "what")
    if rung.count > 1:
        yield Piece(f"for {rung.count:,} commands", "count", "")


def _tries(letters: list[Letter]) -> int:
    """Return the highest number of messages sent to any one node."""
    return max(Counter(letter.to for letter in letters).values(), default=0)


def _values(rung: Rung) -> Piece:
    """Return the values of a row, or their count if there are too many to list."""
    named = text_of(rung.subject)
    if rung.count == 1 or (named and rung.count <= NAMED):
        return Piece(named, "value")
    if rung.instances:
        return Piece(f"({_count(rung):,} values)", "value", "")
    return Piece(f"{rung.count:,} commands", "value")


def _accept(rung: Rung, letters: list[Letter]) -> Iterator[Piece]:
    yield Piece("accept again" if rung.again else "accept", "what")
    yield _instances(rung)
    yield _values(rung)
    yield Piece(str(rung.number), "number", "")
    if rung.again and rung.count == 1 and (tries := _tries(letters)) > 1:
        yield Piece(f"{tries} tries", "why", "")
    if rung.why:
        short = "as reported" if rung.why == REPORTED else "fills a gap"
        if rung.wrong:
            short = f"WRONG: must be {rung.why.partition(' had reported ')[2]}"
        yield Piece(rung.why, "wrong" if rung.wrong else "why", short)


def _accepted(rung: Rung, letters: list[Letter], acceptors: int, at: int) -> Iterator[Piece]:
    yield Piece("accepted", "what")
    yield _instances(rung)
    until = min(at, rung.told)
    counts = {tally.until(until) for tally in rung.tallies}
    chosen = rung.chosen_until(until)
    all_lost = bool(letters) and all(letter.fate_at(at) == "lost" for letter in letters)
    if counts == {0}:
        yield Piece("not on disk yet", "why")
    elif len(counts) == 1:  # else some of its instances have more votes than others
        count = max(counts)
        said = f"{count} of {acceptors}" if acceptors else f"{count} votes"
        # In a narrow row the count gives way, so that CHOSEN is never cut.
        crowded = chosen and (all_lost or rung.second or len(about(rung)) > len("#2 to #6"))
        short = f"{count}/{acceptors}" if 0 < acceptors < 10 else str(count)
        yield Piece(said, "count", "" if crowded else short)
    if chosen:
        yield _chosen(rung, chosen)
    elif 0 < rung.quorum <= min(counts, default=0):
        yield Piece("already chosen", "why", "")
    if all_lost:
        yield Piece("no leader receives it", "wrong", "all lost")


def _chosen(rung: Rung, count: int) -> Piece:
    """Return the CHOSEN badge, with a count if only some of the row's instances are chosen."""
    if rung.second:
        return Piece("[A SECOND VALUE IS CHOSEN]", "wrong", "[SECOND VALUE]")
    return Piece("[CHOSEN]" if count >= _count(rung) else f"[{count:,} CHOSEN]", "chosen")


def _promise(rung: Rung, letters: list[Letter], acceptors: int, at: int) -> Iterator[Piece]:
    yield Piece("promise", "what")
    for tally in rung.tallies if acceptors else ():
        yield Piece(f"{tally.until(min(at, rung.told))} of {acceptors}", "count", "")
    promises = [letter.body for letter in letters if isinstance(letter.body, Promise)]
    asked = promises[0].first if promises else 1
    dropped = max((promise.compacted for promise in promises), default=0)
    reported = _reported(letters, promises, max(asked, dropped + 1))
    if dropped < asked:
        yield from reported
        return
    # This matters most: the leader needs a snapshot before it may propose anything.
    yield Piece(f"has dropped up to #{dropped}", "why")
    yield Piece(" ".join(piece.text for piece in reported), "why", "")


def _reported(letters: list[Letter], promises: list[Promise], start: int) -> Iterator[Piece]:
    """Say what acceptors had accepted from `start` on, preferring an instance with two values."""
    reports: dict[int, dict[str, AcceptedReport]] = {}
    for letter in letters:
        for report in letter.body.reported if isinstance(letter.body, Promise) else ():
            reports.setdefault(report.instance, {})[letter.sender] = report
    if not reports:
        last = promises[0].last if promises else None
        if last is None or start <= last:
            yield Piece(f"nothing accepted {_range(start, last)}", "why", "nothing accepted")
        return
    disputed = [at for at, by in reports.items() if len({it.value for it in by.values()}) > 1]
    votes = reports[min(disputed or reports)]
    best = max(votes.values(), key=attrgetter("number"))
    had = {name for name, report in votes.items() if report == best}
    if not disputed:
        who = "" if had == {letter.sender for letter in letters} else f"{_names(had)} "
        yield Piece(f"{who}had accepted", "why", "reports")
    yield Piece(f"#{best.instance}", "number")
    yield Piece(text_of(words(best.value)), "value")
    yield Piece(str(best.number), "number", "")
    if disputed:
        yield Piece(f"from {_names(had)}", "number", "")
        yield from _outranked({name: it for name, it in votes.items() if it.value != best.value})
    if len(reports) > 1:
        yield Piece(f"and {len(reports) - 1:,} more", "why")


def _outranked(votes: dict[str, AcceptedReport]) -> Iterator[Piece]:
    """Name the highest of the reports that lose, and the acceptors that reported its value."""
    best = max(votes.values(), key=attrgetter("number"))
    had = [name for name, report in votes.items() if report.value == best.value]
    yield Piece("outranks", "count", "beats")
    yield Piece(text_of(words(best.value)), "value")
    if all(votes[name] == best for name in had):
        yield Piece(str(best.number), "number", "")
    yield Piece(f"from {_names(had)}", "number", f"({len(had)} votes)" if len(had) > 1 else "")
    if len(had) < len(votes):
        yield Piece("and others", "why")


def _reply(rung: Rung) -> Iterator[Piece]:
    what = "answers" if rung.count > 1 else "answer"
    yield Piece(f"{what} again" if rung.again else what, "what", what)
    if len(rung.instances) > 1:
        yield Piece("for", "what")
    yield _instances(rung)
    if rung.count == 1:
        yield Piece(text_of(rung.subject), "value")
    if rung.seconds:
        yield Piece(f"after {rung.seconds:.1f} s", "why")


def _heard(rung: Rung, letters: list[Letter]) -> Iterator[Piece]:
    if rung.number is None or not rung.number.round:
        yield Piece("has heard no primary", "what")
        return
    yield Piece("last heard primary", "what", "last heard")
    yield Piece(f"{rung.number.leader}", "number")
    ago = min((each.body.ago for each in letters if isinstance(each.body, PreVoteReply)), default=0)
    yield Piece(f"{ago / 1000:.1f} s ago", "why")


_OTHERS: Final = {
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

_ABOUT_NONE: Final = {
    "snapshot": "fetches a snapshot",
    "catch-up-reply": "has only a snapshot of that",
}
"""The leading text for rows that name no instance."""

_SHORT: Final = {"catch-up-request": "asks for", "catch-up-reply": "sends"}
"""The leading text for narrow layouts."""


def _other(rung: Rung) -> Iterator[Piece]:
    what, behind = _OTHERS.get(rung.what, (rung.what, ""))
    if not rung.instances:
        what = _ABOUT_NONE.get(rung.what, what)
    if rung.again and rung.what == "catch-up-request":
        what = what.replace("asks", "asks again", 1)
    yield Piece(what, "what", _SHORT.get(rung.what) if rung.instances else None)
    if rung.number is not None and rung.what in ("nack", "heartbeat"):
        yield Piece(str(rung.number), "number")
    if rung.what == "nack":
        yield Piece(f"for {about(rung)}", "number", "")
    elif rung.instances:
        yield _instances(rung)
    if rung.what == "decision":
        yield Piece("is chosen" if _count(rung) == 1 else "are chosen", "what")
    elif why := rung.why or behind:
        yield Piece(why, "why")


_DETAILS: Final = re.compile(
    r"C\d+#\d+ (?=')| in its promise of \d+\.L\d+| under \d+\.L\d+| a proposal numbered"
)
"""What a narrow row leaves out of a violation, so that the contradiction at its end still fits."""


def _event(rung: Rung) -> Iterator[Piece]:
    match rung.what:
        case "network":
            text = text_of(rung.subject)
            yield Piece(text, "what", text.replace("network splits  ", "split: "))
        case "violation":
            text = f"RULE BROKEN: {text_of(rung.subject)}"
            yield Piece(text, "wrong", _DETAILS.sub("", text).replace(", although it", " but"))
        case "chosen":
            yield _instances(rung)
            yield _chosen(rung, 1)
            yield Piece(f"{rung.node} goes down before it can tell anybody", "wrong")
        case "missing":
            yield Piece(f"{rung.count:,} events are missing here", "wrong")
        case "overflows":
            yield Piece(f"{rung.node} loses {rung.count:,} datagrams", "wrong")
            yield Piece(rung.why, "why")
        case "misses":
            yield Piece(f"{rung.node} is missing", "what")
            yield _instances(rung)
            yield Piece("later ones are known", "why", "")
        case what:
            short = what.partition(" to leaders")[0]
            yield Piece(f"{rung.node} {what}", "what", f"{rung.node} {short}")
            if rung.number is not None and what != "leads":
                yield Piece(f"to {rung.number}", "number")
            if rung.instances:
                yield Piece(f"up to #{rung.instances[-1][1]}", "number")
            if rung.why:
                yield Piece(rung.why, "why", re.split(" for |, ", rung.why)[0])
