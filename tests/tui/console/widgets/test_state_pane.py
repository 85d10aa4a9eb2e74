"""The state pane gives keys the room that it has."""

import pytest
from rich.cells import cell_len

from paxos_engine import ClusterView, Entry, Header
from paxos_tui.console.widgets.state_pane import StatePane


def lines(items: dict[str, str], width: int) -> list[str]:
    """Return the heading, the row of the only leader, and those of `items`."""
    view = ClusterView()
    view.apply(Entry(0, 0.0, "cluster", Header(("A1",), ("L1",), (1, 1), "multi", 1, {})))
    view.nodes["L1"].items.update(items)
    pane = StatePane("state")
    pane.view = view
    rows = [pane.heading(width), *(pane.row(n, width) for n in range(pane.row_count()))]
    return ["".join(part.text for part in row) for row in rows]


def test_the_column_grows_with_the_keys() -> None:
    assert lines({"account:alice:eur": "1", "account:alice:usd": "2", "n": "3"}, 62) == [
        "leader or key      progress or value",
        "L1                 0 applied  -",
        "account:alice:eur  1",
        "account:alice:usd  2",
        "n                  3",
    ]


@pytest.mark.parametrize("key", ["k" * 58, "\u9375" * 29])
def test_a_long_key_takes_what_its_value_leaves(key: str) -> None:
    assert lines({key: "12"}, 62)[-1] == f"{key}  12"


def test_a_key_and_a_value_that_are_too_long_share_the_row_and_the_key_keeps_its_end() -> None:
    row = lines({f"account:{'a' * 80}:eur": "v" * 80}, 62)[-1]
    assert row == f"account:{'a' * 7}…{'a' * 11}:eur  {'v' * 28}…"
    assert cell_len(row) == 62
