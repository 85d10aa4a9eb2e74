"""The table of user actions, from which key bindings, footer, palette and help are built."""

from enum import StrEnum, auto
from typing import Final, NamedTuple

from textual.binding import Binding
from textual.keys import key_to_character

from paxos_engine import PROFILES

_LABELS: Final = {
    "plus": "+",
    "minus": "-",
    "slash": "/",
    "at": "@",
    "backslash": "\\",
    "pageup": "pgup",
    "pagedown": "pgdn",
}
"""The labels that Textual cannot derive from a key's name."""


class Group(StrEnum):
    """The actions that share a handler."""

    SUBMIT = auto()
    NODES = auto()
    NETWORK = auto()
    TIME = auto()
    ENTER = auto()
    COURSE = auto()
    WHY = auto()
    LOOK = auto()
    LAB = auto()
    BRANCH = auto()
    LESSON = auto()


FAULT_GROUPS: Final = (Group.NODES, Group.NETWORK)

ON_SELECTED_NODE: Final = frozenset(
    {
        "nodes.toggle_focus",
        "nodes.crash",
        "nodes.pause",
        "nodes.new_disk",
        "nodes.write_off",
        "network.take_over",
        "why.node",
    }
)
"""The actions that concern the selected node."""

CHANGING_GROUPS: Final = (Group.SUBMIT, *FAULT_GROUPS)
"""The groups whose actions change the cluster."""

LAB_GROUPS: Final = (Group.LAB, Group.BRANCH, Group.LESSON)
"""The groups that exist only in the lab. Elsewhere their keys have the usual meaning."""

_RIGHT_IN_PREVIEW: Final = {
    Group.TIME: "event forward moment now other_rules play row rows seek speed start step"
    " violation",
    Group.LOOK: "back clear filter help lists messages next_node next_scenario next_theme"
    " node_panes palette quit redraw scenarios screenshot show_pane zoom",
    Group.COURSE: "hint lessons solution",
    Group.ENTER: "resume",
}


def reads_cursor(name: str) -> bool:
    """Return whether the result of an action depends on where the cursor stops."""
    readers = ("look.clear", "look.copy", "look.export_rows", "look.save_range")
    steps = ("time.step", "time.forward")
    lab_entries = ("enter.lab", "enter.what_if")
    return name in (*readers, *steps, *lab_entries) or resolve(name)[0] is Group.WHY


def works_in_preview(name: str) -> bool:
    """Return whether an action is right without the earlier events. Any other waits for them."""
    group, method = resolve(name)
    return method in _RIGHT_IN_PREVIEW.get(group, "").split()


def resolve(name: str) -> tuple[Group, str]:
    """Return the group and the handler method that an action's name addresses."""
    group, method = name.split(".")
    return Group(group), method


class Action(NamedTuple):
    """A user action and its key binding.

    Args:
        name: "group.method", the method that performs the action.
        keys: Textual key names, separated by commas.
        title: the name in the palette.
        help: a one-line description.
        args: the arguments for the method.
    """

    name: str
    keys: str
    title: str
    help: str
    args: tuple[str | int, ...] = ()

    @property
    def group(self) -> Group:
        """The group whose handler performs the action."""
        return resolve(self.name)[0]

    @property
    def key_label(self) -> str:
        """The first key as displayed to the user: its character if that is visible."""
        key = self.keys.split(",")[0]
        character = key_to_character(key) or ""
        is_visible = character.isprintable() and character.strip()
        return character if is_visible else _LABELS.get(key, key)

    @property
    def call(self) -> str:
        """The action string in Textual's syntax."""
        return f"do({', '.join(map(repr, (self.name, *self.args)))})"

    @property
    def binding(self) -> Binding:
        """The Textual binding. It has priority, or a list would take keys such as `end`."""
        return Binding(self.keys, self.call, self.title, show=False, priority=True)


def _toggle(node: str, keys: str) -> Action:
    kind = "acceptor" if node.startswith("A") else "leader"
    help_text = f"Fail or recover {kind} {node}"
    return Action("nodes.toggle", keys, f"fail or recover {node}", help_text, (node,))


_SUBMIT: Final = (
    Action("submit.one", "s", "submit", "Submit a value; up and down recall earlier ones"),
    Action("submit.burst", "b", "burst", "Submit many values at once"),
    Action("submit.workload", "w", "steady load", "Start or stop a steady load"),
    Action("submit.rate", "W", "load rate", "Set the rate of the steady load, and start it"),
    Action(
        "submit.give_up",
        "u",
        "give up",
        "Stop waiting for unanswered commands: their outcome stays unknown",
    ),
)

_NODES: Final = (
    *(_toggle(f"A{n}", str(n)) for n in range(1, 10)),
    _toggle("L1", "left_square_bracket"),
    _toggle("L2", "right_square_bracket"),
    Action("nodes.toggle_primary", "p", "fail primary", "Fail the primary; again: recover it"),
    Action("nodes.toggle_focus", "f", "fail node", "Fail the selected node (▸), or recover it"),
    Action(
        "nodes.crash", "C", "crash node", "Crash the selected node: it loses its memory", ("crash",)
    ),
    Action(
        "nodes.crash",
        "K",
        "power cut",
        "Cut the power of the selected node: it also loses what is not synced to disk",
        ("power cut",),
    ),
    Action(
        "nodes.crash",
        "D",
        "wipe disk",
        "Wipe the disk of the selected node, if you type yes; again: give it a new disk",
        ("wipe",),
    ),
    Action(
        "nodes.write_off",
        "F",
        "write off leader",
        "Stop waiting for snapshots of the selected leader, if it will not come back; asks first",
    ),
    Action("nodes.pause", "v", "pause node", "Pause the selected node, or resume it"),
    Action(
        "nodes.slow_disks",
        "d",
        "slow disks",
        "Make all disks slow (half a second per sync), or normal",
    ),
    Action("nodes.recover_all", "r", "recover all", "Recover every node that can be recovered"),
)

_NETWORK: Final = (
    Action(
        "network.adversary",
        "a",
        "adversary",
        "Switch the adversary on or off: a hostile network loses, delays and duplicates messages",
    ),
    Action(
        "network.next_profile",
        "A",
        "next network",
        f"Step through the network profiles: {', '.join(PROFILES)}",
    ),
    Action(
        "network.isolate",
        "x",
        "partition",
        "Isolate the primary with a minority of the acceptors; again: heal",
    ),
    Action(
        "network.partition",
        "X",
        "partition by groups",
        "Enter the groups of a partition: L1,A1,A2 | L2,A3,A4,A5",
    ),
    Action("network.heal", "h", "heal", "End every partition"),
    Action(
        "network.lose_flights",
        "L",
        "lose in flight",
        "In slow motion: lose the messages that are in flight",
    ),
    Action(
        "network.take_over",
        "percent_sign",
        "start phase 1",
        "Make another leader start phase 1: the selected one, if it follows",
    ),
    Action("network.fill_gaps", "g", "fill gaps", "Fill gaps now instead of waiting"),
    Action(
        "network.make_gap",
        "G",
        "make a gap",
        "Make a gap and stop on it, or in slow motion before it",
        ("no-op",),
    ),
)

_TIME: Final = (
    Action(
        "time.interest",
        "greater_than_sign",
        "next",
        "Go to the next notable event: a fault, an election, your value, a line of a scenario",
        (1,),
    ),
    Action(
        "time.interest", "less_than_sign", "previous", "Go to the previous notable event", (-1,)
    ),
    Action(
        "time.play",
        "space",
        "play or pause",
        "Pause, or play from here; in slow motion, stop or go on",
    ),
    Action(
        "time.forward",
        "full_stop",
        "event forward",
        "Go one event forward; in stopped or paused slow motion, to the next arrival or loss",
    ),
    Action("time.step", "right", "single event", "Always go one event forward", (1,)),
    Action("time.step", "comma,left", "event back", "Go one event back", (-1,)),
    Action("time.speed", "plus,equals_sign", "faster", "Play faster, or leave slow motion", (1,)),
    Action("time.speed", "minus", "slower", "Play slower, down to slow motion", (-1,)),
    Action("time.now", "end", "now", "Go to the present, or to the end of a recording"),
    Action("time.start", "home", "start", "Go to the start"),
    Action(
        "time.seek",
        "number_sign",
        "go to",
        "Go to an instance (4), an event (event 48) or a time (1.5s)",
    ),
    Action(
        "time.violation",
        "exclamation_mark",
        "violation",
        "Go to the event that violated an invariant, and explain it",
    ),
    Action(
        "time.other_rules",
        "R",
        "other rules",
        "Switch a scenario between its wrong rule and the right ones",
    ),
)

CHART: Final = Action(
    "look.chart",
    "T",
    "activity chart",
    "Enlarge the chart of answers, waiting times and faults to the whole run",
)

_DISPLAY: Final = (
    Action(
        "why.here",
        "enter",
        "explain",
        "Explain what is under the cursor; in an explanation: go to the event of the sentence",
    ),
    Action("why.node", "e", "explain node", "Explain the status of the selected node"),
    Action("why.wait", "E", "explain waiting", "Explain what a command is waiting for"),
    Action(
        "look.messages",
        "m",
        "messages",
        "Show the messages of a row, lost and delayed ones too, or hide them",
    ),
    Action("look.scenarios", "o", "scenarios", "Choose a scenario; escape returns from it"),
    Action("look.next_scenario", "J", "next scenario", "Jump to the next scenario or lesson"),
    Action(
        "look.about",
        "i",
        "about",
        "Describe what is running; for a scenario: its question, its answer and what was expected",
    ),
    CHART,
    Action(
        "look.filter",
        "slash",
        "filter",
        "Show only rows with these words: A1 accept, #4, pay Ann; escape shows all",
    ),
    Action("look.clear", "c", "clear", "Clear the message log; escape shows all rows again"),
    Action(
        "look.zoom", "z", "zoom", "Enlarge the message log, or the list in use, to the whole screen"
    ),
    Action(
        "look.node_panes",
        "at",
        "what each node knows",
        "Show a pane for each node on the whole screen, with only what that node knows",
    ),
    Action("look.lists", "l", "lists", "Open any list with one more letter"),
    Action("look.next_node", "n", "next node", "Select the next node", (1,)),
    Action("look.next_node", "N", "previous node", "Select the previous node", (-1,)),
    Action(
        "look.export_rows",
        "y",
        "save as text",
        "Export the message log as text and as a Mermaid diagram, and copy the text",
    ),
    Action(
        "look.save_range",
        "Y",
        "save a range",
        "Save only the rows of one instance, or of a range of instances or events",
    ),
    Action(
        "look.copy",
        "ctrl+y",
        "copy",
        "Copy the open explanation, or the row under the cursor, to the clipboard",
    ),
    Action("look.screenshot", "P", "screenshot", "Export the screen as SVG, for slides"),
    Action("look.next_theme", "t", "theme", "Change to the next theme"),
    Action(
        "look.redraw",
        "backslash",
        "redraw",
        "Redraw the screen, if another program has written over it; ctrl+l does the same",
    ),
    Action("look.help", "question_mark,f1", "help", "Explain Paxos, the keys and the signs"),
    Action(
        "look.palette",
        "colon",
        "commands",
        "Find any command or list by its name, or by what it does",
    ),
    Action("look.quit", "q", "quit", "Stop the cluster and quit; ctrl+q does so without asking"),
)

_LAB: Final = (
    Action(
        "enter.lab",
        "O",
        "open the lab",
        "Stop time at the cursor and decide what happens next; the real run is untouched",
    ),
    Action(
        "enter.what_if",
        "I",
        "what if",
        "Compare what happens with and without the messages at the cursor",
    ),
    Action(
        "enter.resume",
        "backspace",
        "return to the lab",
        "Outside the lab: return to the lab that you left",
    ),
)

_COURSE: Final = (
    Action("course.lessons", "U", "course", "Learn Paxos: choose a lesson"),
    Action("course.hint", "H", "hint", "In a lesson: show the next hint"),
    Action("course.solution", "V", "solution", "In a lesson: play the solution"),
)

ACTIONS: Final = (*_SUBMIT, *_NODES, *_NETWORK, *_TIME, *_LAB, *_COURSE, *_DISPLAY)
"""All actions, in the order of the help screen."""

NEW_DISK: Final = Action(
    "nodes.new_disk",
    "",
    "new disk",
    "Replace the lost disk of the selected node, so that it can rejoin; D does the same",
)

PALETTE_ACTIONS: Final = (
    NEW_DISK,
    Action(
        "network.make_gap",
        "",
        "make a gap: value found",
        "Let one acceptor accept X, get Y chosen after it, and fail the primary",
        ("found",),
    ),
)
"""Actions without a key, which only the command palette offers."""

SECTIONS: Final = {
    Group.SUBMIT: "submit",
    Group.NODES: "fail and recover nodes",
    Group.NETWORK: "the network",
    Group.TIME: "look back",
    Group.ENTER: "try it yourself",
    Group.COURSE: "learn",
    Group.WHY: "understand",
    Group.LOOK: "look around",
}
"""Section titles of the help screen, by group."""

QUIT_BINDING: Final = Binding("ctrl+q,ctrl+c", "leave_now", "Quit", show=False, priority=True)
"""The keys that quit from any screen."""

REDRAW_BINDING: Final = Binding("ctrl+l", "redraw", "Redraw", show=False, priority=True)
"""The key that also redraws in an input field, where a backslash is text."""

NAVIGATION_KEYS: Final = (
    ("up down j k", "Go back and forward in time, row by row; in a list: move the cursor"),
    ("pgup pgdn", "The same, by screens, a scenario's lines or a lesson's pages"),
    ("tab", "Go to the next list: the instance table, gap filling, heartbeats and others"),
    ("escape", "Close what is open; return from a scenario to the cluster"),
    ("ctrl+z", "Return to the shell; fg continues"),
    ("mouse", "Click a node, a row, a tab, or a word of the footer"),
    ("drag", "Most terminals select text with Shift and a drag"),
)
"""Help entries for the keys that widgets and screens handle themselves."""
