"""Finds the step at which a log goes wrong, and the rule that it breaks.

A fault within the first slot is one of the first exercise, so `blame` finds its line. For a fault
between slots, only the messages count, and no line is named.
"""

from __future__ import annotations

from itertools import takewhile
from typing import Final

from paxos_engine.grader.alone.rules import Breach, Rule, RuleChecker
from paxos_engine.grader.blame.cause import find_cause
from paxos_engine.grader.blame.evidence import Cause, Evidence, Sent, lines_of
from paxos_engine.grader.blame.trail import Point
from paxos_engine.grader.log.first_slot import FirstSlot, played_in_slot
from paxos_engine.grader.outcomes import Fault
from paxos_engine.grader.program import Program
from paxos_engine.grader.steps import NO_OP, TIMEOUT, number_text
from paxos_engine.grader.story import Run, Story
from paxos_engine.trace.wording import counted, listed

LOG_RULES: Final = {rule: str(rule) for rule in Rule} | {
    Rule.ONE_VALUE: "a leader proposes one command for a number and a slot",
    Rule.ALLOWED_VALUE: "a leader proposes for a slot only what a majority of promises allows",
    Rule.LEARNS_CHOSEN: "a leader applies only what a majority has voted for in one slot",
    Rule.OWN_NUMBERS: "leaders share no number",
}
"""The rules for each node, in the words of a log."""

FREE_SLOT: Final = "a new command gets a slot that no promise reports and no proposal uses"
IN_ORDER: Final = "a leader applies the slots in their order, and waits at an open one"
OUTBIDS: Final = "a leader that is refused tries again with a higher number"
FINISHES: Final = "a new leader proposes each unfinished slot again, and the no-op for a gap"

_SLOT_CHOICES: Final = ("proposes again", "report ignored", "wrong report", "no quorum")
"""Kinds of cause that are about when and where to put a new command, if a request sets them off."""


class _SlotEvidence(Evidence):
    """The first slot of a story. A leader may count its promises before a request comes."""

    learn, learns = "apply", "applies"

    def ran(self, sent: Sent) -> list[Point]:
        points = super().ran(sent)
        if self.move(sent.step).message[0] == "request":
            promises = self.steps(sent.node, 1, sent.step, "promise")
            for step in promises[::-1]:
                if sent.message not in self.without(sent, [step]):
                    return [*self.trail(sent.node).of(step), *points]
        return points


def log_breach(program: Program, run: Run) -> tuple[int, int, Breach] | None:
    """Return the first step whose messages break a rule in any slot, followed by that slot."""
    rules = RuleChecker(FirstSlot(program), len(run.acceptors))
    found = ((slot, rules.first_breach(played_in_slot(run.played, slot))) for slot in run.slots)
    return min(((each[0], slot, each[1]) for slot, each in found if each), default=None)


def log_cause(program: Program, story: Story, run: Run) -> Cause:
    """Return the cause of a story that has been played in `run`."""
    if cause := _within_first_slot(program, story, run):
        return cause
    if story.fault is Fault.ERROR:
        step = run.played[-1].step
        return Cause(len(run.played), "error", step.error, lines_of(step.error_line))
    if story.fault is Fault.STUCK:
        return _stuck(Evidence(program, run.played, story.acceptors), story, run)
    if breach := log_breach(program, run):
        return _broken_rule(run, *breach)
    return _wrongly_applied(story.fault, run)


def _within_first_slot(program: Program, story: Story, run: Run) -> Cause | None:
    if run.slots not in ([], [1]) or story.fault in (Fault.APPLIED_NO_OP, Fault.APPLIED_TWICE):
        return None
    if story.fault is Fault.STUCK and (
        run.log.applied[story.alone[0]] or run.log.chosen.get(1) == [NO_OP]
    ):
        return None
    played = played_in_slot(run.played, 1, with_applied=True)
    evidence = _SlotEvidence(FirstSlot(program), played, story.acceptors)
    cause = find_cause(evidence, story)
    found = evidence.rules.first_breach(played) if story.fault.is_unsafe else None
    if story.fault is Fault.STUCK:
        # Unlike a proposer, a leader may keep its number at a timeout, and needs a request.
        prepares = evidence.sent("prepare", node=story.alone[0])
        begin = evidence.steps(story.alone[0], 1, len(played), TIMEOUT[0])[-1]
        keeps_number = bool(prepares) and prepares[-1].step < begin
        return None if keeps_number or cause.kind == "no accept" else cause
    if found is None:
        return cause
    if cause.kind in _SLOT_CHOICES and evidence.move(found[0]).message[0] == "request":
        return None
    return cause._replace(rule=LOG_RULES[found[1].rule])


def _broken_rule(run: Run, step: int, slot: int, breach: Breach) -> Cause:
    node, _, given = run.played[step - 1].move
    rule, (_, number, *_, command) = breach
    name, text = number_text(number), LOG_RULES[rule]
    if rule is Rule.KEEPS_PROMISE:
        detail = f"votes in slot {slot} under {name}, although it has promised a higher number"
    elif rule is Rule.HIDES_NO_VOTE:
        detail = f"promises {name}, but does not report its highest vote in slot {slot}"
    elif rule is Rule.TRUE_REPORT:
        detail = f"promises {name}, and reports a vote in slot {slot} that it has not cast"
    elif rule is Rule.PROMISES_AS_ASKED:
        detail = f"promises {name}, which it was not asked for"
    else:
        detail = f"proposes {_command_text(command)} for slot {slot} under {name}, although"
        heard = [each.move for each in played_in_slot(run.played[:step], slot)]
        promises = [m for m in heard if m.node == node and m.message[:2] == ("promise", number)]
        reports = [move for move in promises if move.message[3] is not None]
        if (count := len({move.sender for move in promises})) < run.majority:
            detail += f" it has {counted(count, 'promise')} for that number"
        elif rule is Rule.OWN_NUMBERS:
            detail += " another leader has proposed another command there under that number"
        else:
            text = FREE_SLOT if given[0] == "request" else text
            if rule is Rule.ONE_VALUE:
                detail += " it has proposed another command there under that number"
            else:
                _, sender, (*_, voted, reported) = max(reports, key=lambda move: move.message[2])
                detail += (
                    f" {sender} has reported {_command_text(reported)} under {number_text(voted)}"
                )
    return Cause(step, rule.name.lower().replace("_", " "), f"{node} {detail}", (), text)


def _wrongly_applied(fault: Fault, run: Run) -> Cause:
    node = run.played[-1].move.node
    *earlier, command = run.log.applied[node]
    if fault is Fault.APPLIED_NO_OP:
        text, rule = "passes None to node.apply", "a leader skips no-ops"
    elif fault is Fault.APPLIED_TWICE:
        slots = [str(slot) for slot in run.slots if command in run.log.chosen.get(slot, ())]
        text = f"applies {command} again, which is chosen in {_slots_text(slots)}"
        rule = "a leader applies a command once, even if it is in several slots"
    elif fault is Fault.APPLIED_UNCHOSEN:
        text = f"applies {command}, but no majority has voted for it in one slot under one number"
        rule = LOG_RULES[Rule.LEARNS_CHOSEN]
    else:
        slot = run.log.next_slot(earlier)
        text, rule = f"applies {command} from slot {run.log.slot_of(command)}, but", IN_ORDER
        if slot in run.log.chosen:
            text += f" has not applied {run.log.chosen[slot][0]} from slot {slot}"
        else:
            text += f" nothing is chosen in slot {slot} yet"
    return Cause(len(run.played), fault.name.lower().replace("_", " "), f"{node} {text}", (), rule)


def _stuck(evidence: Evidence, story: Story, run: Run) -> Cause:
    """Return the first of the stalls that last: an early attempt may be refused with reason."""
    leader, end = story.alone[0], len(run.played)
    begins = evidence.steps(leader, len(story.moves) + 1, end, TIMEOUT[0])
    ends = [begin - 1 for begin in begins[1:]] + [end]
    stalls = [_stall(evidence, run, leader, *span) for span in zip(begins, ends, strict=True)]
    return list(takewhile(lambda stall: stall.kind == stalls[-1].kind, reversed(stalls)))[-1]


def _stall(evidence: Evidence, run: Run, leader: str, begin: int, end: int) -> Cause:
    """Follow the slot that the leader waits for in the end through one attempt."""
    slot = run.log.next_slot(run.log.applied[leader])
    accepts = evidence.sent("accept", node=leader)
    if own := [each for each in accepts if begin <= each.step <= end and each.message[2] == slot]:
        return _unfinished(evidence, own[-1], end)
    since = [each.step for each in evidence.sent("prepare", node=leader) if each.step <= end]
    promises = evidence.steps(leader, max(since, default=begin), end, "promise")
    if len({evidence.move(step).sender for step in promises}) < run.majority:
        text = f"{leader} gets no majority of promises after this timeout, nor after a later one"
        return Cause(begin, "no takeover", text, (), OUTBIDS)
    text = f"{leader} has a majority of promises, but proposes nothing for slot {slot}"
    if slot in run.log.chosen:
        text += f", so it never applies {run.log.chosen[slot][0]}, which is chosen there"
        return Cause(promises[-1], "slot left out", text, (), FINISHES)
    if any(each.step >= begin and each.message[2] > slot for each in accepts):
        return Cause(promises[-1], "gap", f"{text}, so the log has a gap", (), FINISHES)
    step = (evidence.steps(leader, begin, end, "request") or promises)[-1]
    text = f"{leader} has a majority of promises, but does not propose {run.waiting(leader)[0]}"
    return Cause(step, "not proposed", text, (), "a leader proposes what it has not applied")


def _unfinished(evidence: Evidence, accept: Sent, end: int) -> Cause:
    """Return why a proposal on a perfect network is not applied."""
    _, number, slot, command = accept.message
    voters: set[str] = set()
    for step in range(accept.step, end + 1):
        (node, sender, message), _, done, _ = evidence.played[step - 1]
        if message == accept.message and all(sent[0] != "accepted" for sent, _ in done.sent):
            said = evidence.sent("promise", "accepted", node=node)
            if any(each.step < step and each.message[1] > number for each in said):
                text = f"{accept.node} keeps proposing under {number_text(number)}"
                text += f", although {node} has promised a higher number"
                return Cause(accept.step, "low number", text, (), OUTBIDS)
            text = f"{node} does not vote for slot {slot} under {number_text(number)}"
            rule = "an acceptor votes unless it has promised a higher number"
            return Cause(step, "accept refused", text, (), rule)
        if message == ("accepted", number, slot, command):
            voters.add(sender)
        if len(voters) == evidence.majority:
            text = f"{node} has a majority of votes for slot {slot}, but does not apply {command}"
            rule = "a leader applies every chosen command, and passes over no-ops and repeats"
            return Cause(step, "not applied", text, (), rule)
    return Cause(accept.step, "endless", f"{accept.node} begins an exchange that does not end", ())


def _command_text(command: str) -> str:
    return "the no-op" if command == NO_OP else command


def _slots_text(slots: list[str]) -> str:
    return f"slots {listed(slots)}" if slots[1:] else f"slot {slots[0]} only"
