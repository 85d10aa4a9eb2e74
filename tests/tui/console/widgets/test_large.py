"""A history of a million instances on the screen."""

import pytest

from paxos_engine import NOOP, ClusterView, Entry, ProposalNumber
from paxos_engine.roles.events import Learned, Skipped
from paxos_tui.picture.columns import lay_out
from paxos_tui.picture.instances import instance_row
from paxos_tui.picture.parts import Part, text_of
from tests.tui.driving import lines_of, open_trace, recorded

MILLION = 1_000_000


def history(instances: int) -> list[Entry]:
    """Return a trace with events for only the last of `instances` instances."""
    skipped = Entry(1, 0.1, "trace", Skipped(1))  # the history so far, which checks would miss
    last = Entry(2, 0.1, "L2", Learned(instances, ProposalNumber(1, 2), NOOP, "votes"))
    return [recorded("fresh")[0], skipped, last]


@pytest.mark.slow
async def test_of_a_million_instances_only_the_rows_that_are_seen_are_made() -> None:
    async with open_trace(history(MILLION), size=(160, 48)) as console:
        instances = console.pane("instances")
        node = console.pane("node")
        made: list[int] = []
        row = instances.row

        def counted(number: int, width: int) -> list[Part]:
            made.append(number)
            return row(number, width)

        instances.row = counted  # type: ignore[method-assign]
        for table, keys in ((node, ("l", "n")), (instances, ("l", "i", "pageup", "pagedown"))):
            await console.press(*keys)
            assert table.row_count() == MILLION
            assert lines_of(table)[-1].split()[0] == f"#{MILLION}", "the newest stands at the foot"
        instances.scroll_home(animate=False, immediate=True)
        await console.pilot.pause()
        assert lines_of(instances)[1].split()[0] == "#1"
        assert {0, MILLION - 1} <= set(made)
        assert len(made) < 1_000


@pytest.mark.parametrize(
    ("instance", "width", "shown"),
    [
        (99_999, 80, "#99999"),
        (123_456, 80, "…23456"),
        (123_456, 120, "#123456"),
        (987_654_321, 120, "…87654321"),
    ],
)
def test_where_the_number_of_an_instance_has_no_room_its_last_digits_are_shown(
    instance: int, width: int, shown: str
) -> None:
    view = ClusterView()
    view.apply_all(history(instance))
    columns = lay_out([node.name for node in (*view.leaders, *view.acceptors)], width)
    assert text_of(instance_row(view, instance, columns)).split()[0] == shown
