"""An index of trace entries by instance, node and command, for building explanations."""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterable, Iterator
from functools import cached_property
from operator import attrgetter
from typing import Final, NamedTuple

from paxos_engine.roles import events as ev
from paxos_engine.roles.assembly.rule_set import RIGHT_RULES, SOME_WRONG_RULE
from paxos_engine.roles.messages import AcceptedReport, Promise
from paxos_engine.roles.values import ZERO, ProposalNumber, Value
from paxos_engine.trace.decisions import PROCESS_CRASH
from paxos_engine.trace.nack_causes import EITHER, PROMISED, VOTED
from paxos_engine.trace.view.cluster import ClusterView
from paxos_engine.why.arrivals import Arrivals
from paxos_engine.why.journeys import Journeys
from paxos_engine.why.wording import Wording, departs_from_rules

type Proposal = tuple[ev.Entry, ev.Proposed]
"""A `Proposed` event with its entry."""

_NOT_INDEXED: Final = frozenset({ev.Sent, ev.Delivered, ev.Lost, ev.TimerRanOut, ev.TimerSet})


class CountedVote(NamedTuple):
    """A vote that has been fsynced, and so counts towards a quorum.

    Args:
        acceptor: the voter.
        number: the proposal number.
        value: the accepted value.
        accepted: the entry in which the vote was cast.
        since: the entry in which the vote became durable.
    """

    acceptor: str
    number: ProposalNumber
    value: Value
    accepted: ev.Entry
    since: ev.Entry


class ReceivedPromise(NamedTuple):
    """One promise in the phase 1 quorum of a proposal.

    Args:
        acceptor: the sender.
        entry: the entry with the promise's content; None if it is not in the evidence.
        report: the acceptor's earlier vote in the instance, if any.
    """

    acceptor: str
    entry: ev.Entry | None
    report: AcceptedReport | None


class Evidence:
    """A cluster view together with an index of the entries that led to it.

    Args:
        view: the cluster after the last entry.
        entries: trace entries in order; a suffix of the run suffices for recent events.
        has_wrong_rule: whether the caller knows that the run departs from the right rules.
            Explanations then promise nothing that only the right rules guarantee.
    """

    def __init__(
        self, view: ClusterView, entries: Iterable[ev.Entry], *, has_wrong_rule: bool = False
    ) -> None:
        self.view = view
        self.is_typed = False  # see `Wording`; programs get the stored form
        self.rules = SOME_WRONG_RULE if has_wrong_rule else RIGHT_RULES
        self._entries = list(entries)
        self.last: ev.Entry | None = self._entries[-1] if self._entries else None
        self._from_the_start = bool(self._entries) and isinstance(self._entries[0].event, ev.Header)
        self.lost: set[int] = set()  # `seq` of unsynced promises and votes lost in a power cut
        self._votes: defaultdict[int, list[CountedVote]] = defaultdict(list)
        self._by_instance: defaultdict[tuple[int, type[ev.Event]], list[ev.Entry]] = defaultdict(
            list
        )
        self._by_node: defaultdict[tuple[str, type[ev.Event]], list[ev.Entry]] = defaultdict(list)
        self._by_command: defaultdict[tuple[str, int], list[ev.Entry]] = defaultdict(list)
        self._unsynced: defaultdict[str, list[tuple[int, ev.Entry]]] = defaultdict(list)
        for entry in self._entries:
            if type(entry.event) not in _NOT_INDEXED:
                self._index_entry(entry)

    def _index_entry(self, entry: ev.Entry) -> None:
        event = entry.event
        # The most frequent events come first, and without class patterns, which are slow.
        if type(event) is ev.AcceptedValue or type(event) is ev.Promised:
            self._unsynced[entry.node].append((event.mark, entry))
        elif type(event) is ev.Applied and (command := event.command) is not None:
            self._by_command[command.client, command.sequence].append(entry)
        elif type(event) is ev.Submitted or type(event) is ev.Answered or type(event) is ev.Retried:
            self._by_command[event.client, event.sequence].append(entry)
        elif type(event) is ev.Synced or type(event) is ev.Restarted:
            self._sync(entry, event.mark)
        elif type(event) is ev.Crashed and event.kind != PROCESS_CRASH:
            self.lost.update(written.seq for _, written in self._unsynced[entry.node])
            if event.kind == "wipe":  # the marks of a later disk say nothing about this one
                del self._unsynced[entry.node]
        elif type(event) is ev.Skipped:  # a missed power cut may have taken these back
            self.lost.update(e.seq for written in self._unsynced.values() for _, e in written)
            self._unsynced.clear()
        instance = getattr(event, "instance", None)
        if instance is not None:
            self._by_instance[instance, type(event)].append(entry)
        self._by_node[entry.node, type(event)].append(entry)

    def _sync(self, entry: ev.Entry, mark: int) -> None:
        """Mark records up to `mark` as durable; on a restart, discard the later ones."""
        written = self._unsynced.pop(entry.node, [])
        if not isinstance(entry.event, ev.Restarted):
            self._unsynced[entry.node] = [record for record in written if record[0] > mark]
        for vote in [vote for at, vote in written if at <= mark]:
            self.lost.discard(vote.seq)
            match vote.event:
                case ev.AcceptedValue(instance, number, value):
                    counted = CountedVote(vote.node, number, value, vote, entry)
                    self._votes[instance].append(counted)

    # --- queries -------------------------------------------------------------------------

    @property
    def is_whole(self) -> bool:
        """Whether the entries cover the entire run, so that an absent event never happened."""
        has_all = self._from_the_start and len(self._entries) >= self.view.version
        return has_all and not (self.view.before_trace or self.view.skipped)

    def shows_all_since(self, entry: ev.Entry) -> bool:
        """Return whether an event that is absent after `entry` has not happened.

        Another program need not log every step.
        """
        return self.view.skipped_at < entry.seq and not self.wording.is_foreign

    def after(self, seq: int) -> list[ev.Entry]:
        """Return the entries that follow entry `seq`."""
        return self._entries[bisect_right(self._entries, seq, key=attrgetter("seq")) :]

    @cached_property
    def arrivals(self) -> Arrivals:
        """The index of promises and nacks, which only explanations of phase 1 need."""
        return Arrivals(self._entries)

    @cached_property
    def journeys(self) -> Journeys:
        """The index of single messages, which only the explanation of an event needs."""
        return Journeys(self._entries)

    @property
    def wording(self) -> Wording:
        """What explanations of this run have to allow for."""
        is_unsure = bool(self.rules.name) or self._shows_a_wrong_rule
        header = self.view.header
        has_variant = self.rules.is_variant or bool(header and header.variant_file)
        is_user_code = self.rules.is_user_code
        is_foreign = bool(header and header.is_foreign)
        if is_foreign and not is_unsure:
            has_variant = True  # until it violates Paxos, another program has only another design
        return Wording(
            self._is_textbook, is_unsure, is_user_code, has_variant, is_foreign, self.is_typed
        )

    @cached_property
    def _shows_a_wrong_rule(self) -> bool:
        view = self.view
        if departs_from_rules(view):
            return True
        contested = (at for at, votes in self._votes.items() if _differ(votes))
        return any(len(view.chosen_values(at)) > 1 for at in contested)

    @cached_property
    def _is_textbook(self) -> bool:
        """Recognise the textbook case: one value per leader at the start, and no session ever."""
        wanted = [("C1", rank) for rank in range(1, len(self.view.leaders) + 1)]
        starts = [(entries[0].seq, entries[0].t) for entries in self._by_command.values()]
        is_at_start = starts == [(rank, 0.0) for _, rank in wanted]
        has_timers = any(kind is ev.Suspected for _, kind in self._by_node)
        return bool(wanted) and list(self._by_command) == wanted and is_at_start and not has_timers

    @property
    def quorum(self) -> tuple[int, int]:
        """The quorum sizes of phase 1 and phase 2."""
        return self.view.header.quorum if self.view.header is not None else (1, 1)

    def quorum_name(self, phase: int) -> str:
        """Return the word for a quorum of `phase`, which names the phase if the sizes differ."""
        return "quorum" if self.quorum[0] == self.quorum[1] else f"phase {phase} quorum"

    def about[E: ev.Event](self, instance: int, kind: type[E]) -> Iterator[tuple[ev.Entry, E]]:
        """Yield (entry, event) for each event of type `kind` in `instance`, in order."""
        yield from _of_kind(self._by_instance.get((instance, kind), ()), kind)

    def of_node[E: ev.Event](self, node: str, kind: type[E]) -> Iterator[tuple[ev.Entry, E]]:
        """Yield (entry, event) for each event of type `kind` on `node`, in order."""
        yield from _of_kind(self._by_node.get((node, kind), ()), kind)

    def of_command[E: ev.Event](
        self, client: str, sequence: int, kind: type[E]
    ) -> Iterator[tuple[ev.Entry, E]]:
        """Yield (entry, event) for each event of type `kind` about a command, in order."""
        yield from _of_kind(self._by_command.get((client, sequence), ()), kind)

    @property
    def names(self) -> set[str]:
        """The nodes and the clients that the entries show."""
        return {node for node, _ in self._by_node} | {client for client, _ in self._by_command}

    @property
    def voted_on(self) -> list[int]:
        """The instances with a vote that is on disk."""
        return sorted(self._votes)

    def votes(self, instance: int) -> list[CountedVote]:
        """Return the durable votes in `instance`, in the order in which they were synced."""
        return self._votes.get(instance, [])

    def voters(self, instance: int, number: ProposalNumber) -> dict[str, ev.Entry]:
        """Map each acceptor with a durable vote for `number` to the entry of its sync."""
        found: dict[str, ev.Entry] = {}
        for vote in self.votes(instance):
            if vote.number == number:
                found.setdefault(vote.acceptor, vote.since)
        return found

    def votes_for(
        self, instance: int, number: ProposalNumber, value: Value
    ) -> dict[str, CountedVote]:
        """Return the durable votes for a proposal by acceptor, in sync order.

        `value` matters only if a faulty leader proposed several values under one number.
        """
        found: dict[str, CountedVote] = {}
        for vote in self.votes(instance):
            if (vote.number, vote.value) == (number, value):
                found.setdefault(vote.acceptor, vote)
        return found

    def accepted_by(self, instance: int, number: ProposalNumber, value: Value) -> tuple[str, ...]:
        """Return the acceptors that durably accepted a proposal, even before the entries."""
        holding = [
            node.name
            for node in self.view.acceptors
            if self.view.cell(node.name, instance)[1:] == (number, value)
            and not self.view.is_unsynced(node.name, instance)
        ]
        return tuple(sorted({*holding, *self.votes_for(instance, number, value)}))

    def disk_since(self, node: str, before: ev.Entry | None = None) -> int:
        """Return the `seq` at which `node` got the disk that it had at `before`, or has now.

        It is -1 for a first disk. What earlier disks have promised does not bind this one.
        """
        made = (entry.seq for entry, _ in self.of_node(node, ev.NewDisk))
        return max((seq for seq in made if before is None or seq < before.seq), default=-1)

    def promised_by(self, acceptor: str, instance: int) -> ProposalNumber:
        """Return the highest number that an acceptor has promised for an instance."""
        since = self.disk_since(acceptor)
        numbers = [
            event.number
            for entry, event in self.of_node(acceptor, ev.Promised)
            if entry.seq > since
            and entry.seq not in self.lost
            and in_range(instance, event.from_instance, event.to_instance)
        ]
        for known in (
            self.view.matrix.promised_at(acceptor, instance),
            self.view.cell(acceptor, instance).number,
        ):
            numbers += [known] if known is not None else []
        return max(numbers, default=ZERO)

    def how_bound(
        self, acceptor: str, number: ProposalNumber, before: ev.Entry | None = None
    ) -> str:
        """Return the words that complete "A1 has ... 1.L2", as of `before` or now."""
        sources: dict[str, Iterator[tuple[ev.Entry, ev.Promised | ev.AcceptedValue]]] = {
            PROMISED: self.of_node(acceptor, ev.Promised),
            VOTED: self.of_node(acceptor, ev.AcceptedValue),
        }
        for verb, events in sources.items():
            for entry, event in events:
                if event.number == number and (before is None or entry.seq < before.seq):
                    return verb
        return EITHER

    def chosen_at(self, instance: int, number: ProposalNumber, value: Value) -> ev.Entry | None:
        """Return the entry at which `value` became chosen under `number`; None if unknown."""
        for entry, event in self.about(instance, ev.ValueChosen):
            if event.number == number:
                return entry
        if self.proposal(instance, number, value) is None:
            return None  # some votes may predate the entries
        votes = list(self.votes_for(instance, number, value).values())
        needed = self.quorum[1]
        return votes[needed - 1].since if len(votes) >= needed else None

    def proposals(self, instance: int) -> list[Proposal]:
        """Return the proposals for `instance`, in order."""
        return list(self.about(instance, ev.Proposed))

    def proposal(
        self, instance: int, number: ProposalNumber, value: Value | None = None
    ) -> Proposal | None:
        """Return the proposal made under `number`, or None if it is not in the entries.

        Args:
            instance: the instance number.
            number: the proposal number.
            value: selects one of several values that a faulty leader proposed under `number`.
        """
        for found in self.proposals(instance):
            if found[1].number == number and value in (None, found[1].value):
                return found
        return None

    def promises_behind(self, proposal: Proposal) -> list[ReceivedPromise]:
        """Return the promises that `proposal` is based on, one per acceptor.

        If it cites fewer than a quorum, the earliest others that its leader had heard count too.
        A promise that the entries do not show has no entry, and perhaps no acceptor.
        """
        entry, proposed = proposal
        senders = {message: self.arrivals.sender(message) for message in proposed.promises}
        is_cited = bool(senders) and all(senders.values())
        if not is_cited and not self._shows_phase_one(proposal):
            return self._promises_made(proposal)
        found: dict[str, ReceivedPromise] = {}
        for message, acceptor in senders.items():
            known = found.get(acceptor)
            is_stale = self.arrivals.is_for_another_number(message, proposed.number)
            if acceptor and not is_stale and (known is None or known.entry is None):
                found[acceptor] = self._find_promise(acceptor, message, proposal)
        is_short = len(found) < self.quorum[0]
        arrived = self.arrivals.delivered_promises(proposed.number) if is_short else []
        for delivery, message, page in arrived:
            acceptor = self.arrivals.sender(message)
            counts = page.final and in_range(proposed.instance, page.first, page.last)
            is_wanted = acceptor not in found and len(found) < self.quorum[0]
            if counts and is_wanted and delivery.seq < entry.seq:
                found[acceptor] = self._find_promise(acceptor, message, proposal)
        return list(found.values())

    def _shows_phase_one(self, proposal: Proposal) -> bool:
        """Return whether the entries have all messages of the phase 1 behind `proposal`."""
        entry, proposed = proposal
        prepares = self.of_node(entry.node, ev.Prepared)
        first = next((found for found, event in prepares if event.number == proposed.number), None)
        if first is None and self.is_whole:
            first = entry
        return first is not None and self.arrivals.are_known_since(first)

    def _promises_made(self, proposal: Proposal) -> list[ReceivedPromise]:
        """Return the promises behind a proposal whose messages are not known.

        They are certain only if no more acceptors had promised than a quorum needs.
        """
        needed = self.quorum[0]
        found = [self._find_promise(node.name, "", proposal) for node in self.view.acceptors]
        made = [promise for promise in found if promise.entry is not None]
        if self.is_whole and len(made) <= needed:
            return made
        return [ReceivedPromise("", None, None)] * needed

    def _find_promise(self, acceptor: str, message: str, proposal: Proposal) -> ReceivedPromise:
        """Find an acceptor's report in its promise message, or else its `Promised` event."""
        entry, proposed = proposal
        instance = proposed.instance
        sent = self.arrivals.sent.get(message)
        match sent and sent.event:
            case ev.Sent(body=Promise() as page) if in_range(instance, page.cursor, page.covers_to):
                return ReceivedPromise(acceptor, sent, _report(page.reported, instance))
        known = self.view.takeovers.by_number.get(proposed.number)
        early = [
            promise for promise in (known.promises if known else ()) if promise.node == acceptor
        ]
        late = [promised_entry for promised_entry, _ in self.of_node(acceptor, ev.Promised)]
        for promise, event in reversed(list(_of_kind([*early, *late], ev.Promised))):
            matches = event.number == proposed.number and promise.seq < entry.seq
            if matches and in_range(instance, event.from_instance, event.to_instance):
                return ReceivedPromise(acceptor, promise, _report(event.reported, instance))
        return ReceivedPromise(acceptor, None, None)


def _differ(votes: list[CountedVote]) -> bool:
    return any(vote.value != votes[0].value for vote in votes)


def _of_kind[E: ev.Event](
    entries: Iterable[ev.Entry], kind: type[E]
) -> Iterator[tuple[ev.Entry, E]]:
    for entry in entries:
        if isinstance(entry.event, kind):
            yield entry, entry.event


def in_range(instance: int, first: int, last: int | None) -> bool:
    """Return whether `first <= instance <= last`; None for `last` means unbounded."""
    return first <= instance and (last is None or instance <= last)


def _report(reported: Iterable[AcceptedReport], instance: int) -> AcceptedReport | None:
    reports = (report for report in reported if report.instance == instance)
    return max(reports, key=lambda report: report.number, default=None)
