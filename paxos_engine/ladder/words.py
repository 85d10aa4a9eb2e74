"""What a row says: pieces of text, and for each a word for what it is, by which it is painted."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator
from operator import attrgetter
from typing import Final, Literal, NamedTuple, TypeAlias

from paxos_engine.ladder.rungs import NOW, Letter, Rung
from paxos_engine.roles.messages import AcceptedReport, PreVoteReply, Promise, Redirect
from paxos_engine.trace.words import words

Tone: TypeAlias = Literal["what", "value", "number", "why", "count", "chosen", "wrong"]
"""What a piece of text is."""


class Piece(NamedTuple):
    """A piece of a row's text, without the space behind it.

    Args:
        text: what it says.
        tone: what it is.
        short: what it says where there is little room: nothing, if that is empty; None for what has
            no shorter form.
    """

    text: str
    tone: Tone
    short: str | None = None


NAMED: Final = 4
"""Values that a row names one by one."""

BY: Final = {"loss": "the network dropped it", "drop": "the script dropped it"}
"""Why else a message is lost, where one word says too little."""

DOWN: Final = frozenset({"failed", "paused", "crashed", "broken"})
"""Why a message is lost whose receiver is not up."""


def tell(rung: Rung, acceptors: int = 0, at: int = NOW) -> list[Piece]:
    """Return what a row says, as it was after the entry of this number.

    Args:
        rung: the row.
        acceptors: how many there are, which votes are counted of.
        at: that moment.
    """
    if not rung.is_round:
        return [*_event(rung)]
    letters = [*rung.until(at)]
    match rung.what:
        case "request":
            return [*_request(rung, letters, at)]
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
    return [*said, *_lost(letters, at)]


def tell_letter(letter: Letter, at: int = NOW, now: float | None = None) -> list[Piece]:
    """Return what became of a single message, as it was after the entry of this number.

    Args:
        letter: the message.
        at: that moment.
        now: when that was, in seconds; None for the end.
    """
    fate, took = letter.fate_at(at), letter.ended - letter.t
    said = [Piece(f"{letter.sender} to {letter.to}", "what")]
    if not fate:
        waited = "" if now is None else f" for {_seconds(now - letter.t)}"
        said.append(Piece(f"under way{waited}", "count"))
    elif fate == "delivered":
        said.append(Piece(f"arrived after {_seconds(took)}", "count"))
        if letter.why:
            said.append(Piece(f"delayed by {letter.why}", "why"))
    elif fate == "lost":
        down = letter.why in DOWN
        why = f"{letter.to} is down" if down else BY.get(letter.why, letter.why)
        said.append(Piece(f"lost: {why}", "wrong"))
    else:
        said.append(Piece(f"refused: {letter.why}", "wrong"))
    if letter.twice:
        said.append(Piece("and a second time", "why"))
    return said


def _lost(letters: list[Letter], at: int) -> Iterator[Piece]:
    """Say which message never arrived, or how many, if others of the row did."""
    arrived = {(letter.sender, letter.to) for letter in letters if letter.fate_at(at) != "lost"}
    lost = [
        letter
        for letter in letters
        if letter.fate_at(at) == "lost"
        and letter.why in BY
        and (letter.sender, letter.to) not in arrived
    ]
    if lost and arrived:
        one = f"{lost[0].sender} to {lost[0].to} lost"
        yield Piece(one if len(lost) == 1 else f"{len(lost)} messages lost", "why", "")


def about(rung: Rung) -> str:
    """Return the instances that a row is about: `#4`, `#4 to #9`; empty if it is about none."""
    spans = [f"#{low}" if low == high else f"#{low} to #{high}" for low, high in rung.instances]
    if len(spans) > NAMED:
        return f"{_count(rung):,} from #{rung.instances[0][0]} to #{rung.instances[-1][1]}"
    return ", ".join(spans)


def _count(rung: Rung) -> int:
    return sum(high - low + 1 for low, high in rung.instances)


def _instances(rung: Rung) -> Piece:
    every = about(rung)
    short = f"{_count(rung):,} from #{rung.instances[0][0]} on" if rung.instances else ""
    is_shorter = len(rung.instances) > 1 and len(short) < len(every)
    return Piece(every, "number", short if is_shorter else None)


def text_of(said: str | bytes) -> str:
    """Return what was submitted as text."""
    return said.decode("utf-8", "backslashreplace") if isinstance(said, bytes) else said


def _seconds(seconds: float) -> str:
    return f"{seconds * 1000:.1f} ms" if seconds < 1 else f"{seconds:.2f} s"


def _request(rung: Rung, letters: list[Letter], at: int) -> Iterator[Piece]:
    yield Piece("request again" if rung.again else "request", "what")
    yield Piece(_values(rung), "value")
    asked = [letter for letter in letters if not isinstance(letter.body, Redirect)]
    if rung.again and rung.count == 1 and (tries := _tries(asked)) > 1:
        yield Piece(f"{tries} tries", "why", "")
    said: dict[str, str] = {}
    for letter in letters:
        if isinstance(letter.body, Redirect):
            said[letter.sender] = _redirected(letter.sender, letter.body.primary)
        elif letter.fate_at(at) == "lost":
            down = letter.why in DOWN
            said[letter.to] = f"{letter.to} is down" if down else f"{letter.to} never receives it"
        else:
            said.pop(letter.to, None)
    if said:
        yield Piece(", ".join(said.values()), "why", "")


def _redirected(leader: str, primary: str | None) -> str:
    """Say what a leader answers that has no result for a client yet."""
    if primary is None:
        return f"{leader} names no primary"
    return f"{leader} is working on it" if primary == leader else f"{leader} names {primary}"


def _led_on(rung: Rung, letters: list[Letter]) -> Iterator[Piece]:
    """Say where a leader sends clients that wait for an answer."""
    said = [_redirected(e.sender, e.body.primary) for e in letters if isinstance(e.body, Redirect)]
    yield Piece(said[-1], "what")
    if rung.count > 1:
        yield Piece(f"for {rung.count:,} commands", "count", "")


def _tries(letters: list[Letter]) -> int:
    """Return how often the same was said to the same node."""
    return max(Counter(letter.to for letter in letters).values(), default=0)


def _values(rung: Rung) -> str:
    """Return the values of a row, or how many there are where they are too many to name."""
    named = text_of(rung.subject)
    return named if named and rung.count <= NAMED else f"{rung.count:,} commands"


def _accept(rung: Rung, letters: list[Letter]) -> Iterator[Piece]:
    yield Piece("accept again" if rung.again else "accept", "what")
    yield _instances(rung)
    yield Piece(_values(rung), "value")
    yield Piece(str(rung.number), "number", "")
    if rung.again and rung.count == 1 and (tries := _tries(letters)) > 1:
        yield Piece(f"{tries} tries", "why", "")
    if rung.why:
        short = "must: reported" if rung.why.startswith("reported") else "none reported"
        if rung.wrong:
            short = rung.why.replace("had reported", "reported")
        yield Piece(rung.why, "wrong" if rung.wrong else "why", short)


def _accepted(rung: Rung, letters: list[Letter], acceptors: int, at: int) -> Iterator[Piece]:
    yield Piece("accepted", "what")
    yield _instances(rung)
    until = min(at, rung.told)
    counts = {tally.until(until) for tally in rung.tallies}
    if len(counts) == 1:  # else some of its instances have more votes than others
        count = max(counts)
        said = f"{count} of {acceptors}" if acceptors else f"{count} votes"
        yield Piece(said, "count", f"{count}")
    if chosen := rung.chosen_until(until):
        yield _chosen(rung, chosen)
    if letters and all(letter.fate_at(at) == "lost" for letter in letters):
        yield Piece("no leader receives it", "wrong", "all lost")


def _chosen(rung: Rung, count: int) -> Piece:
    """Say that something is chosen, and in how many instances if not in all of the row."""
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
    """Say what acceptors had accepted from an instance on."""
    reports: dict[int, AcceptedReport] = {}
    for promise in promises:
        for report in promise.reported:
            known = reports.get(report.instance)
            if known is None or known.number < report.number:
                reports[report.instance] = report
    if not reports:
        yield Piece(f"nothing accepted from #{start} on", "why", "nothing accepted")
        return
    first = reports[min(reports)]
    names = {each.sender for each in letters if isinstance(each.body, Promise)}
    spoke = sorted(names, key=lambda name: (len(name), name))
    had = [name for name in spoke if _has_reported(name, first, letters)]
    who = ", ".join(had) if len(spoke) <= NAMED + 1 else len(had)
    yield Piece("had accepted" if had == spoke else f"{who} had accepted", "why", "reports")
    yield Piece(f"#{first.instance}", "number")
    yield Piece(text_of(words(first.value)), "value")
    yield Piece(str(first.number), "number", "")
    others = [
        report
        for promise in promises
        for report in promise.reported
        if report.instance == first.instance and report.value != first.value
    ]
    if others:
        second = max(others, key=attrgetter("number"))
        yield Piece(f"outranks {text_of(words(second.value))} {second.number}", "why", "")
    if len(reports) > 1:
        yield Piece(f"and {len(reports) - 1:,} more", "why")


def _has_reported(acceptor: str, report: AcceptedReport, letters: list[Letter]) -> bool:
    return any(
        isinstance(letter.body, Promise) and report in letter.body.reported
        for letter in letters
        if letter.sender == acceptor
    )


def _reply(rung: Rung) -> Iterator[Piece]:
    what = "answers" if rung.count > 1 else "answer"
    yield Piece(f"{what} again" if rung.again else what, "what", what)
    yield _instances(rung)
    if rung.count == 1:
        yield Piece(text_of(rung.subject), "value")
    if rung.seconds:
        yield Piece(f"after {rung.seconds:.1f} s", "why")


def _heard(rung: Rung, letters: list[Letter]) -> Iterator[Piece]:
    if rung.number is None or not rung.number.round:
        yield Piece("has heard no primary", "what")
        return
    yield Piece("last primary", "what")
    yield Piece(f"{rung.number.leader}", "number")
    ago = min((each.body.ago for each in letters if isinstance(each.body, PreVoteReply)), default=0)
    yield Piece(f"{ago / 1000:.1f} s ago", "why")


_OTHERS: Final = {
    "pre-vote": ("asks who is primary", "heartbeats are missing"),
    "prepare": ("prepare", "asks what was accepted from {first} on"),
    "nack": ("refuses", ""),
    "decision": ("says that", "is chosen"),
    "catch-up-request": ("asks what was chosen in", ""),
    "catch-up-reply": ("sends what was chosen in", ""),
    "compacted": ("has dropped", "it is chosen, and in a snapshot"),
    "snapshot": ("fetches the snapshot of", ""),
    "heartbeat": ("heartbeat", ""),
    "heartbeat-reply": ("heartbeat reply", ""),
}
"""What a message of a kind says, before and behind what it is about."""

_ABOUT_NONE: Final = {
    "snapshot": "fetches a snapshot",
    "catch-up-reply": "has only a snapshot of that",
}
"""What is said in place of it where no instance is named."""

_SHORT: Final = {"catch-up-request": "asks for", "catch-up-reply": "sends"}
"""What comes before it where there is little room."""


def _other(rung: Rung) -> Iterator[Piece]:
    what, behind = _OTHERS.get(rung.what, (rung.what, ""))
    if not rung.instances:
        what = _ABOUT_NONE.get(rung.what, what)
    if rung.again and rung.what == "catch-up-request":
        what = what.replace("asks", "asks again", 1)
    yield Piece(what, "what", _SHORT.get(rung.what))
    if rung.number is not None and rung.what in ("prepare", "nack", "heartbeat"):
        yield Piece(str(rung.number), "number")
    if rung.instances and rung.what != "prepare":
        yield _instances(rung)
    first = f"#{rung.instances[0][0]}" if rung.instances else ""
    if why := rung.why or behind.format(first=first):
        yield Piece(why, "why", "" if rung.what == "prepare" else None)


def _event(rung: Rung) -> Iterator[Piece]:
    match rung.what:
        case "network":
            yield Piece(text_of(rung.subject), "what")
        case "violation":
            yield Piece(f"RULE BROKEN: {text_of(rung.subject)}", "wrong")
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
            yield Piece(f"{rung.node} misses", "what")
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
