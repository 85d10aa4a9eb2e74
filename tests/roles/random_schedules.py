"""Runs a random schedule of deliveries, faults and commands on a `Stage`."""

from paxos_engine.roles.messages import Envelope
from tests.roles.stage import Stage

ACTIONS = ("deliver", "deliver", "deliver", "lose", "twice", "wait", "lead", "submit", "fail")


def run_actions(stage: Stage, schedule: list[tuple[str, int]]) -> None:
    """Run (action, number) pairs; the number selects the message, node or duration."""
    for act, pick in schedule:
        flying = stage.in_flight
        match act:
            case "deliver" if flying:
                stage.deliver_envelope(flying.pop(pick % len(flying)))
            case "lose" if flying:
                flying.pop(pick % len(flying))
            case "twice" if flying:
                stage.deliver_envelope(flying[pick % len(flying)])
            case "wait":
                stage.wait(pick % 500 / 1000)
            case "lead":
                stage.lead(stage.leaders[pick % len(stage.leaders)])
            case "submit":
                stage.submit(f"v{pick}")
                _ask_any_leader(stage, pick)
            case "fail":
                node = [*stage.leaders, *stage.acceptors][pick % 5]
                (stage.recover if node in stage.failed else stage.fail)(node)
            case _:
                pass


def _ask_any_leader(stage: Stage, pick: int) -> None:
    for envelope in list(stage.waiting("request")):
        stage.in_flight.remove(envelope)
        to = stage.leaders[pick % len(stage.leaders)]
        stage.in_flight.append(Envelope(envelope.id, envelope.sender, to, envelope.message))


def prefixes_are_identical(stage: Stage) -> bool:
    """Compare the leaders' histories as far as both go."""
    first, second = (stage.history(name) for name in stage.leaders[:2])
    common = min(len(first), len(second))
    return first[:common] == second[:common]
