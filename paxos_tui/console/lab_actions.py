"""The actions that exist only in the lab. There they take precedence over those in `actions.py`."""

from typing import Final

from paxos_tui.console.actions import Action

LAB_ACTIONS: Final = (
    Action("lab.message", "full_stop", "deliver", "Deliver the selected message", ("deliver",)),
    Action(
        "lab.row",
        "greater_than_sign",
        "deliver row",
        "Deliver every message of the selected row; on the wait row: wait for the next timer",
        ("deliver",),
    ),
    Action("lab.message", "l", "lose", "Lose the selected message", ("lose",)),
    Action("lab.row", "L", "lose row", "Lose every message of the row", ("lose",)),
    Action(
        "lab.message",
        "asterisk",
        "duplicate",
        "Duplicate the selected message; the copy is marked with *",
        ("double",),
    ),
    Action("lab.take_over", "T", "take over", "Make another leader start phase 1"),
    Action(
        "lab.run_on",
        "space",
        "run on",
        "Deliver everything until all commands are answered, for at most ten seconds",
    ),
    Action("lab.type_move", "M", "type a move", "Type any move, such as cut L1->A2"),
    Action("lab.undo", "backspace", "undo", "Undo the last move"),
    Action("lab.redo", "Z,ctrl+r", "redo", "Make the undone move again; ctrl+r does the same"),
    Action("lab.expand", "m", "single messages", "List the row's messages, or hide them"),
    Action(
        "lab.enter",
        "enter",
        "explain",
        "Explain the selected message; in the list of branches: switch to that branch",
    ),
    Action("branch.rules", "R", "other rules", "Make the same moves under other rules"),
    Action(
        "branch.break_it",
        "B",
        "break it",
        "Choose a wrong rule, search for a violation from here, and play it",
    ),
    Action("branch.save", "S", "save", "Save this branch as a scenario"),
    Action("look.lists", "semicolon", "lists", "Open any list with one more letter"),
)
"""The lab's actions, in the order of the help screen."""

SELECTION_ACTIONS: Final = (
    Action("lab.line", "up,k", "", "", (-1,)),
    Action("lab.line", "down,j", "", "", (1,)),
    Action("lab.column", "left", "", "", (-1,)),
    Action("lab.column", "right", "", "", (1,)),
)
"""The arrow keys, which in the lab select a message."""

LAB_NAVIGATION_KEYS: Final = (
    ("up down", "Select a row. Above the first row is the past, where a move starts a branch"),
    ("left right", "Select a message"),
    ("fault keys", "They work as in a cluster, without confirmations"),
    ("tab", "List the branches, and the instances in which they differ"),
    ("escape", "Leave the lab"),
    ("mouse", "Click a message or a row to select it; double-click to deliver it"),
)
"""Further help entries for the lab."""
