"""Finds the step at which a log goes wrong, and the rule that it breaks.

A fault within the first slot may get its line from `guesses.py`. A command that nobody has asked
for gets it from `blame/invented.py`. Otherwise only the messages count, and no line is named.
"""

from collections import defaultdict
from typing import Final

from paxos_engine.grader.alone.rules import FirstBreach, Rule, RuleChecker
from paxos_engine.grader.blame.cause import find_cause
from paxos_engine.grader.blame.evidence import Cause, Evidence, Sent, lines_of
from paxos_engine.grader.blame.invented import invention_breach
from paxos_engine.grader.cited_rules import CitedRule, CodeRule, LogRule
from paxos_engine.grader.counterexample import Counterexample, Move, Run
from paxos_engine.grader.log.first_slot import FirstSlot, played_in_slot
from paxos_engine.grader.log.guesses import first_slot_guess
from paxos_engine.grader.messages import NO_OP, Vote, number_text, vote_in
from paxos_engine.grader.outcomes import Fault
from paxos_engine.grader.program import Program
from paxos_engine.trace.wording import counted, listed

LOG_RULES: Final[dict[Rule, CitedRule]] = {
    **{rule: rule for rule in Rule},
    Rule.ONE_VALUE: LogRule.ONE_COMMAND,
    Rule.ALLOWED_VALUE: LogRule.ALLOWED_COMMAND,
    Rule.REQUESTED_VALUE: LogRule.REQUESTED_COMMAND,
    Rule.LEARNS_CHOSEN: LogRule.APPLIES_CHOSEN,
    Rule.OWN_NUMBERS: LogRule.OWN_NUMBERS,
}
"""The rules for each node, in the words of a log."""


def log_breach(program: Program, run: Run) -> FirstBreach | None:
    """Return the first step whose messages break a rule in any slot."""
    if run.fault is Fault.UNREQUESTED_COMMAND:
        return invention_breach(Evidence(program, run.played, len(run.acceptors)))
    rules = RuleChecker(FirstSlot(program), len(run.acceptors))
    breaches = []
    for slot in run.slots or [1]:
        breach = rules.first_breach(played_in_slot(run.played, slot))
        if breach and breach.rule is not Rule.NO_ERROR:
            breaches.append(breach._replace(slot=slot))
    if breach := _first_unfounded_apply(run):
        breaches.append(breach)
    return min(breaches, key=lambda breach: breach.step, default=None)


def _first_unfounded_apply(run: Run) -> FirstBreach | None:
    """Return the first `apply` of a command of which the leader does not know that it is chosen.

    Its slot is the one in which that leader has last proposed it, or 0.
    """
    voters: dict[tuple[str, Vote], set[str]] = defaultdict(set)  # as each leader has heard
    known: set[tuple[str, str]] = set()  # by leader and command, as is `slots`
    slots: dict[tuple[str, str], int] = {}
    for count, ((node, sender, given), _, step, _) in enumerate(run.played, 1):
        for vote in filter(None, (vote_in(given), *given.votes)):
            voters[node, vote].add(sender)
            if len(voters[node, vote]) >= run.majority:
                known.add((node, vote.value))
        for message in step.messages:
            command = message.value
            if message.kind == "accept":
                slots[node, command] = message.slot
            elif message.kind == "apply" and command != NO_OP and (node, command) not in known:
                slot = slots.get((node, command), 0)
                return FirstBreach(count, slot, Rule.LEARNS_CHOSEN, message)
    return None


def log_cause(
    program: Program, counterexample: Counterexample, run: Run, breach: FirstBreach | None
) -> Cause:
    """Return the cause of a counterexample, given its replay `run` and its first `breach`."""
    fault = counterexample.fault
    if breach and fault.breaks_validity:
        cause = find_cause(Evidence(program, run.played, counterexample.acceptors), counterexample)
        return cause._replace(rule=LOG_RULES[breach.rule])
    if guess := first_slot_guess(program, counterexample, run, breach):
        return guess._replace(rule=LOG_RULES[breach.rule]) if breach and fault.is_unsafe else guess
    if fault is Fault.ERROR:
        step = run.played[-1].step
        return Cause(len(run.played), "error", step.error, lines_of(step.error_line))
    if fault is Fault.STUCK:
        return _stuck(Evidence(program, run.played, counterexample.acceptors), counterexample, run)
    # No broken rule of the proof makes a leader apply a no-op or a repeat.
    if breach is None or fault in (Fault.APPLIED_NO_OP, Fault.APPLIED_TWICE):
        return _wrongly_applied(fault, run)
    if breach.rule is Rule.LEARNS_CHOSEN and breach.step == len(run.played):
        return _wrongly_applied(fault, run)
    return _broken_rule(run, breach)


# --- unsafe counterexamples ----------------------------------------------------------------------


def _broken_rule(run: Run, breach: FirstBreach) -> Cause:
    """Describe the message with which a node breaks a rule in some slot."""
    node = run.played[breach.step - 1].move.node
    slot = breach.slot
    number = number_text(breach.message.number)
    rule = LOG_RULES[breach.rule]
    match breach.rule:
        case Rule.KEEPS_PROMISE:
            detail = (
                f"votes in slot {slot} under {number}, although it has promised a higher number"
            )
        case Rule.HIDES_NO_VOTE:
            detail = f"promises {number}, but does not report its highest vote in slot {slot}"
        case Rule.TRUE_REPORT:
            detail = f"promises {number}, and reports a vote in slot {slot} that it has not cast"
        case Rule.PROMISES_AS_ASKED:
            detail = f"promises {number}, which it was not asked for"
        case Rule.LEARNS_CHOSEN:
            detail = f"applies {breach.message.value}, although it has heard of no majority"
            detail += " that has voted for it in one slot under one number"
        case _:
            objection, rule = _objection_to_proposal(run, breach)
            command = _command_text(breach.message.value)
            detail = f"proposes {command} for slot {slot} under {number}, although {objection}"
    return Cause(breach.step, _kind_of(breach.rule), f"{node} {detail}", (), rule)


def _objection_to_proposal(run: Run, breach: FirstBreach) -> tuple[str, CitedRule]:
    """Return why a leader may not send an accept, and the rule to show with that."""
    rule = LOG_RULES[breach.rule]
    promises = _promises_before(run, breach)
    count = len({move.sender for move in promises})
    if count < run.majority:
        return f"it has {counted(count, 'promise')} for that number", CodeRule.MAJORITY_PROMISES
    if breach.rule is Rule.OWN_NUMBERS:
        return "another leader has proposed another command there under that number", rule
    if run.played[breach.step - 1].move.message.kind == "request":
        rule = LogRule.FREE_SLOT
    if breach.rule is Rule.ONE_VALUE:
        return "it has proposed another command there under that number", rule
    reports = [move for move in promises if move.message.value]
    _, acceptor, highest = max(reports, key=lambda move: move.message.voted)
    command = _command_text(highest.value)
    return f"{acceptor} has reported {command} under {number_text(highest.voted)}", rule


def _promises_before(run: Run, breach: FirstBreach) -> list[Move]:
    """Return the promises that a leader has got for a wrong accept, as its slot sees them."""
    moves = [played.move for played in played_in_slot(run.played[: breach.step], breach.slot)]
    leader = moves[-1].node
    heard = [move for move in moves if move.node == leader]
    return [move for move in heard if move.message.matches("promise", breach.message.number)]


def _wrongly_applied(fault: Fault, run: Run) -> Cause:
    """Describe the `apply` in the last step."""
    node = run.played[-1].move.node
    *earlier, command = run.log.applied[node]
    if fault is Fault.APPLIED_NO_OP:
        text = "passes None to node.apply"
        rule = LogRule.SKIPS_NO_OPS
    elif fault is Fault.APPLIED_TWICE:
        slots = [str(slot) for slot in run.slots if command in run.log.chosen.get(slot, ())]
        text = f"applies {command} again, which is chosen in {_slots_text(slots)}"
        rule = LogRule.APPLIES_ONCE
    elif fault is Fault.APPLIED_UNCHOSEN:
        text = f"applies {command}, but no majority has voted for it in one slot under one number"
        vote = run.played[-1].move.message
        if vote.kind == "accepted" and vote.value != command:
            text += f". The vote that it has just got is for {_command_text(vote.value)}"
        rule = LogRule.APPLIES_CHOSEN
    else:
        skipped = run.log.next_slot(earlier)
        text = f"applies {command} from slot {run.log.slot_of(command)}, but"
        if skipped in run.log.chosen:
            text += f" has not applied {run.log.command_in(skipped)} from slot {skipped}"
        else:
            text += f" nothing is chosen in slot {skipped} yet"
        rule = LogRule.IN_ORDER
    return Cause(len(run.played), _kind_of(fault), f"{node} {text}", (), rule)


# --- stuck counterexamples -----------------------------------------------------------------------


def _stuck(evidence: Evidence, counterexample: Counterexample, run: Run) -> Cause:
    """Return where the leader's attempts begin to stall in the way that the last one does.

    Earlier attempts may stall for a good reason, such as a number that is still too low.
    """
    leader = counterexample.lone_proposer
    last = len(run.played)
    begins = evidence.steps(leader, len(counterexample.moves) + 1, last, "timeout")
    ends = [begin - 1 for begin in begins[1:]] + [last]
    stalls = [_stall(evidence, run, leader, *span) for span in zip(begins, ends, strict=True)]
    first = stalls.pop()
    while stalls and stalls[-1].kind == first.kind:
        first = stalls.pop()
    return first


def _stall(evidence: Evidence, run: Run, leader: str, begin: int, end: int) -> Cause:
    """Return why the steps from `begin` to `end` do not finish the slot that a leader waits for."""
    slot = run.log.next_slot(run.log.applied[leader])
    accepts = [sent for sent in evidence.sent("accept", node=leader) if sent.step >= begin]
    proposals = [sent for sent in accepts if sent.step <= end and sent.message.slot == slot]
    if proposals:
        return _unfinished(evidence, proposals[-1], end)
    prepared = [sent.step for sent in evidence.sent("prepare", node=leader) if sent.step <= end]
    if accepts and not prepared:
        text = f"{leader} skips phase 1, and proposes nothing for slot {slot}"
        return Cause(begin, "slot left out", text, (), LogRule.FINISHES)
    promises = evidence.steps(leader, max(prepared, default=begin), end, "promise")
    if len({evidence.move(step).sender for step in promises}) < run.majority:
        text = f"{leader} gets no majority of promises after this timeout, nor after a later one"
        return Cause(begin, "no takeover", text, (), LogRule.OUTBIDS)
    text = f"{leader} has a majority of promises, but proposes nothing for slot {slot}"
    if slot in run.log.chosen:
        text += f", so it never applies {run.log.command_in(slot)}, which is chosen there"
        return Cause(promises[-1], "slot left out", text, (), LogRule.FINISHES)
    if any(sent.message.slot > slot for sent in accepts):
        return Cause(promises[-1], "gap", f"{text}, so the log has a gap", (), LogRule.FINISHES)
    requests = evidence.steps(leader, begin, end, "request")
    step = requests[-1] if requests else promises[-1]
    text = f"{leader} has a majority of promises, but does not propose {run.waiting(leader)[0]}"
    return Cause(step, "not proposed", text, (), LogRule.PROPOSES)


def _unfinished(evidence: Evidence, accept: Sent, end: int) -> Cause:
    """Return why a proposal on a perfect network is not applied."""
    proposal = accept.message
    vote = proposal._replace(kind="accepted")
    voters: set[str] = set()
    for step in range(accept.step, end + 1):
        node, sender, message = evidence.move(step)
        answers = evidence.played[step - 1].step.messages
        if message == proposal and vote not in answers:
            return _refused(evidence, accept, step)
        if message == vote:
            voters.add(sender)
        if len(voters) == evidence.majority:
            text = f"{node} has a majority of votes for slot {vote.slot},"
            text += f" but does not apply {vote.value}"
            rule = LogRule.APPLIES_ALL
            return Cause(step, "not applied", text, (), rule)
    return Cause(accept.step, "endless", f"{accept.node} begins an exchange that does not end", ())


def _refused(evidence: Evidence, accept: Sent, step: int) -> Cause:
    """Blame the leader if the acceptor in `step` is right to refuse, and else the acceptor."""
    acceptor = evidence.move(step).node
    number = accept.message.number
    answers = evidence.sent("promise", "accepted", node=acceptor)
    if any(sent.step < step and sent.message.number > number for sent in answers):
        text = f"{accept.node} keeps proposing under {number_text(number)}"
        text += f", although {acceptor} has promised a higher number"
        return Cause(accept.step, "low number", text, (), LogRule.OUTBIDS)
    slot = accept.message.slot
    text = f"{acceptor} does not vote for slot {slot} under {number_text(number)}"
    votes = evidence.sent("accepted", node=acceptor)
    earlier = [vote.message for vote in votes if vote.step < step and vote.message.slot == slot]
    if not earlier:
        return Cause(step, "accept refused", text, (), LogRule.VOTES)
    text += f", where it has voted for {_command_text(earlier[-1].value)}"
    text += f" under {number_text(earlier[-1].number)}"
    return Cause(step, "accept refused", text, (), CodeRule.VOTES_AGAIN)


def _kind_of(broken: Rule | Fault) -> str:
    return broken.name.lower().replace("_", " ")


def _command_text(command: str) -> str:
    return "the no-op" if command == NO_OP else command


def _slots_text(slots: list[str]) -> str:
    return f"slots {listed(slots)}" if len(slots) > 1 else f"slot {slots[0]} only"
