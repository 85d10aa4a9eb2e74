"""Decides whether a format error, such as a kind of line that is never written, caused a violation.

Each cause is a function that takes the violation as a `Suspect` and searches its log. It returns
the message for the user, or "" if the log does not have that error. `_CAUSES` lists the kinds of
violation that each one can explain.

Finding a cause changes the verdict to "not checked", never to "safe". A real violation is reported
once the logging is corrected.
"""

from collections.abc import Callable, Iterator
from typing import Final, NamedTuple

from paxos_engine.checks.format_errors.suspect import Suspect
from paxos_engine.checks.format_errors.uncounted import SYNC_ADVICE, VOTE_ADVICE, low_sync_text
from paxos_engine.roles import events as ev
from paxos_engine.roles import messages as msg
from paxos_engine.roles.values import NOOP, ZERO, Command, Value, commands_of
from paxos_engine.trace.recording.forms import other_spelling
from paxos_engine.trace.recording.reader import FormatError

ORDER_ADVICE: Final = (
    "a cause should be written before its effect. Do not merge logs by their clocks: give one file"
    " for each process, with its `sent` and `delivered` lines"
)

_MESSAGE_ADVICE: Final = "write `sent` and `delivered` for every message, also within one process"


def format_error_behind(suspect: Suspect) -> FormatError | None:
    """Return the format error that explains a violation, or None if the violation stands."""
    if suspect.header.has_wrong_rule or suspect.header.variant_file:
        return None  # we have written it, so a missing sync, for example, is a real one
    kind = suspect.violation.kind.removesuffix(", one old")
    for cause in _CAUSES:
        if kind in cause.kinds and (text := cause.find(suspect)):
            error = FormatError(suspect.entry.seq, text, spares_votes=cause.spares_votes)
            return None if _has_turns_of_a_wrong_rule(suspect) else error
    return None


def _has_turns_of_a_wrong_rule(suspect: Suspect) -> bool:
    """Return whether this is our own recording of a wrong rule. It may read the whole log."""
    settings = (turns.setting or {} for _, turns in suspect.events(ev.TurnsTaken))
    return not suspect.header.is_foreign and bool(next(settings, {}).get("wrong_rules"))


# --- lines that are never written ------------------------------------------------------------


def _no_messages(suspect: Suspect) -> str:
    if suspect.header.level != "everything" or suspect.has(ev.Sent):
        return ""
    if suspect.has(ev.Delivered):
        return f"no line is a `sent`: {_MESSAGE_ADVICE}"
    return (
        'no line is a `sent`: write the messages, or put "level": "protocol" into the header to'
        " check the rest"
    )


def _absent_node(suspect: Suspect) -> str:
    match suspect.entry.event:
        case ev.Delivered(from_=sender):
            names = [sender]
        case ev.AcceptedValue(number=number):
            names = [number.leader]
        case ev.Learned(voters=voters):
            names = [name for name in voters if name in suspect.header.acceptors]
        case _:
            names = []
    for name in names:
        if not suspect.has_node(name):
            return (
                f"this line rests on {name!r:.60}, which writes none: give the file of every"
                ' process, and call each node by one name, as in "node": "A1" and "from": "A1"'
            )
    return ""


def _never(kind: type[ev.Event], advice: str) -> Callable[[Suspect], str]:
    """Return a cause that gives `advice` if the log has no event of this `kind`."""
    return lambda suspect: "" if suspect.has(kind) else f"no line is `{kind.name}`: {advice}"


def _no_deliveries(suspect: Suspect) -> str:
    node = suspect.entry.node
    if suspect.has(ev.Delivered, node) or not suspect.has_message(msg.Promise):
        return ""
    return (
        f'{node} has no `delivered` line: for each message, its receiver should write "event":'
        ' "delivered", "message": "A1.7", "from": "A1"'
    )


def _unsent_promise(suspect: Suspect) -> str:
    """Report an acceptor that logs `promised`, but no `promise` message to the proposing leader."""
    proposed = suspect.entry.event
    assert isinstance(proposed, ev.Proposed)
    promisers = set()
    senders = set()
    for entry in suspect.entries():
        may_be_earlier = suspect.is_merged or entry.seq < suspect.entry.seq
        match entry.event:
            case ev.Promised(number=proposed.number) if may_be_earlier:
                promisers.add(entry.node)
            case ev.Sent(to=suspect.entry.node, body=msg.Promise()):
                senders.add(entry.node)
            case ev.SentOwn(message=message, kind=kind) if message in proposed.promises:
                return f'a {kind!r:.60} is cited as a promise: write it with "kind": "promise"'
    for name in sorted(promisers - senders):
        return f"{name} has promised {proposed.number}, but sends no `promise`: {_MESSAGE_ADVICE}"
    return ""


def _unwritten_news(suspect: Suspect) -> str:
    """Report merged files that lack the messages by which a node hears of a decision.

    Without them, the merge may put the node's line before the votes that it follows from.
    """
    carriers: tuple[type[msg.Message], ...]
    match suspect.entry.event:
        case ev.Answered():
            carriers = (msg.Reply, msg.Replies)
        case ev.Learned(source=source) if source != "votes":
            carriers = (msg.Decision, msg.CatchUpReply)
        case _:
            carriers = (msg.Accepted,)
    if not suspect.is_merged or suspect.has_arrival(*carriers):
        return ""
    if isinstance(learned := suspect.entry.event, ev.Learned) and _lacks_votes(suspect, learned):
        return ""
    kind = msg.KINDS[carriers[0]]
    return f'no message of "kind": "{kind}" arrives, so its order is open: {_MESSAGE_ADVICE}'


def _lacks_votes(suspect: Suspect, learned: ev.Learned) -> bool:
    """Return whether too few acceptors ever vote for a learned value, whatever the order."""
    voters = {name for name in suspect.header.acceptors if not suspect.has_node(name)}  # they may
    for entry, vote in suspect.events(ev.AcceptedValue):
        if (vote.instance, vote.value) == (learned.instance, learned.value):
            voters.add(entry.node)
    return len(voters) < suspect.header.quorum[1]


def _absent_client(suspect: Suspect) -> str:
    clients = {command.client for command in _commands(suspect)} if suspect.is_merged else set()
    clients -= {submitted.client for _, submitted in suspect.events(ev.Submitted) if clients}
    for client in sorted(clients):
        return f"no file has a `submitted` of the client {client!r:.60}: is its file missing?"
    return ""


def _unapplied_no_op(suspect: Suspect) -> str:
    applied = suspect.entry.event
    assert isinstance(applied, ev.Applied)
    votes = suspect.events(ev.AcceptedValue)
    if not any((vote.instance, vote.value) == (applied.instance - 1, NOOP) for _, vote in votes):
        return ""
    if any(event.command is None for _, event in suspect.events(ev.Applied)):
        return ""
    return 'a no-op is left out: it needs an `applied` too, with "command": null, "result": null'


def _unapplied_duplicate(suspect: Suspect) -> str:
    """Report a leader that skips an instance whose command it has applied before."""
    applied = suspect.entry.event
    assert isinstance(applied, ev.Applied)
    skipped = int(dict(suspect.violation.fields)["before"]) + 1
    if not suspect.header.is_foreign or skipped > applied.instance:
        return ""
    votes = suspect.events(ev.AcceptedValue)
    values = {vote.value for _, vote in votes if vote.instance == skipped}
    for _, earlier in suspect.events(ev.Applied, suspect.entry.node):
        if earlier.instance < skipped and earlier.command in values:
            return (
                f"#{skipped} repeats a command and is left out: it needs an `applied` too, with"
                f' "duplicate_of": {earlier.instance}'
            )
    return ""


# --- syncs and marks -------------------------------------------------------------------------


def _unsynced_record(suspect: Suspect) -> str:
    sent = suspect.entry.event
    assert isinstance(sent, ev.Sent)
    node = suspect.entry.node
    if _has_lost_a_record(suspect):
        return ""
    if not suspect.has(ev.Synced):
        return f"no line is `synced`: {SYNC_ADVICE}"
    marks = (getattr(entry.event, "mark", 0) for entry in suspect.entries() if entry.node == node)
    if not any(mark >= sent.after for mark in marks):
        return (
            f'{node} has no record {sent.after}: "after" should be the mark of the record that the'
            ' message rests on, or "after": 0 if there is none'
        )
    return _never_covered(suspect, node, sent.after, suspect.entry.seq)


def _has_lost_a_record(suspect: Suspect) -> bool:
    """Return whether a restart proves that a message has left before its record was durable."""
    relied_on: dict[str, int] = {}
    for entry in suspect.entries():
        match entry.event:
            case ev.Sent(after=after):
                relied_on[entry.node] = max(after, relied_on.get(entry.node, 0))
            case ev.Restarted(mark=mark) if mark < relied_on.get(entry.node, 0):
                return True
    return False


def _unsynced_vote(suspect: Suspect) -> str:
    instance = int(dict(suspect.violation.fields).get("instance", 0))
    votes = {
        entry.node: vote.mark
        for entry, vote in suspect.events(ev.AcceptedValue)
        if vote.instance == instance and entry.seq < suspect.entry.seq
    }
    if len(votes) < suspect.header.quorum[1]:
        return ""
    restarts = suspect.events(ev.Restarted)
    if any(restart.mark < votes.get(entry.node, 0) for entry, restart in restarts):
        return ""  # the vote was really not on the disk
    found = (_never_covered(suspect, node, mark, suspect.entry.seq) for node, mark in votes.items())
    return next(filter(None, found), "")


def _never_covered(suspect: Suspect, node: str, mark: int, before: int) -> str:
    """Report that `node` has no `synced` line, or only ones whose marks are too low.

    `mark` is the record that had to be durable before the entry whose `seq` is `before`.
    """
    written = None
    has_synced = False
    is_passed_over = False
    for entry in suspect.entries():
        if entry.node != node:
            continue
        match entry.event:
            case ev.Promised(mark=record) | ev.AcceptedValue(mark=record):
                written = record
            case ev.Synced(mark=synced):
                if synced >= mark and (written is None or synced >= written):
                    return ""
                has_synced = True
                is_passed_over |= written is not None and written >= mark and entry.seq < before
    if not has_synced:
        return f"{node} has no `synced` line: {SYNC_ADVICE}"
    return low_sync_text(node, mark) if is_passed_over else ""


def _low_after(suspect: Suspect) -> str:
    """Report an answer whose `after` is too low, although its record was synced in time."""
    mark = int(dict(suspect.violation.fields)["mark"])
    syncs = suspect.events(ev.Synced, suspect.entry.node)
    if not any(synced.mark >= mark and entry.seq < suspect.entry.seq for entry, synced in syncs):
        return ""
    return f'"after" should be the mark of the record that the answer rests on: "after": {mark}'


def _uncounted_restart(suspect: Suspect) -> str:
    restarted = suspect.entry.event
    assert isinstance(restarted, ev.Restarted)
    has_records = (restarted.promised or ZERO) > ZERO or restarted.accepted or restarted.applied
    if restarted.mark or not has_records:
        return ""
    had = dict(suspect.violation.fields)["had"]
    return f'the node has kept its state, so its marks should go on too: "mark": {had}'


# --- lines in the wrong order ----------------------------------------------------------------


def _late_submission(suspect: Suspect) -> str:
    wanted = {_identity(command) for command in _commands(suspect)}
    for entry, submitted in suspect.events(ev.Submitted):
        if _identity(submitted.command) in wanted and entry.seq > suspect.entry.seq:
            return f"the command's `submitted` comes later, but {ORDER_ADVICE}"
    return ""


def _late_proposal(suspect: Suspect) -> str:
    event = suspect.entry.event
    vote = event.body if isinstance(event, ev.Sent) else event
    if not isinstance(vote, ev.AcceptedValue | msg.Accept):
        return ""
    wanted = (vote.instance, vote.number, vote.value)
    for _, proposed in suspect.events(ev.Proposed):
        if (proposed.instance, proposed.number, proposed.value) == wanted:
            return f"the value's `proposed` comes later, but {ORDER_ADVICE}"
    return ""


def _late_promise(suspect: Suspect) -> str:
    """Report merged files in which no message puts the promises before their proposal."""
    if not suspect.is_merged or suspect.has_arrival(msg.Promise):
        return ""
    return f'no message of "kind": "promise" arrives, so its order is open: {_MESSAGE_ADVICE}'


def _late_vote(suspect: Suspect) -> str:
    """Report a `learned` that names a voter whose vote is logged only later.

    This applies only to logs without messages. With them, the leader really learned too early.
    """
    learned = suspect.entry.event
    if suspect.header.level == "everything" or not isinstance(learned, ev.Learned):
        return ""
    wanted = (learned.instance, learned.number, learned.value)
    first_votes: dict[str, int] = {}
    for entry, vote in suspect.events(ev.AcceptedValue):
        if (vote.instance, vote.number, vote.value) == wanted:
            first_votes.setdefault(entry.node, entry.seq)
    for name in learned.voters:
        if first_votes.get(name, 0) > suspect.entry.seq:
            return f"the vote of {name} comes later, but {ORDER_ADVICE}"
    return ""


# --- fields that mean something else ---------------------------------------------------------


def _unlisted_acceptor(suspect: Suspect) -> str:
    for entry, _ in suspect.events(ev.Promised):
        if entry.node not in suspect.header.acceptors:
            return (
                f"{entry.node!r:.60} promises, but is not among the header's acceptors: list it"
                ' there with all others, as in "acceptors": ["A1", "A2", "A3"]'
            )
    return ""


def _unmatched_delivery(suspect: Suspect) -> str:
    delivered = suspect.entry.event
    assert isinstance(delivered, ev.Delivered)
    sent_ids = set()
    has_match = False
    for entry in suspect.entries():
        match entry.event:
            case ev.Sent(delivered.message) if entry.node == delivered.from_:
                return f"the message's `sent` comes later, but {ORDER_ADVICE}"
            case ev.Sent(delivered.message, to):
                return (
                    f"{entry.node} has sent {delivered.message!r:.60}, and its receiver should"
                    f' write this line: "node": "{to:.60}", "from": "{entry.node:.60}"'
                )
            case ev.Sent(message, suspect.entry.node) if entry.node == delivered.from_:
                sent_ids.add(message)
            case ev.Delivered(message) if message in sent_ids:
                has_match = True
    if has_match:
        return ""
    return (
        f"no `sent` has the id {delivered.message!r:.60}: send the id with the message, so that"
        ' both lines have the same one, such as "message": "A1.7"'
    )


def _unknown_receiver(suspect: Suspect) -> str:
    to = dict(suspect.violation.fields)["to"]
    if suspect.has_node(to):
        return ""
    return (
        f"this message was sent to {to!r:.60}, which is no node: write a `sent` for each receiver,"
        f' with its name, as in "to": "{suspect.entry.node:.60}"'
    )


def _no_final_page(suspect: Suspect) -> str:
    if any(promise.final for _, _, promise in suspect.messages(msg.Promise)):
        return ""
    if not suspect.has_message(msg.Promise):
        return f'no message has "kind": "promise": {_MESSAGE_ADVICE}'
    return 'no promise is complete: one that fits into one message has "final": true'


def _open_interval(suspect: Suspect) -> str:
    instance = int(dict(suspect.violation.fields)["instance"])
    for entry, _, vote in suspect.messages(msg.Accepted):
        is_last = any(last == instance for _, last in vote.intervals)
        if any(first == last for first, last in vote.intervals):
            return ""
        if entry.seq == suspect.entry.seq and not is_last:
            return ""
    last = instance - 1
    return f'an interval includes both ends: for #{last}, write "intervals": [[{last}, {last}]]'


def _reports_only_in_messages(suspect: Suspect) -> str:
    if any(promised.reported for _, promised in suspect.events(ev.Promised)):
        return ""
    if not any(promise.reported for _, _, promise in suspect.messages(msg.Promise)):
        return ""
    return (
        "only the messages report votes: `promised` should list them too, as in"
        ' "reported": [{"instance": 1, "number": [1, "L1"], "value": ...}]'
    )


def _renamed_command(suspect: Suspect) -> str:
    """Report a command that was submitted under another client or sequence.

    Also report a no-op that is written as a command.
    """
    unknown = {_identity(command) for command in _commands(suspect)}
    contents = {content for _, _, content in unknown}
    originals: dict[str | bytes, Command] = {}
    for _, submitted in suspect.events(ev.Submitted):
        unknown.discard(_identity(submitted.command))
        if not unknown:
            return ""
        if submitted.command.value in contents:
            originals.setdefault(submitted.command.value, submitted.command)
    if _continues_a_run(suspect):
        return ""  # it may have been submitted before the trace
    for client, sequence, content in sorted(unknown, key=repr):
        if original := originals.get(content):
            return (
                f"{content!r:.60} appears as {client:.60}#{sequence}, which was never submitted:"
                " a command should keep its client and sequence wherever it goes, as in"
                f' "client": "{original.client:.60}", "sequence": {original.sequence}'
            )
        if isinstance(content, str) and other_spelling(content, ["noop", "nop"]):
            return f'{content!r:.60} was never submitted: the no-op is written "value": null'
    return ""


def _continues_a_run(suspect: Suspect) -> bool:
    """Return whether a node starts with records from before the log began."""
    for entry in suspect.entries():
        if type(entry.event) is ev.Promised:
            break
        if type(entry.event) is ev.Restarted and entry.event.mark:
            return True
    return False


def _commands(suspect: Suspect) -> Iterator[Command]:
    """Yield the commands in the entries that a violation involves."""
    for entry in suspect.involved:
        event = entry.event
        subject = event.body if isinstance(event, ev.Sent) else event
        values: list[Value | None] = [getattr(subject, name, None) for name in ("value", "command")]
        values += [report.value for report in getattr(subject, "reported", ())]
        for value in values:
            if value is not None:
                yield from commands_of(value)


def _identity(command: Command) -> tuple[str, int, str | bytes]:
    return command.client, command.sequence, command.value


class _Cause(NamedTuple):
    """One kind of format error.

    Attributes:
        find: returns the message if the log has this error, and otherwise "".
        kinds: the kinds of violation that the error can cause.
        spares_votes: whether votes are still counted correctly in spite of it.
    """

    find: Callable[[Suspect], str]
    kinds: tuple[str, ...]
    spares_votes: bool = True


_UNPROPOSED: Final = ("not proposed", "sent unproposed")
_UNPROMISED: Final = ("too few promises", "cites no promise", "cites undelivered")
UNCHOSEN_KINDS: Final = (
    "learned early", "applied unchosen", "decision unchosen", "sent unchosen", "answer unchosen",
)  # fmt: skip
"""The violations that consist in treating a value as chosen."""

_OTHER_VALUE: Final = (
    "two values", "number shared", "not submitted", "accepted another", "sent another",
    "report ignored", "vote altered", "learned another", "applied unchosen", "applied another",
    "learned two", "overrules chosen", "overrules choosable",
)  # fmt: skip

MISSING_LINE_KINDS: Final = (
    *_UNPROPOSED, *_UNPROMISED, *UNCHOSEN_KINDS, "not submitted", "not asked", "not sent",
    "sent before sync", "vote unrecorded", "promise unrecorded", "vote invented",
    "compaction invented", "snapshot unchosen", "out of order", "begins late",
    "overrules choosable",
)  # fmt: skip
"""The violations that consist in a missing line, which one with an unknown name may have been."""

_SUBMIT_ADVICE: Final = (
    'before a command is proposed, write "event": "submitted", "client": "C1", "sequence": 1,'
    ' "command": {"client": "C1", "sequence": 1, "value": "x"}'
)
_PROPOSE_ADVICE: Final = (
    'before its accepts, a leader should write "event": "proposed" with "instance", "number",'
    ' "value" and "promises"'
)
_PROMISE_ADVICE: Final = (
    'before its answer, an acceptor should write "event": "promised" with "number",'
    ' "from_instance", "to_instance", "reported", "compacted" and "mark"'
)
APPLY_ADVICE: Final = (
    'to have its answers checked, a leader should write "event": "applied" with "instance",'
    ' "command", "result" and "state"'
)
_COMPACT_ADVICE: Final = 'an acceptor that has dropped nothing should write "compacted": 0'

_CAUSES: Final = (
    _Cause(_no_messages, (*_UNPROMISED, *_UNPROPOSED, "not sent")),
    _Cause(_never(ev.Submitted, _SUBMIT_ADVICE), ("not submitted", "not asked")),
    _Cause(_absent_node, ("not sent", "not proposed", "learned early")),
    _Cause(_never(ev.Proposed, _PROPOSE_ADVICE), _UNPROPOSED),
    _Cause(_never(ev.Promised, _PROMISE_ADVICE), ("promise unrecorded", "overrules choosable")),
    _Cause(
        _never(ev.AcceptedValue, VOTE_ADVICE), (*UNCHOSEN_KINDS, "vote unrecorded", "vote invented")
    ),
    _Cause(_never(ev.Dropped, _COMPACT_ADVICE), ("compaction invented",)),
    _Cause(_no_deliveries, _UNPROMISED),
    _Cause(_unsent_promise, _UNPROMISED),
    _Cause(_unsynced_record, ("sent before sync",)),
    _Cause(_unsynced_vote, UNCHOSEN_KINDS),
    _Cause(_low_after, ("promise mark too low", "vote mark too low")),
    _Cause(_uncounted_restart, ("records lost",)),
    _Cause(_renamed_command, _OTHER_VALUE, spares_votes=False),
    _Cause(_absent_client, ("not submitted",)),
    _Cause(_late_submission, ("not submitted",)),
    _Cause(_late_proposal, _UNPROPOSED),
    _Cause(_late_promise, ("overrules choosable",)),
    _Cause(_late_vote, ("learned early",)),
    _Cause(_unwritten_news, UNCHOSEN_KINDS),
    _Cause(_unlisted_acceptor, ("disjoint quorums",), spares_votes=False),
    _Cause(_unmatched_delivery, ("not sent",)),
    _Cause(_unknown_receiver, ("misdelivered",)),
    _Cause(_no_final_page, ("cites partial", "too few promises")),
    _Cause(_open_interval, ("vote unrecorded",)),
    _Cause(_reports_only_in_messages, ("vote hidden",)),
    _Cause(_unapplied_duplicate, ("out of order",)),
    _Cause(_unapplied_no_op, ("out of order", "begins late")),
)
