"""Compares the numbers, instances and values in a sentence with those of raw messages."""

import re
from collections import defaultdict
from collections.abc import Collection, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from paxos_engine.roles import events as ev
from paxos_engine.roles import messages as msg
from paxos_engine.roles.values import Batch, NoOp
from paxos_engine.typed_text import typed_line
from tests.why.trace_prefix import result_for_program

NODE = r"\b[ACL]\d+\b"
NODES = rf"{NODE}(?:(?:, | and ){NODE})*"
NUMBER = r"\d+\.L\d+"


class Run:
    """A whole trace, as lists that can be searched."""

    def __init__(self, entries: Sequence[ev.Entry], *, is_textbook: bool = False) -> None:
        self.is_textbook = is_textbook
        self.entries = entries
        self.at = {entry.seq: entry for entry in entries}
        self.sent = {e.event.message: e for e in entries if isinstance(e.event, ev.Sent)}
        self.about = defaultdict(list)
        self.on = defaultdict(list)
        for entry in entries:
            self.on[entry.node].append(entry)
            if not isinstance(entry.event, ev.Learned):
                self.about[getattr(entry.event, "message", None)].append(entry)

    def steps(self, sent: ev.Entry, kind: type, now: int) -> list[ev.Entry]:
        return [e for e in self.about[sent.event.message] if type(e.event) is kind and e.seq <= now]

    def before(self, entry: ev.Entry, kind: type) -> list[ev.Entry]:
        """Return the earlier events of one type on the same node."""
        return [e for e in self.on[entry.node] if type(e.event) is kind and e.seq < entry.seq]


class Narrowing(NamedTuple):
    """The commands or the instances to which a folded log has narrowed a row; none if whole."""

    commands: Collection[tuple[str, int]] = ()
    instances: Collection[int] = ()

    def shown(self, sent: ev.Entry) -> ev.Entry:
        """Return a sending with only what the row shows; all of it, if it has none of that."""
        body = sent.event.body
        match body:
            case msg.Requests(items) | msg.Replies(items):
                if own := tuple(it for it in items if (it.client, it.sequence) in self.commands):
                    body = type(body)(own)
            case msg.Accepted():
                voted = instances_carried(body)
                if (own := voted.intersection(self.instances)) and own != voted:
                    body = replace(body, intervals=tuple((at, at) for at in sorted(own)))
            case msg.Accepts(_, first, values):
                if own := instances_carried(body).intersection(self.instances):
                    kept = values[min(own) - first : max(own) - first + 1]  # it can have no holes
                    body = replace(body, first=min(own), values=kept)
        return replace(sent, event=replace(sent.event, body=body))


WHOLE = Narrowing()


def instances_carried(body: msg.Message) -> set[int]:
    """Return the instances of a vote or of several accepts, which a row may show in part."""
    if isinstance(body, msg.Accepts):
        return set(range(body.first, body.first + len(body.values)))
    spans = body.intervals if isinstance(body, msg.Accepted) else ()
    return {at for low, high in spans for at in range(low, high + 1)}


def nodes_in(text: str) -> set[str]:
    return set(re.findall(rf"(?<![.\w]){NODE}", text))


def unquoted(text: str) -> str:
    return re.sub(r"""(?<!\w)('[^']*'|"[^"]*")""", "''", text)


def instances_in(text: str) -> set[int]:
    spans = re.findall(r"#(\d+)(?: to #(\d+))?", unquoted(text))
    return {at for low, high in spans for at in range(int(low), int(high or low) + 1)}


def names_value(text: str, value) -> bool:
    if isinstance(value, NoOp):
        return "no-op" in text
    if isinstance(value, Batch):
        return f"batch of {len(value.commands)}" in text
    if value.sequence == 0:
        return f"session of {value.client}" in text
    if isinstance(value.value, bytes):
        return True
    forms = (value.value, typed_line(value.value))  # the library's, and the console's
    return any(" ".join(form.split())[:30] in text for form in forms)


def names_values(text: str, values: Collection) -> bool:
    """Return whether all values are named, or three of them with the number of the others."""
    named = sum(names_value(text, value) for value in set(values))
    if len(set(values)) <= 3:
        return named == len(set(values)) and " more for" not in text
    return named >= 3 and f"and {len(set(values)) - 3} more" in text


def names_instances(run: Run, text: str, instances: set[int]) -> bool:
    named = instances_in(text)
    rest = re.search(r"#\d+ and (\d+) more", text)
    is_whole = named <= instances and len(instances - named) == (int(rest[1]) if rest else 0)
    return not named if run.is_textbook else is_whole


def proposals_in(run: Run, sent: ev.Entry) -> list[tuple[int, object]]:
    """Return the instances and the values of an accept, a vote or a decision."""
    body = sent.event.body
    if isinstance(body, msg.Accept):
        return [(body.instance, body.value)]
    if isinstance(body, msg.Accepts):
        return list(enumerate(body.values, body.first))
    kind = ev.AcceptedValue if isinstance(body, msg.Accepted) else ev.Proposed
    own = {
        e.event.instance: e.event.value
        for e in run.before(sent, kind)
        if e.event.number == body.number
    }
    return [(at, own.get(at)) for low, high in body.intervals for at in range(low, high + 1)]


def parts_of(run: Run, sent: ev.Entry) -> set:
    """Return what a later message would have to contain to repeat this one."""
    body = sent.event.body
    if isinstance(body, msg.Accept | msg.Accepts):
        return {("accept", body.number, *pair) for pair in proposals_in(run, sent)}
    if isinstance(body, msg.Accepted | msg.Decision):
        spans = body.intervals
        return {(type(body), body.number, at) for a, b in spans for at in range(a, b + 1)}
    if isinstance(body, msg.Request | msg.Requests):
        return {("request", it.client, it.sequence) for it in body.commands}
    return set(body.replies) if isinstance(body, msg.Replies) else {body}


def says_contents(run: Run, text: str, group: Sequence[ev.Entry]) -> bool:
    """Return whether the words after the colon have the numbers, instances and values."""
    bodies = [sent.event.body for sent in group]
    body = bodies[0]
    numbers = set(re.findall(NUMBER, unquoted(text)))
    match body:
        case msg.Accept() | msg.Accepts() | msg.Accepted() | msg.Decision():
            pairs = [pair for sent in group for pair in proposals_in(run, sent)]
            values = [value for _, value in pairs]
            return (
                numbers == {str(it.number) for it in bodies}
                and names_instances(run, text, {at for at, _ in pairs})
                and (None in values or names_values(text, values))
            )
        case msg.Prepare() | msg.Promise():
            start = f"number {body.number}"
            if not run.is_textbook:
                start += f" for #{body.first}" if body.last else f" from #{body.first} on"
            is_prepare = isinstance(body, msg.Prepare)
            return text.startswith(start) and (is_prepare or says_reports(run, text, group))
        case msg.Nack():
            in_order = re.findall(NUMBER, text) == [str(body.number), str(body.promised)]
            return in_order and names_instances(run, text, {it.instance for it in bodies})
        case msg.Request() | msg.Requests():
            return names_values(text, [command for it in bodies for command in it.commands])
        case msg.Reply() | msg.Replies():
            reply = getattr(body, "replies", [body])[0]
            if reply.outcome != "chosen":
                return "unknown" in text
            result = result_for_program(run.entries, reply.client, reply.sequence, reply.result)
            return " ".join(result.split())[:30] in text and f"#{reply.instance} " in text
        case msg.CatchUpReply(first, entries) if entries:
            instances = set(range(first, first + len(entries)))
            return names_values(text, [v for _, v in entries]) and instances_in(text) == instances
        case msg.CatchUpRequest(first, last):
            return instances_in(text) == set(range(first, last + 1))
        case msg.Redirect(sequence=sequence, held=True):
            return f"command {sequence} waits" in text
        case msg.Redirect(primary=primary):
            return nodes_in(text) == ({primary} if primary else set())
    known = {str(getattr(body, name, "")) for name in ("number", "promised")}
    return numbers <= known


def says_reports(run: Run, text: str, group: Sequence[ev.Entry]) -> bool:
    clauses = re.findall(rf"; ({NODES}) reports? (.*?)(?=; {NODES} report|; the other|$)", text)
    for sent in group:
        reported = sent.event.body.reported
        own = [votes for nodes, votes in clauses if sent.node in nodes_in(nodes)]
        if not own and "left out" in text:
            continue
        if not any(
            (votes == "no vote") == (not reported)
            and all(names_value(votes, it.value) and str(it.number) in votes for it in reported[:3])
            and (run.is_textbook or instances_in(votes) == {it.instance for it in reported[:3]})
            for votes in own
        ):
            return False
    return True
