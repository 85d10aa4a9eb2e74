"""The message by which widgets trigger the same actions as keys do."""

from textual.message import Message


class Do(Message):
    """A request to run a console action.

    Args:
        name: the action's name; see `console.actions`.
        args: the action's arguments.
    """

    def __init__(self, name: str, *args: int | str) -> None:
        super().__init__()
        self.name = name
        self.args = args
