"""Keeps the explanation of a waiting command true while the run goes on."""

from collections.abc import Iterable, Iterator
from itertools import takewhile

from paxos_engine.trace.pending import PendingCommand
from paxos_engine.trace.view.cluster import ClusterView
from paxos_engine.why.outdated import WAITING, after_a_while, after_the_wait
from paxos_engine.why.reason import Explanation, Reason, because, worded
from paxos_engine.why.sentences import IN_SHORT
from paxos_engine.why.unseen import with_missing_events
from paxos_engine.why.waits import command_label, first_cause, oldest_blocked, wait_title


class FollowedWait:
    """The explanation of a wait. It keeps its reasons unless a command is blocked at some time.

    Once its command is over, it turns to the oldest blocked one.

    Args:
        explanation: names the cause for which `command` waits in `view`.
        command: the pending command.
        view: the cluster at the moment that is explained.
    """

    def __init__(
        self, explanation: Explanation, command: PendingCommand, view: ClusterView
    ) -> None:
        self.explanation = explanation
        self.was_blocked = first_cause(view, command).is_blocking
        self.is_over = False
        self._command = command
        self._history = tuple(_history(explanation.lines))
        self._first_faults = _faults(view)
        self._is_first_outdated = False
        self._skipped = view.skipped  # when the command was last seen to wait

    def goes_on(self, view: ClusterView) -> bool:
        """Return whether a later `view` has a command to follow that is or was blocked."""
        return (self.was_blocked and self._is_pending(view)) or oldest_blocked(view) is not None

    def update(self, view: ClusterView) -> bool:
        """Bring `explanation` up to a later `view`, and return whether it has changed."""
        before = self.explanation
        if not self._is_pending(view) and (blocked := oldest_blocked(view)):
            self._turn_to(blocked)
        if self.is_over or (present := self._explain(view)) is None:
            return False
        if self.was_blocked:
            self.explanation = with_missing_events(worded(present, before.title.wording), view)
        elif self.is_over:  # it was only slow, so its reasons may not have been read yet
            self.explanation = after_the_wait(before)
        return self.explanation != before

    def _is_pending(self, view: ClusterView) -> bool:
        return (self._command.client, self._command.sequence) in view.pending

    def _turn_to(self, command: PendingCommand) -> None:
        self.is_over = False
        self._command = command
        self._history = (wait_title(command),)
        self._is_first_outdated = True

    def _explain(self, view: ClusterView) -> Explanation | None:
        """Return the present explanation; None while the first one holds."""
        command = self._command
        is_pending = self._is_pending(view)
        value = command_label(command)
        fields = {"client": command.client, "sequence": command.sequence, "value": value}
        if is_pending:
            self._skipped = view.skipped
        elif view.skipped == self._skipped or _is_answered(view, command):
            self.is_over = True
            return Explanation(because("waits no more", **fields))
        cause = first_cause(view, command)
        is_newly_blocked = cause.is_blocking and not self.was_blocked  # as when the logs fill up
        self._is_first_outdated |= is_newly_blocked or _faults(view) != self._first_faults
        if not self._is_first_outdated:
            return None
        self.was_blocked |= cause.is_blocking
        if not (is_pending or cause.is_blocking):  # missing events may hide its answer
            return Explanation(because("no answer seen", **fields))
        steady = [line for line in cause.lines if line.kind != "network totals"]
        title, *reasons = (*self._history, *steady)
        return Explanation(title, tuple(reasons), cause.remedy or ())


def follow_wait(explanation: Explanation, view: ClusterView) -> FollowedWait | None:
    """Return what follows `explanation`; None unless that says why a command waits in `view`."""
    wait = next((it for it in explanation.lines if it.kind in WAITING), None)
    says_why = any(_is_cause(it) or it.kind == "answer is missing" for it in explanation.lines)
    if wait is None or not says_why:
        return None
    for command in view.pending.values():
        is_meant = wait.kind == "wants session" or command.sequence == wait.given["sequence"]
        if is_meant and command.client == wait.given["client"]:
            return FollowedWait(explanation, command, view)
    return None


def _history(lines: Iterable[Reason]) -> Iterator[Reason]:
    """Yield the sentences before the cause, as far as they stay true."""
    history = takewhile(lambda line: not _is_cause(line), lines)
    yield from after_a_while(line for line in history if line.kind != "events missing")


def _is_cause(line: Reason) -> bool:
    return line.kind in IN_SHORT


def _faults(view: ClusterView) -> object:
    """Return a value that changes when a fault begins or ends."""
    standings = [(node.standing, node.is_joining) for node in view.nodes.values()]
    return view.fault_rules, standings, set(view.written_off)


def _is_answered(view: ClusterView, command: PendingCommand) -> bool:
    answered = ((answer.client, answer.sequence) for answer in view.answers)
    return (command.client, command.sequence) in answered
