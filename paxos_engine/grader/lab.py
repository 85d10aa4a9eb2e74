"""Plays the user's code in the lab."""

from collections.abc import Iterable

from paxos_engine.grader.counterexample import Counterexample, Move
from paxos_engine.grader.messages import CRASH
from paxos_engine.grader.program import Program
from paxos_engine.grader.roles import UserAcceptor, UserProposer, user_message
from paxos_engine.lab.choices import move_for
from paxos_engine.lab.lab import Lab
from paxos_engine.roles import events as ev
from paxos_engine.roles.assembly.config import Rules
from paxos_engine.roles.assembly.rule_set import USER_CODE, RuleSet
from paxos_engine.roles.messages import Envelope


def rules_of(program: Program) -> RuleSet:
    """Return the program as rules for a lab or a scenario."""
    shared = {"program": program, "owners": {}}
    acceptor = type("UserAcceptor", (UserAcceptor,), shared)
    leader = type("UserProposer", (UserProposer,), shared)
    classes = Rules(acceptor=acceptor, leader=leader)
    return RuleSet(USER_CODE, f"your code in {program.path.name}", classes)


def program_of(rules: RuleSet) -> Program:
    """Return the program behind a result of `rules_of`."""
    program: Program = vars(rules.classes.acceptor)["program"]
    return program


def play_counterexample(
    program: Program, counterexample: Counterexample, moves: Iterable[Move]
) -> Lab:
    """Return a lab in the counterexample's cluster, with one move for each of `moves`."""
    lab = Lab.single(
        rules_of(program), acceptors=counterexample.acceptors, leaders=counterexample.proposers
    )
    for move in moves:
        lab.do(*_actions(lab, move))
    return lab


def _actions(lab: Lab, move: Move) -> list[str]:
    if move.message == CRASH:
        return [f"power-cut {move.node}", f"restart {move.node}"]
    if not move.sender:
        return [f"claim {move.node}"]
    wanted = move.message
    if wanted.kind == "accepted":  # the cluster's votes do not carry their value
        wanted = wanted._replace(value="")
    sent = [
        Envelope(event.message, entry.node, event.to, event.body)
        for entry in lab.entries
        if isinstance(event := entry.event, ev.Sent)
        and (entry.node, event.to, user_message(event.body)) == (move.sender, move.node, wanted)
    ]
    pending = {envelope.id for envelope in lab.pending()}
    held = [envelope for envelope in sent if envelope.id in pending]
    return [move_for("deliver", held[:1]) if held else move_for("redeliver", sent[:1])]
