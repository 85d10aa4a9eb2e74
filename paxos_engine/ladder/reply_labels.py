"""The labels of promises and votes, which count what the leader has heard and not what was sent."""

from collections.abc import Iterable, Iterator, Sequence
from operator import attrgetter
from typing import Final, NamedTuple

from paxos_engine.ladder.label_parts import (
    Brevity,
    InFlightPart,
    LabelPart,
    chosen_part,
    format_nodes,
    format_range,
    instance_count,
    instances_part,
)
from paxos_engine.ladder.rounds import MAX_MESSAGES_PER_ROW, instances_of
from paxos_engine.ladder.rows import Row, RowMessage
from paxos_engine.roles.messages import AcceptedReport, Promise
from paxos_engine.trace.holes import merged
from paxos_engine.trace.reports import highest_reports
from paxos_engine.trace.value_text import as_typed, text_of, words

NO_VOTES: Final = "no votes"
"""The short form of "nothing accepted", where that is true of all instances."""


class NoVotesPart(LabelPart):
    """Says that promises report no vote."""

    __slots__ = ()


class Receipts(NamedTuple):
    """The messages of a row that go to one leader, by the fate that the row shows."""

    leader: str
    arrived: list[RowMessage]
    lost: list[RowMessage]
    in_flight: list[RowMessage]
    late: list[RowMessage]  # they have arrived, but in a later row

    @classmethod
    def of(cls, row: Row, at: int, leader: str = "") -> Receipts:
        """Return the replies to `leader` as of entry `at`; by default to the one that asked."""
        messages = list(row.until(at))
        if not leader:
            asker = row.number.leader if row.number is not None else ""
            leader = asker if row.kind == "accepted" else row.messages[0].to
        replies = cls(leader, [], [], [], [])
        by_fate = {"delivered": replies.arrived, "": replies.in_flight}
        for message in messages:
            if message.to != leader:
                continue
            if message.arrives_later(at):
                replies.late.append(message)
            else:
                by_fate.get(message.fate_at(at), replies.lost).append(message)
        return replies

    @property
    def messages(self) -> list[RowMessage]:
        """All of them."""
        return [*self.arrived, *self.lost, *self.in_flight, *self.late]

    @property
    def are_all_lost(self) -> bool:
        """Whether none has arrived, or still can."""
        return not (self.arrived or self.in_flight or self.late)


def _senders(messages: Iterable[RowMessage]) -> set[str]:
    return {message.sender for message in messages}


def _held_back(messages: Iterable[RowMessage], at: int) -> list[RowMessage]:
    """Return those of the messages in flight that are known to be delayed."""
    return [message for message in messages if 0 < message.delayed <= at]


def _heard(row: Row, replies: Receipts) -> set[str]:
    """Return the acceptors whose reply has arrived, for every instance of the row."""
    if row.kind != "accepted":
        return _senders(replies.arrived)
    spans: dict[str, list[tuple[int, int]]] = {}
    for message in replies.arrived:
        spans.setdefault(message.sender, []).extend(instances_of(message.body))
    return {sender for sender, voted in spans.items() if merged(voted) == row.instances}


def _is_plain_count(row: Row, replies: Receipts, acceptors: int, at: int) -> bool:
    """Return whether "3 of 5" tells all: no reply is lost, held back or in an earlier row.

    The textbook case always names the acceptors, because it turns on who has been heard.
    """
    if len(_heard(row, replies)) == acceptors:
        return True
    sent = {tally.until(min(at, row.last_seq)) for tally in row.tallies}
    is_disturbed = (
        row.single or replies.lost or any(0 < message.delayed <= at for message in replies.messages)
    )
    return bool(acceptors) and not is_disturbed and sent == {len(_senders(replies.messages))}


def _count_part(count: int, acceptors: int, brevity: Brevity, prefix: str = "") -> LabelPart:
    fraction = f"{prefix}{count}/{acceptors}"
    short = "" if brevity is Brevity.MINIMAL else fraction if brevity else None
    return LabelPart(f"{prefix}{count} of {acceptors}", "count", short)


def _heard_part(
    row: Row, replies: Receipts, acceptors: int, brevity: Brevity
) -> Iterator[LabelPart]:
    """Label the acceptors that the leader has heard in this row: "L2 heard A2, A3"."""
    if not (heard := _heard(row, replies)):
        return
    if brevity is Brevity.FULL:
        yield LabelPart(f"{replies.leader} heard {format_nodes(heard)}", "count")
    elif brevity is Brevity.SHORT:
        yield LabelPart(f"heard {format_nodes(heard, ' ')}", "count")
    else:
        # Beside [CHOSEN], "1/5" would read as the number of votes.
        is_fraction = acceptors and row.kind != "accepted"
        count = f"{len(heard)}/{acceptors}" if is_fraction else f"heard {len(heard)}"
        is_optional = brevity >= (Brevity.MINIMAL if is_fraction else Brevity.TERSE)
        yield LabelPart(count, "count", "" if is_optional else None)


def missing_parts(row: Row, replies: Receipts, brevity: Brevity) -> Iterator[LabelPart]:
    """Label the replies that are lost, in flight or late. The tersest rows leave that to arrows."""
    if replies.leader in row.setting.down and not replies.arrived:
        verb = "down" if brevity >= Brevity.TERSE else "is down"
        yield LabelPart(f"{replies.leader} {verb}", "why")
        return
    everyone = _senders(replies.messages)
    arrived = {(message.sender, message.body) for message in replies.arrived}
    fates = {"lost": replies.lost, "in flight": replies.in_flight, "late": replies.late}
    for fate, messages in fates.items():
        senders = _senders(it for it in messages if (it.sender, it.body) not in arrived)
        if not senders:
            continue
        are_lost_votes = fate == "lost" and row.kind == "accepted"
        if not senders.isdisjoint(_senders(replies.arrived)):  # each has sent several
            text = f"some {fate}"
        elif senders == everyone and are_lost_votes:
            text = f"{replies.leader} got none"  # "all lost" means that no leader has a copy
        elif brevity is Brevity.FULL:
            receiver = f" to {replies.leader}" if are_lost_votes and not replies.arrived else ""
            text = f"{format_nodes(senders)}{receiver} {fate}"
        elif senders == everyone:
            text = f"all {fate}" if len(senders) > 1 and brevity is Brevity.SHORT else fate
        else:
            is_named = brevity is Brevity.SHORT and len(senders) == 1
            text = f"{min(senders) if is_named else len(senders)} {fate}"
        # What promises report matters more, and so does [CHOSEN].
        optional_from = Brevity.TERSE if row.kind == "promise" else Brevity.MINIMAL
        is_optional = brevity >= optional_from and bool(replies.arrived or row.chosen)
        yield LabelPart(text, "wrong" if fate == "lost" else "why", "" if is_optional else None)


def voter_parts(row: Row, acceptors: int, at: int) -> Iterator[LabelPart]:
    """Yield "by 3 of 5": the votes in this row and all earlier ones, whether heard or not.

    Yield nothing if the count is unknown, or differs between the row's instances.
    """
    counts = {tally.until(min(at, row.last_seq)) for tally in row.tallies}
    if acceptors and len(counts) == 1 and len(row.tallies) == instance_count(row):
        [count] = counts
        yield LabelPart(f"by {count} of {acceptors}", "count", f"by {count}/{acceptors}")


def accepted_label(row: Row, acceptors: int, at: int, brevity: Brevity) -> Iterator[LabelPart]:
    """Label a row of votes. Whether a value is chosen depends on the acceptors alone."""
    yield LabelPart("accepted", "what")
    instances = instances_part(row)
    if brevity is Brevity.MINIMAL and instance_count(row) > 1:
        instances = instances._replace(short=f"#{row.instances[0][0]}…")
    yield instances
    until = min(at, row.last_seq)
    replies = Receipts.of(row, at)
    votes = {tally.until(until) for tally in row.tallies}
    heard = _heard(row, replies)
    # Under load a row has many votes of each acceptor, and one count does not describe them.
    is_one_round = instances_of(row.messages[0].body) == row.instances
    is_complete = is_one_round or len(row.messages) < MAX_MESSAGES_PER_ROW
    is_even = is_complete and heard == _senders(replies.arrived)
    chosen = row.chosen_until(until)
    seems_too_few = len(heard) < row.quorum and (chosen or row.quorum <= min(votes, default=0))
    is_plain = is_even and not seems_too_few and _is_plain_count(row, replies, acceptors, at)
    if votes == {0}:
        yield LabelPart("not on disk yet", "why")
    follows_badge = bool(chosen) and brevity >= Brevity.COUNTS  # there, it needs no "by"
    if is_plain and heard and not follows_badge:
        yield _count_part(len(heard), acceptors, brevity, "by ")
    if chosen:
        badge = chosen_part(row, chosen, until)
        yield (
            badge._replace(short="[2 VALUES]") if row.second and brevity >= Brevity.TERSE else badge
        )
        if is_plain and heard and follows_badge:
            yield _count_part(len(heard), acceptors, brevity)
        elif row.has_adversary and not (is_plain or brevity):
            yield from voter_parts(row, acceptors, at)
    elif 0 < row.quorum <= min(votes, default=0):
        yield LabelPart("already chosen", "why", "")
    others = dict.fromkeys(message.to for message in row.until(at) if message.to != replies.leader)
    copies = [Receipts.of(row, at, leader) for leader in others]
    if replies.lost and all(receipts.are_all_lost for receipts in (replies, *copies)):
        short = "all lost" if brevity < Brevity.TERSE else "lost"
        yield LabelPart("no leader receives it", "wrong", short)
        return
    if is_even and not is_plain:
        yield from _heard_part(row, replies, acceptors, brevity)
    if not is_even:  # the newest votes of a busy cluster are always in flight
        replies = replies._replace(in_flight=_held_back(replies.in_flight, at))
    yield from missing_parts(
        row, replies, max(brevity, Brevity.SHORT) if is_plain and heard else brevity
    )
    yield from _copies(row, replies, copies, at)


def _copies(row: Row, own: Receipts, copies: Sequence[Receipts], at: int) -> Iterator[LabelPart]:
    """Label the copies of the votes for other leaders, where they fare unlike the proposer's."""
    running = [copy for copy in copies if copy.leader not in row.setting.down]
    for receipts in () if own.arrived else running:
        if heard := _heard(row, receipts):
            yield LabelPart(f"{receipts.leader} heard {format_nodes(heard)}", "why", "")
    if not own.lost and (lost := [it for receipts in running for it in receipts.lost]):
        receivers = format_nodes(message.to for message in lost)
        noun = "copy" if len(lost) == 1 else "copies"
        yield LabelPart(f"{noun} to {receivers} lost", "why", "")
    waiting = [it for receipts in running for it in _held_back(receipts.in_flight, at)]
    if waiting and not own.in_flight:
        yield InFlightPart(
            f"in flight to {format_nodes(message.to for message in waiting)}", "why", ""
        )
    if not own.late and (late := [receipts.leader for receipts in running if receipts.late]):
        yield InFlightPart(f"reaches {format_nodes(late)} later", "why", "")


def promise_label(row: Row, acceptors: int, at: int, brevity: Brevity) -> Iterator[LabelPart]:
    """Label a row of promises, with the reports of those that have arrived."""
    yield LabelPart("promise", "what")
    replies = Receipts.of(row, at)
    missing = list(missing_parts(row, replies, brevity))
    is_plain = bool(replies.arrived) and _is_plain_count(row, replies, acceptors, at)
    if is_plain:
        yield _count_part(len(_heard(row, replies)), acceptors, brevity)
    else:
        yield from _heard_part(row, replies, acceptors, brevity)
    for part in report_parts(row, replies.arrived, terse=brevity >= Brevity.TERSE):
        if part.short == NO_VOTES and is_plain and not missing and brevity <= Brevity.SHORT:
            yield part._replace(short="nothing accepted")
        elif isinstance(part, NoVotesPart) and missing:
            yield part._replace(short="")
        else:
            yield part
    yield from missing


def report_parts(
    row: Row, messages: Sequence[RowMessage], *, terse: bool = False
) -> Iterator[LabelPart]:
    """Label what the promises among `messages` report; `terse` drops a disputed instance."""
    promises = [message.body for message in messages if isinstance(message.body, Promise)]
    if not promises:
        return
    asked = promises[0].cursor
    dropped = max(promise.compacted for promise in promises)
    start = max(asked, dropped + 1)
    reported = _reported(row, messages, start, promises[0].last, terse=terse)
    if dropped < asked:
        yield from reported
    else:  # this matters most: the leader needs a snapshot before it may propose anything
        yield LabelPart(f"has dropped up to #{dropped}", "why", f"dropped #{dropped}")
        if text := " ".join(part.text for part in reported):
            yield LabelPart(text, "why", "")
    if not all(promise.final for promise in promises):
        yield LabelPart("more follows", "why", "")


def _reported(
    row: Row, messages: Sequence[RowMessage], start: int, last: int | None, *, terse: bool
) -> Iterator[LabelPart]:
    """Label the reported votes from `start` on, preferring an instance with two values."""
    reports: dict[int, dict[str, AcceptedReport]] = {}
    for message in messages:
        reported = message.body.reported if isinstance(message.body, Promise) else ()
        for report in highest_reports(reported).values():
            reports.setdefault(report.instance, {})[message.sender] = report
    if not reports:
        if last is None or start <= last:
            where = "" if row.single else f" {format_range(start, last)}"
            is_whole_log = start == 1 and last is None
            short = NO_VOTES if row.single or is_whole_log else f"none{where}"
            yield NoVotesPart(f"nothing accepted{where}", "why", short)
        return
    disputed = [at for at, by in reports.items() if len({it.value for it in by.values()}) > 1]
    votes = reports[min(disputed or reports)]
    best = max(votes.values(), key=attrgetter("number"))
    reporters = {name for name, report in votes.items() if report == best}
    if not disputed:
        who = "" if reporters == _senders(messages) else f"{format_nodes(reporters)} "
        yield LabelPart(f"{who}had accepted", "why", "reports")
    if not row.single:
        yield LabelPart(f"#{best.instance}", "number", "" if terse and disputed else None)
    yield LabelPart(text_of(words(as_typed(best.value, row.has_store))), "value")
    yield LabelPart(str(best.number), "number", "")
    if disputed:
        yield LabelPart(f"from {format_nodes(reporters)}", "number", "")
        yield from _outranked(row, {by: it for by, it in votes.items() if it.value != best.value})
    if len(reports) > 1:
        yield LabelPart(f"and {len(reports) - 1:,} more", "why", f"+{len(reports) - 1:,}")


def _outranked(row: Row, votes: dict[str, AcceptedReport]) -> Iterator[LabelPart]:
    """Label the highest-numbered outranked vote, with the acceptors that reported its value."""
    best = max(votes.values(), key=attrgetter("number"))
    reporters = [name for name, report in votes.items() if report.value == best.value]
    yield LabelPart("outranks", "count", "beats")
    yield LabelPart(text_of(words(as_typed(best.value, row.has_store))), "value")
    if all(votes[name] == best for name in reporters):
        yield LabelPart(str(best.number), "number", "")
    yield LabelPart(
        f"from {format_nodes(reporters)}",
        "number",
        f"({len(reporters)} votes)" if len(reporters) > 1 else "",
    )
    if len(reporters) < len(votes):
        yield LabelPart("and others", "why", "")
