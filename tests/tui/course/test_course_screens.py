"""What a lesson's screen shows agrees with what its text says."""

import pytest

from paxos_engine.lab import Lab
from paxos_engine.ladder.labels import DESCRIBED_KINDS
from paxos_tui.picture.columns import lay_out
from paxos_tui.picture.node_state import state_lines
from paxos_tui.timeline.lab import LabTimeline
from tests.ladder.reading import label_text, ladder_of
from tests.tui.driving import painted
from tests.tui.lab_driving import open_lab
from tests.tui.lessons import COURSE, attempt, latest_aside, lesson

REPEATED_VOTE = "deliver accept L1->A1; double accepted A1->L1; deliver accepted A1->L1"


def solved(name: str) -> Lab:
    return attempt(name, "; ".join(move for _, move in COURSE.find(name).puzzle.solution))


def log_of(lab: Lab) -> list[str]:
    return [label_text(row) for row in ladder_of([*lab.history(), *lab.entries]).rows]


def node_state(lab: Lab) -> dict[str, str]:
    """Return the lines under the nodes' names, by their titles."""
    timeline = LabTimeline(lab)
    columns = lay_out([*lab.config.leader_names, *lab.config.acceptor_names], 80, min_first=12)
    tracker = timeline.tracker(1)
    states = timeline.acceptors(1)
    lines = state_lines(
        timeline.view, tracker, states, columns, 1 << 62, single=True, rules=lab.rules
    )
    words = ("".join(part.text for part in line).split() for line in lines)
    return {title: " ".join(rest) for title, *rest in words}


@pytest.mark.parametrize("name", ["disk", "restart"])
def test_a_power_cut_does_not_claim_that_all_is_on_disk(name: str) -> None:
    (row,) = (row for row in log_of(solved(name)) if "goes down" in row)
    assert row.endswith("it loses its memory, but not what is on its disk")


def test_a_leader_without_power_has_no_number_and_then_no_votes_to_count() -> None:
    assert node_state(attempt("restart", "power-cut L2"))["number"] == "1.L1 -"
    state = node_state(attempt("restart", "power-cut L2; restart L2; claim L2"))
    assert state["accepted"].startswith("0/3 - ")


def test_another_value_under_a_used_number_is_no_repeated_accept() -> None:
    assert not [row for row in log_of(solved("restart")) if "accept again" in row]
    assert [row for row in log_of(solved("commands")) if "accept again" in row]


def test_a_repeated_vote_is_counted_as_the_leader_counts_it() -> None:
    right = COURSE.find("duplicate").lab_after(3)
    for move in REPEATED_VOTE.split("; "):
        right.do(move)
    for lab, count in ((attempt("duplicate", REPEATED_VOTE), "2/3"), (right, "1/3")):
        line = node_state(lab)["accepted"]
        assert line.startswith(count)
        assert line.endswith("L1 heard A1 twice")


def test_the_lesson_on_many_decisions_needs_two() -> None:
    found = COURSE.find("commands")
    assert {"reply #2 ordered", "reply #3 ordered"} <= set(log_of(solved("commands")))
    first = attempt("commands", "; ".join(move for _, move in found.puzzle.solution[:5]))
    assert found.unmet(first)
    assert "press s" in latest_aside(found, first).say


@pytest.mark.parametrize(
    "moves",
    [
        "deliver accept L1->*; deliver accepted *->*",
        "submit Y at L1; deliver accept L1->* instance 3; deliver accepted *->*; claim L2;"
        " deliver prepare L2->*; wait",
        "submit Y at L2; fail L1; wait; lose * *->*; wait; lose * *->*; wait",
    ],
)
def test_the_list_of_moves_names_a_message_as_the_log_does(moves: str) -> None:
    lab = COURSE.find("log").lab()
    for move in moves.split("; "):
        lab.do(move)
        log = log_of(lab)
        for choice in lab.choices():
            if choice.messages:
                is_described = choice.kind in DESCRIBED_KINDS
                name = choice.text.partition(": ")[2] if is_described else choice.kind
                assert choice.text.startswith(choice.kind)
                assert any(name in row for row in log), (choice.text, log)


EXAM_TOPICS = {
    "duel": "the round counts first",
    "log": "must be deterministic",
    "gap": "a read goes through the log",
}


@pytest.mark.slow
@pytest.mark.parametrize("answer", "123")
@pytest.mark.parametrize("name", EXAM_TOPICS)
async def test_what_exams_ask_is_on_a_page_that_fits_after_any_answer(
    name: str, answer: str
) -> None:
    session = lesson(name).session
    pages = []
    async with open_lab(session.timeline) as console:
        while not session.can_move:
            pages.append(" ".join(painted(console).split()))
            await console.keys(
                min(answer, str(len(session.choices))) if session.choices else "enter"
            )
    assert COURSE.find(name).scenario.question in pages[0]
    assert [page for page in pages if EXAM_TOPICS[name] in page]
    assert not [page for page in pages if "Press Enter for more" in page]
