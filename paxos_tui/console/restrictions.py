"""Which actions are refused or not introduced yet. Keys, palette, footer and help ask here."""

from collections.abc import Sequence
from typing import Final

from paxos_tui.console.actions import CHANGING_GROUPS, Action, resolve
from paxos_tui.timeline.timeline import Timeline

READ_ONLY: Final = "This console is read-only. Attach without --readonly to change the cluster"

FOREIGN_FAULTS: Final = "Another console has set these faults. They end when it quits"

_SETS_FAULTS: Final = (
    "nodes.slow_disks",
    "network.adversary",
    "network.next_profile",
    "network.isolate",
    "network.partition",
    "network.heal",
)
"""The actions that would replace the faults of another console."""

_UNAVAILABLE: Final = {
    "enter.lab": "The lab is not available when attached: these nodes record no inputs",
    "enter.what_if": "What if is not available when attached: these nodes record no inputs",
    "nodes.write_off": "Not available when attached: set written_off in cluster.toml instead",
    "network.make_gap": "Making a gap is not available when attached. Try it in plain paxos-tui",
    "network.lose_flights": "Not available when attached: these nodes cannot be slowed",
    "network.take_over": "Not available when attached: for a takeover, fail the primary with p",
}

_ATTACHED_HELP: Final = {
    "nodes.crash": "Kill the process of the selected node with SIGKILL",
    "time.speed": "Change the speed of the playback; an attached cluster cannot be slowed",
    "look.quit": "Quit and leave the cluster running; ctrl+q does the same",
}


def refusal(timeline: Timeline, name: str, args: Sequence[object] = ()) -> str:
    """Return why action `name` cannot be used on `timeline`, without a full stop; "" if it can."""
    if not timeline.is_attached:
        return ""
    if timeline.is_read_only and resolve(name)[0] in CHANGING_GROUPS:
        return READ_ONLY
    if name == "nodes.new_disk" or (name == "nodes.crash" and "wipe" in args):
        return "Wiping is not available when attached. For a lost disk, run paxos-tui replace"
    if name in _UNAVAILABLE:
        return _UNAVAILABLE[name]
    if name in _SETS_FAULTS and timeline.has_foreign_faults:
        return FOREIGN_FAULTS
    return ""


def help_text(timeline: Timeline, action: Action) -> str:
    """Return what `action` does on `timeline`."""
    if not timeline.is_attached:
        return action.help
    if reason := refusal(timeline, action.name, action.args):
        return f"Off (read-only): {action.title}" if reason == READ_ONLY else reason
    return _ATTACHED_HELP.get(action.name, action.help)
