"""What a visitor may do. An action that is not listed here is refused."""

from typing import Final

_METHODS: Final = {
    "course": "hint lessons solution",
    "lesson": "answer back mark proceed restart scenarios skip",
    "lab": "column enter expand line message redo row run_on scroll select take_over"
    " type_move undo",
    "branch": "break_it rules save",
    "enter": "lab leave resume what_if",
    # A visitor of `serve` has no cluster, so there the next three are only moves in the lab.
    "submit": "burst give_up one rate workload",
    "nodes": "crash new_disk pause recover_all slow_disks toggle toggle_focus toggle_primary"
    " write_off",
    "network": "adversary fill_gaps heal isolate lose_flights make_gap next_profile partition"
    " take_over",
    "time": (
        "close_fold event forward interest moment now other_rules play row rows seek speed start"
        " step violation"
    ),
    "why": "here node wait",
    "look": "about back chart clear copy export_rows filter help lists messages next_node"
    " next_scenario next_theme node_panes palette quit redraw save_range scenarios screenshot"
    " show_pane zoom",
}

ALLOWED_ACTIONS: Final = frozenset(
    f"{handler}.{method}" for handler, methods in _METHODS.items() for method in methods.split()
)
"""Those that write a file in a terminal make a download instead: see `handlers.py`."""

ALLOWED_APP_ACTIONS: Final = ("do", "leave", "leave_now", "redraw", "command_palette")
"""Textual's application has more, which suspend the process or write a screenshot."""

NOT_ALLOWED: Final = "This is not available in the browser."
