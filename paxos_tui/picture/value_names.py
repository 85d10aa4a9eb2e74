"""Names the values that compete for one instance, so that no two of them read the same."""

from collections.abc import Iterable

from paxos_engine import ClusterView, Value, words
from paxos_engine.roles.values import commands_of
from paxos_tui.text import Quoted, visible


def rival_values(view: ClusterView, instance: int) -> list[Value]:
    """Return the values that nodes hold for `instance`, and the chosen ones, as they are shown."""
    held = (view.cell(node.name, instance).value for node in (*view.leaders, *view.acceptors))
    chosen = (value for _, value in view.chosen_values(instance))
    return [view.as_typed(value) for value in (*held, *chosen) if value is not None]


def owner_label(value: Value, rivals: Iterable[Value]) -> str:
    """Return "C1's" or "C1#2" if another of the `rivals` has the same text, and "" otherwise."""
    lookalikes = [rival for rival in rivals if rival != value and words(rival) == words(value)]
    if not lookalikes or not commands_of(value):
        return ""
    first = commands_of(value)[0]
    clients = {command.client for rival in lookalikes for command in commands_of(rival)}
    if first.client in clients:
        return f"{first.client}#{first.sequence}"
    return f"{first.client}'s"


def value_label(value: Value, rivals: Iterable[Value], width: int | None = None) -> Quoted:
    """Return the text of `value`, cut to `width`, after its owner if that tells it apart."""
    owner = owner_label(value, rivals)
    text = visible(words(value), width)
    return Quoted(f"{owner} {text}") if owner else text
