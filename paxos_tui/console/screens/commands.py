"""The command palette: its entries, most useful first, and the search in them."""

from collections.abc import Collection, Iterator
from typing import Final

from textual.command import DiscoveryHit, Hit, Hits
from textual.system_commands import SystemCommandsProvider

from paxos_tui.console.actions import ACTIONS, CHART, NEW_DISK, PALETTE_ACTIONS, Action, Group
from paxos_tui.console.lab_actions import LAB_ACTIONS
from paxos_tui.console.restrictions import refusal
from paxos_tui.console.screens.footer_actions import footer_actions
from paxos_tui.console.screens.lists import TITLES
from paxos_tui.console.view_spec import Mode, view_spec
from paxos_tui.timeline.timeline import Timeline

DESCRIPTION_SCORE: Final = 0.01
"""The score of a match in the description only, which ranks below every name match."""

_PANE_CONTENTS: Final = {
    "instances": "What each node holds in each instance",
    "ladder": "The messages between the nodes, round by round",
    "code": "Your code: the lines that just ran, and the attributes of all nodes",
    "branches": "The branches of the lab, and where they differ",
    "nodes": "A pane for each node: its promise, its instances and its last messages",
    "node": "The instances of the selected node",
    "log": "One line for each message, with its fate",
    "gaps": "Each gap, who found it and what filled it",
    "disks": "What each node has written and synced",
    "clients": "What became of the commands",
    "state": "The keys of the store, and how far each leader is",
    "hearts": "Who hears whom, and how long ago",
}


def palette_actions(timeline: Timeline, groups: Collection[Group]) -> list[Action]:
    """Return the actions of `groups`: the urgent ones, the footer's, the lists, the rest."""
    actions = [*ACTIONS, *PALETTE_ACTIONS]
    spec = view_spec(timeline)
    if spec.mode is Mode.LAB:
        replaced = {action.key_label for action in LAB_ACTIONS}
        actions = [
            *LAB_ACTIONS,
            *(action for action in ACTIONS if action.key_label not in replaced),
        ]
        lose_all = Action("network.lose_flights", "", "lose all", "Lose the messages of all rows")
        actions += [NEW_DISK, lose_all]
    lists = [
        Action("look.show_pane", "", f"show {TITLES[name]}", _PANE_CONTENTS[name], (name,))
        for name in ("instances", "ladder", *spec.side)
    ]
    lists += [CHART] if CHART in actions else []
    urgent = [action for name in _called_for(timeline) for action in actions if action.name == name]
    usual = [entry.action for entry in footer_actions(timeline) if not entry.is_pinned]
    usual = [action for action in usual if action in actions and action.name != "look.palette"]
    nodes = timeline.view.nodes
    offered = [
        action
        for action in dict.fromkeys((*urgent, *usual, *lists, *actions))
        if action.group in groups and (action.name != "nodes.toggle" or action.args[0] in nodes)
    ]
    return sorted(offered, key=lambda action: bool(refusal(timeline, action.name, action.args)))


def _called_for(timeline: Timeline) -> Iterator[str]:
    """Yield the names of the actions that explain or end what is wrong now."""
    view = timeline.latest
    nodes = (*view.leaders, *view.acceptors)
    reasons: dict[str, object] = {"time.violation": timeline.violation}
    if not timeline.is_recorded:
        reasons |= {
            "time.now": not timeline.follows,
            "nodes.recover_all": any(n.standing not in ("up", "wiped", "broken") for n in nodes),
            "nodes.new_disk": any(node.standing == "wiped" for node in nodes),
            "network.heal": view.fault_rules.is_partitioned,
            "network.adversary": view.fault_rules.has_adversary,
            "network.fill_gaps": view.open_gaps,
        }
    yield from (name for name, reason in reasons.items() if reason)


class PaletteProvider(SystemCommandsProvider):
    """Lists the commands in the app's order. Searches their names first, then descriptions."""

    async def discover(self) -> Hits:
        """Yield every command. Textual would sort them by the alphabet."""
        for name, description, callback, _ in self.app.get_system_commands(self.screen):
            yield DiscoveryHit(name, callback, help=description)

    async def search(self, query: str) -> Hits:
        """Yield the commands that match `query`."""
        named = set()
        async for hit in super().search(query):
            named.add(str(hit.text))
            yield hit
        words = query.lower().split()
        for name, description, callback, _ in self.app.get_system_commands(self.screen):
            if name not in named and all(word in f"{name} {description}".lower() for word in words):
                yield Hit(DESCRIPTION_SCORE, name, callback, help=description)
