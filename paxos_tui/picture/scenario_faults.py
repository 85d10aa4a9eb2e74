"""Names the faults that a scenario's narration speaks of, and that no column or row shows."""

from collections.abc import Iterable, Iterator

from paxos_engine import ClusterView
from paxos_engine.faults.rules import Link
from paxos_engine.scenarios.actions import Action, NodeAction


def scenario_faults(view: ClusterView, actions: Iterable[Action]) -> Iterator[str]:
    """Yield a phrase for each fault. `actions` are those so far, since some leave no event."""
    if links := _links(view.fault_rules.cuts):
        yield f"cut links: {' '.join(links)}"
    yield from _scripted(actions)
    for node in view.nodes.values():
        if node.status == "broken" and node.needs_disk:
            yield node.status_reason


def _links(cuts: frozenset[Link]) -> list[str]:
    """Return "L1-A2" for a link that is cut in both directions, and "L1->A2" for one."""
    links = []
    for sender, to in sorted(cuts, key=lambda pair: [_column_order(name) for name in pair]):
        if (to, sender) not in cuts:
            links.append(f"{sender}->{to}")
        elif _column_order(sender) <= _column_order(to):
            links.append(f"{sender}-{to}")
    return links


def _column_order(name: str) -> tuple[bool, str]:
    return name.startswith("A"), name


def _scripted(actions: Iterable[Action]) -> Iterator[str]:
    """Describe the clocks that are wrong, and the latest damage to each disk."""
    rates: dict[str, float] = {}
    damage: dict[str, str] = {}
    for action in actions:
        match action:
            case NodeAction(kind="clock"):
                rates |= dict.fromkeys(action.nodes, action.amount)
            case NodeAction(kind="torn write"):
                damage |= dict.fromkeys(
                    action.nodes, "the power cut of {} tore any write in progress"
                )
            case NodeAction(kind="old copy"):
                damage |= dict.fromkeys(action.nodes, "{} got an older log")
    for name, rate in rates.items():
        if rate != 1:
            yield f"the clock of {name} runs at {rate:g}x"
    yield from (text.format(name) for name, text in damage.items())
