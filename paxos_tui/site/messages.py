"""What the page and its worker tell each other: JSON arrays of a kind and its content."""

from collections.abc import Callable

import msgspec

from paxos_tui.course.progress import Status

type Send = Callable[[str, object], None]
"""Passes a message to the page."""


class Opening(msgspec.Struct):
    """The request for a view, whose address is `#view=argument`.

    Args:
        view: its name; "file" is the last one read, "counterexample" the lab for the last verdict.
        argument: the id of a lesson or a scenario, a packed branch, or "".
        statuses: the visitor's results, by lesson id.
        last_lesson: the id of the lesson that they opened last, or "".
        is_guided: whether the live cluster comes with the guide for newcomers.
        has_touch: whether the page shows buttons.
    """

    view: str
    argument: str = ""
    statuses: dict[str, Status] = {}
    last_lesson: str = ""
    is_guided: bool = False
    has_touch: bool = False
