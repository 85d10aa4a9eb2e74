"""Counts promises and votes, and marks the rows in which values are chosen."""

from typing import Final

from msgspec import Struct

from paxos_engine.ladder.bounded import BoundedDict
from paxos_engine.ladder.rows import Row, RowMessage, VoteTally
from paxos_engine.ladder.table import RowTable
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Accepted, Promise
from paxos_engine.roles.values import ProposalNumber
from paxos_engine.trace.decisions import VoteCounter
from paxos_engine.trace.level import TraceLevel

MAX_CHOSEN_TRACKED: Final = 500
"""The number of chosen instances whose votes are remembered."""

MAX_TALLIES: Final = 2_000
"""Proposals whose tallies are kept for later rows. Every checkpoint copies and packs them."""

MAX_COUNTED: Final = 32
"""Instances of a row whose votes are all counted; of more, only the first and the last are."""

NO_VOTES: Final = VoteTally()


class _Choice(Struct, frozen=True, gc=False):
    """The vote that chose a value, its proposal number, and whether it is a second value."""

    vote: ev.Entry
    number: ProposalNumber
    second: bool


class VoteRows:
    """Gives the rows of promises and votes their tallies."""

    def __init__(self, table: RowTable) -> None:
        self._table = table
        self._votes = VoteCounter(1, MAX_CHOSEN_TRACKED)
        self._tallies: BoundedDict[tuple[int, ProposalNumber], VoteTally] = BoundedDict(MAX_TALLIES)
        self._unshown_choices: dict[int, _Choice] = {}  # chosen instances that no row shows yet

    def copy_from(self, source: VoteRows) -> None:
        """Take over the state of `source`."""
        self._votes = source._votes.copy()
        self._tallies = source._tallies.copy()
        self._unshown_choices = source._unshown_choices.copy()

    def on_header(self, entry: ev.Entry, event: ev.Header) -> None:
        """Start counting with the quorum of the run."""
        self._votes = VoteCounter(event.quorum[1], MAX_CHOSEN_TRACKED)

    def on_skipped(self, entry: ev.Entry, event: ev.Skipped) -> None:
        """Tell the counter that events are missing."""
        self._votes.observe(entry.node, event)
        # The votes may have been sent meanwhile. A second value must get its row all the same.
        self._unshown_choices = {at: it for at, it in self._unshown_choices.items() if it.second}

    def will_show_second_value(self, entry: ev.Entry) -> bool:
        """Return whether the vote at `entry` chose a second value that no row shows yet."""
        return any(
            choice.second and choice.vote == entry for choice in self._unshown_choices.values()
        )

    def count_promise(self, row: Row, message: RowMessage, body: Promise) -> None:
        """Count a promise that is sent, and give its row the tally."""
        tally = self._tally(-body.first, body.number)
        if body.final and message.sender not in tally.heard:
            tally = VoteTally((*tally.votes, message.seq), tally.heard | {message.sender})
            self._tallies.put((-body.first, body.number), tally)
        row.tallies = (tally,)

    def attach_tallies(self, row: Row, body: Accepted) -> None:
        """Give a row of votes the tallies of its instances."""
        spans = row.instances
        counted = [spans[0][0], spans[-1][1]]
        if counted[1] - counted[0] < MAX_COUNTED:
            counted = [at for low, high in spans for at in range(low, high + 1)]
        known = [instance for instance in counted if self._knows_votes(instance, body.number)]
        row.tallies = tuple([self._tally(instance, body.number) for instance in known])
        row.quorum = self._quorum
        if self._unshown_choices:
            self._mark_chosen(row)

    def count_votes(self, entry: ev.Entry, event: ev.Event) -> None:
        """Count the votes that take effect with this event."""
        for vote in self._votes.observe(entry.node, event):
            proposal = vote.instance, vote.number
            tally = self._tallies.get(proposal, NO_VOTES)
            if len(vote.voters) > len(tally.votes):  # false if a proposal number was reused
                tally = VoteTally((*tally.votes, entry.seq))
                self._tallies.put(proposal, tally)
            if vote.chooses:
                if self._has_messages:  # otherwise nothing shows whether the vote was sent
                    choice = _Choice(entry, vote.number, vote.conflicts)
                    self._unshown_choices[vote.instance] = choice
                if not vote.conflicts:
                    self._table.totals.add_chosen(vote.instance)
                    self._note_absent_voters(vote.voters)
            self._table.version += 1

    def _note_absent_voters(self, voters: set[str]) -> None:
        """Record the voters that are down, if the acceptors that are up make no quorum."""
        down = self._table.fault_state.down
        header = self._table.header
        if header is None or down.isdisjoint(voters):
            return
        if len(set(header.acceptors) - down) < self._quorum:
            self._table.totals.add_absent_voters(voters & down)

    def add_unannounced_choices(self, entry: ev.Entry, event: ev.Event) -> None:
        """Add rows for values chosen by votes that a node could not send before going down."""
        for instance in [
            at for at, it in self._unshown_choices.items() if it.vote.node == entry.node
        ]:
            choice = self._unshown_choices.pop(instance)
            self._table.add_event_row(
                entry,
                "chosen",
                instances=((instance, instance),),
                number=choice.number,
                choices=[(choice.vote.seq, instance)],
                second=choice.second,
                quorum=self._quorum,
                event=None,
            )

    @property
    def _quorum(self) -> int:
        return self._table.header.quorum[1] if self._table.header else 0

    @property
    def _has_messages(self) -> bool:
        header = self._table.header
        return header is None or header.level == TraceLevel.EVERYTHING

    def _knows_votes(self, instance: int, number: ProposalNumber) -> bool:
        """Return False if a missing tally may be a forgotten one."""
        return (instance, number) in self._tallies or not self._votes.is_forgotten(instance)

    def _tally(self, instance: int, number: ProposalNumber) -> VoteTally:
        """Return the tally of a proposal's votes; promises use the negated first instance."""
        return self._tallies.get((instance, number), NO_VOTES)

    def _mark_chosen(self, row: Row) -> None:
        """Mark `row` if it has the first `Accepted` sent after an instance was chosen."""
        for low, high in row.instances:
            for instance in [at for at in self._unshown_choices if low <= at <= high]:
                if self._unshown_choices[instance].number == row.number:
                    choice = self._unshown_choices.pop(instance)
                    row.tell_chosen(choice.vote.seq, instance)
                    row.second = row.second or choice.second
