"""The buttons of a live cluster. Each keeps its place, and says what the next tap does."""

from typing import Final

from paxos_engine.trace.view.reachability import newest_primary
from paxos_tui.console.actions import ACTIONS, Action
from paxos_tui.console.app import PaxosApp
from paxos_tui.console.screens.main import MainScreen
from paxos_tui.live_cluster import LiveCluster
from paxos_tui.picture.status import failed_primary
from paxos_tui.timeline.player import FLIGHT_SECONDS, SPEEDS
from paxos_tui.timeline.timeline import Timeline
from paxos_tui.web.protocol import MAX_BUTTONS, Button, ButtonBar

_FIRST_KEYS: Final = "s p 1 x L % enter end - space + . w r a h @ G O ?"
"""The bar, in rows of six or four, and then the first buttons behind "more"."""


def cluster_bar(app: PaxosApp, offered: list[Button]) -> ButtonBar:
    """Return the bar for the present or the past. `offered` has a button for each usable key."""
    assert app.cluster is not None
    changing = [*_fault_buttons(app, app.cluster), *_time_buttons(app.timeline, app.main)]
    by_key = {button.key: button for button in (*offered, *changing)}
    keys = dict.fromkeys([*_FIRST_KEYS.split(), *(action.key_label for action in ACTIONS)])
    buttons = [by_key[key] for key in keys if key in by_key]
    return ButtonBar(buttons[:MAX_BUTTONS], buttons[MAX_BUTTONS:])


def _switch(key: str, turn_on: str, turn_off: str, is_on: bool) -> Button:
    return Button(key, turn_off if is_on else turn_on, is_on)


def action_button(app: PaxosApp, action: Action) -> Button:
    """Return the button of an action. One that switches a node names it, in the lab too."""
    key = action.key_label
    node = str(action.args[0]) if action.name == "nodes.toggle" else app.main.selected_node
    cluster = app.cluster if app.timeline.is_live else None
    seen = (app.timeline.latest if cluster else app.timeline.view).nodes.get(node)
    if seen is None:
        return Button(key, action.title)
    status = cluster.status(node) if cluster and node in cluster.nodes else seen.status
    if action.name in ("nodes.toggle", "nodes.toggle_focus"):
        return _switch(key, f"fail {node}", f"recover {node}", status not in ("up", "joining"))
    if action.name == "nodes.pause":
        return _switch(key, f"pause {node}", f"resume {node}", status == "paused")
    if "wipe" in action.args:
        return _switch(key, f"wipe {node}", f"new disk for {node}", seen.needs_disk)
    return Button(key, action.title)


def _fault_buttons(app: PaxosApp, cluster: LiveCluster) -> list[Button]:
    """Like the keys, these ask the cluster, since the view of a stopped one lags behind."""
    view = app.timeline.latest
    primary = failed_primary(view) or newest_primary(view.leaders)
    faults = cluster.faults
    has_follower = any(it.phase == "following" and it.status == "up" for it in view.leaders)
    return [
        _switch("p", "fail primary", f"recover {primary}", cluster.is_failed(primary))
        if primary
        else Button("p", "fail primary", is_disabled=True),
        _switch("x", "partition", "heal", faults.is_partitioned),
        _switch("w", "start load", "stop load", bool(app.submit and app.submit.has_workload)),
        _switch("a", "adversary", "calm network", faults.profile != "calm"),
        _switch("d", "slow disks", "fast disks", faults.disk_delay > 0),
        Button("h", "heal", is_disabled=not faults.is_partitioned),
        Button("%", "take over", is_disabled=not has_follower),
    ]


def _time_buttons(timeline: Timeline, main: MainScreen) -> list[Button]:
    is_now = timeline.follows
    is_slow = timeline.flight_seconds > 0
    is_fastest = not is_slow if is_now else timeline.player.speed == SPEEDS[-1]
    slower = "slow motion" if is_now and not is_slow else "slower"
    space = _switch("space", "stop" if is_slow else "pause", "go on", timeline.is_stopped)
    step = "next arrival" if is_now or timeline.is_still else "next event"
    is_on_fold = main.is_ladder_active and timeline.log.selected_fold()
    enter = "go to event" if main.why.has_focus else "open" if is_on_fold else "explain"
    return [
        Button("L", "lose flights", is_disabled=not (is_now and is_slow)),
        Button("enter", enter, is_disabled=main.why.has_focus and not main.why.event),
        Button("end", "now", is_disabled=is_now and main.table() is None),
        Button("-", slower, is_disabled=timeline.flight_seconds == FLIGHT_SECONDS[-1]),
        space if is_now else _switch("space", "play", "pause", timeline.player.playing),
        Button("+", "faster", is_disabled=is_fastest),
        Button(".", step, is_disabled=is_now and not timeline.is_still),
    ]
