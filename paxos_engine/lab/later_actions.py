"""Extracts the submissions and faults after the lab's start from a trace, and repeats them."""

from collections.abc import Iterable, Iterator
from typing import Final, NamedTuple

from paxos_engine.faults.rules import FaultRules
from paxos_engine.lab.lab import Lab
from paxos_engine.lab.moves import submit_move
from paxos_engine.progress import CHUNK, Progress
from paxos_engine.roles import events as ev
from paxos_engine.roles.clients.client import PaxosClient
from paxos_engine.roles.messages import PreVote, Request
from paxos_engine.simulation.cut import LabError
from paxos_engine.trace.wording import counted

MAX_SECONDS: Final = 60
MAX_COMMANDS: Final = 2_000
"""How much of the original run is repeated."""

_CRASH_VERBS: Final = {"power cut": "power-cut", "wipe": "wipe"}

_NODE_VERBS: Final = {
    ev.NewDisk: "new-disk",
    ev.Failed: "fail",
    ev.Recovered: "recover",
    ev.Paused: "pause",
    ev.Resumed: "resume",
    ev.Restarted: "restart",
}


class _Submission(NamedTuple):
    client: str
    sequence: int
    value: str | bytes


class LaterActions:
    """The submissions, failures and partitions of a run after a cut, with their times.

    Args:
        lab: the lab at the cut.
        entries: the original run from there on.
        is_scripted: whether it is a scenario, which picks each command's leader and forces claims.
        progress: called while reading.
    """

    def __init__(
        self, lab: Lab, entries: Iterable[ev.Entry], is_scripted: bool, progress: Progress
    ) -> None:
        self._is_scripted = is_scripted
        self._suspecting: set[str] = set()  # leaders whose own timer has started a pre-vote
        self._faults = lab.faults.rules
        self._written_off = set(lab.written_off)
        self._actions: list[tuple[float, str | _Submission]] = []
        self._first_asked: dict[tuple[str, int], str] = {}  # (client, sequence) -> leader
        self._commands = 0
        self._has_user_losses = False
        self._impossible: dict[int, str] = {}  # position in `_actions` -> reason
        self._limit = self._read(entries, lab.now + MAX_SECONDS, progress)

    def repeat(self, lab: Lab, progress: Progress) -> None:
        """Repeat the actions on a fault-free network, and run until every command is answered."""
        if lab.faults.profile != "calm":
            lab.do("network calm")
        for position, (t, action) in enumerate(self._actions):
            progress(position, len(self._actions))
            # Whole milliseconds, because a message needs one to arrive.
            if (seconds := round(t - lab.now, 3)) > 0:
                lab.do(f"run-on {seconds:.3f} s")
            try:
                lab.do(action if isinstance(action, str) else self._submit_move(lab, action))
            except LabError as error:
                if not str(action).startswith("claim"):  # it may already have claimed
                    self._impossible[position] = str(error)
        lab.do("run-on")

    def notes(self) -> list[str]:
        """Return sentences on what was repeated, and what was not."""
        commands = counted(self._commands, "later command")
        others = counted(len(self._actions) - self._commands, "change")
        notes = [
            f"Both branches repeat {commands} and {others} to nodes or links, on a calm network."
        ]
        if self._is_scripted:
            notes.append("The scenario no longer holds, drops or delays any message.")
        if self._has_user_losses:
            notes.append("The messages that the user lost later on are not lost again.")
        if self._limit:
            notes.append(f"The rest of the run is left out: {self._limit}.")
        if self._impossible:
            reason = next(iter(self._impossible.values()))
            notes.append(f"{len(self._impossible):,} of them could not be repeated: {reason}.")
        return notes

    def _read(self, entries: Iterable[ev.Entry], end: float, progress: Progress) -> str:
        """Collect the actions; return why reading stopped early, or ""."""
        for done, entry in enumerate(entries):
            if done % CHUNK == 0:
                progress(self._commands, MAX_COMMANDS)
            match entry.event:
                case _ if entry.t > end:
                    return f"the limit is {MAX_SECONDS} s"
                case ev.Skipped(reason=reason):
                    return reason or f"events from {entry.seq:,} on are missing"
                case ev.Submitted(command=command) if not command.opens_session:
                    if self._commands == MAX_COMMANDS:
                        return f"the limit is {MAX_COMMANDS:,} commands"
                    self._commands += 1
                    submission = _Submission(entry.node, command.sequence, command.value)
                    self._actions.append((entry.t, submission))
                case ev.Sent(to=leader, body=Request(command)) if self._is_scripted:
                    self._first_asked.setdefault((entry.node, command.sequence), leader)
                case ev.Lost(reason=ev.BY_USER):
                    self._has_user_losses = True
                case _:
                    move = "\n".join(self._actions_for(entry.node, entry.event))
                    is_repeat = move.startswith("give-up") and self._last_action() == move
                    if move and not is_repeat:
                        self._actions.append((entry.t, move))
        return ""

    def _last_action(self) -> str | _Submission:
        return self._actions[-1][1] if self._actions else ""

    def _node_action(self, node: str, event: ev.Event) -> str:
        """Return the action for one of `_NODE_VERBS`; `new-disk` includes the next restart."""
        has_new_disk = self._last_action() == f"new-disk {node}"
        is_included = has_new_disk and isinstance(event, ev.Restarted)
        return "" if is_included else f"{_NODE_VERBS[type(event)]} {node}"

    def _actions_for(self, node: str, event: ev.Event) -> Iterator[str]:
        match event:
            case _ if type(event) in _NODE_VERBS:
                yield self._node_action(node, event)
            case ev.Crashed(kind):
                yield f"{_CRASH_VERBS.get(kind, 'crash')} {node}"
            case ev.FaultsChanged(plan):
                rules = FaultRules.from_trace(plan)
                yield from _fault_actions(self._faults, rules)
                self._faults = rules
            case ev.WrittenOff(leaders):
                if not event.by_wipe:  # the wipe itself writes the leader off
                    yield from (f"write-off {n}" for n in leaders if n not in self._written_off)
                self._written_off = set(leaders)
            case ev.Answered(instance=0, outcome="unknown"):  # the client gave up
                yield f"give-up {node}"
            case ev.Prepared(reason="on demand"):
                yield f"fill-gaps {node}"
            case ev.Suspected(reason=ev.BY_USER) if not self._is_scripted:
                yield f"claim {node}"
            case ev.Sent(body=PreVote()):
                self._suspecting.add(node)
            case ev.Prepared(reason="takeover"):
                if self._is_scripted and node not in self._suspecting:
                    yield f"claim {node}"
                self._suspecting.discard(node)

    def _submit_move(self, lab: Lab, submission: _Submission) -> str:
        client, sequence, value = submission
        if isinstance(value, bytes):
            raise LabError("a value in the lab must be text")
        role = lab.role(client)
        assert isinstance(role, PaxosClient)
        asked = self._first_asked.get((client, sequence)) or self._first_asked.get((client, 0))
        return submit_move(value, asked or role.preferred_leader, client)


def _fault_actions(before: FaultRules, after: FaultRules) -> Iterator[str]:
    """Yield the actions that turn `before` into `after`. Random faults are left out."""
    if not after.has_same_barriers(before):
        if before.is_partitioned:
            yield "heal"
        if after.groups:
            yield f"partition {after.groups_text}"
        yield from (f"cut {sender}->{to}" for sender, to in sorted(after.cuts))
    if (limit := after.bandwidth) != before.bandwidth:
        rate = f"{8 * limit.bytes_per_second:f} bit/s queue {limit.max_queued}" if limit else "off"
        yield f"bandwidth {rate}"
    if after.disk_delay != before.disk_delay or after.disk_delays != before.disk_delays:
        yield f"slow-disks {after.disk_delay:f} s"
        for node, seconds in after.disk_delays.items():
            yield f"slow-disks {seconds:f} s {node}"
