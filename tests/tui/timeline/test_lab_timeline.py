"""The lab's timeline, which follows moves and undos without reading the run again."""

import contextlib
import random

import pytest

from paxos_engine.lab import Lab, LabError
from paxos_tui.picture.parts import GLYPHS
from paxos_tui.picture.plain import lines
from paxos_tui.timeline import lab_index
from paxos_tui.timeline.lab import LabTimeline
from tests.work_budget import one_in


def picture(timeline: LabTimeline) -> object:
    """Return the ladder, the votes and the verdict."""
    view = timeline.view
    cells = [view.cell(node.name, timeline.focus) for node in view.acceptors]
    rows = [*lines(timeline.header, [*timeline.log.ladder().rows], 120, GLYPHS)]
    return rows, cells, timeline.verdict


@pytest.mark.slow
@pytest.mark.parametrize("rule", one_in(3, ["own-value", "", "count-messages"]))
def test_after_any_moves_it_shows_what_a_fresh_timeline_shows(
    rule: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(lab_index, "CHECKPOINT_SPACING", 10)
    rng = random.Random(rule)
    lab = Lab(rule)
    timeline = LabTimeline(lab)

    def move() -> None:
        choice = rng.choice(lab.choices()[:2])
        verb = rng.choice(["deliver", "deliver", "deliver", "lose", "double"])
        lab.do(rng.choice([choice, *choice.messages]).move(verb))

    for _ in range(30):
        with contextlib.suppress(LabError):
            rng.choice([move, move, move, move, lab.undo, lab.take_over])()
        timeline.sync()
        assert picture(timeline) == picture(LabTimeline(lab)), lab.moves
