"""An explanation begins with what is selected: any row, any item of the lab, any event."""

import contextlib
import random
from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial

import pytest

from paxos_engine import ClusterView, Entry, Evidence, Explanation, Lab, explain_event
from paxos_engine.lab import LabError
from paxos_engine.ladder.rows import Row
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import KINDS
from paxos_engine.scenarios import WRONG_RULES, shipped_scenarios
from paxos_engine.scenarios.model import SINGLE_START
from paxos_engine.why.event import opening_of
from paxos_tui.console.handlers.explain import explain_choice, explain_row
from paxos_tui.timeline.lab import LabTimeline
from paxos_tui.timeline.timeline import Timeline
from tests.bundled_scenarios import played
from tests.tui.driving import finish, timeline_of
from tests.tui.lessons import COURSE
from tests.why.oracle_contents import WHOLE, Narrowing, Run
from tests.why.oracle_openings import Line, event_faults, message_faults
from tests.why.random_runs import run
from tests.why.vocabulary import is_out_of_place
from tests.work_budget import one_in

PER_KIND = 3
"""How many rows or events of each kind are asked about in one run."""

SEEDS = range(9)

OF_MESSAGES = (ev.Sent, ev.Delivered, ev.Lost, ev.Duplicated, ev.Delayed, ev.Refused)


class Examiner:
    """Asks for explanations as the console and `explain` do, and keeps the faults."""

    def __init__(self, seed: int = 0) -> None:
        self.faults: list[str] = []
        self.asked = 0
        self._rng = random.Random(seed)

    def recording(self, entries: Sequence[Entry], *, is_textbook: bool = False) -> None:
        trace = Run(entries, is_textbook=is_textbook)
        timeline = timeline_of(entries)
        timeline.log.go_to_now()
        timeline.finish_seek()
        self._rows(timeline, trace)
        for end in (self._rng.randrange(1, len(entries)), len(entries)):
            self._events(entries[:end], is_textbook)

    def lab(self, lab: Lab, *, has_past: bool = False) -> None:
        entries = [*lab.history(), *lab.entries]
        trace = Run(entries, is_textbook=lab.is_single)
        timeline = LabTimeline(lab)
        for choice in lab.choices():
            for message in choice.messages[:1] + choice.messages[-1:]:
                found = finish(explain_choice(timeline, choice, message))
                sent = trace.sent[message.envelope.id]
                self._judge(found, trace, [sent], entries[-1].seq)
            if not choice.messages:
                title = finish(explain_choice(timeline, choice, None)).title.text
                self.faults += [] if choice.text in title else [title]
        if has_past:
            self._rows(timeline, trace)
            self._events(entries, lab.is_single)

    def _rows(self, timeline: Timeline, trace: Run) -> None:
        rows = [row for row in timeline.log.lines() if isinstance(row, Row)]
        for picked in self._some(rows, lambda row: f"row {row.what} {row.kind} {row.again}"):
            timeline.log.go_to_row(picked.seq)
            timeline.finish_seek()
            row = timeline.log.selected_line()
            if row is None or row.violation is not None:
                continue  # see test_violation.py
            now = timeline.seq
            seqs = [message.seq for message in row.until(timeline.revealed_seq)] or [row.seq]
            found = finish(explain_row(timeline, row))
            late = {message.ident for message in row.messages if message.late}
            selected = [trace.at[seq] for seq in seqs]
            self._judge(found, trace, selected, now, late, narrowing_of(timeline, row))

    def _events(self, entries: Sequence[Entry], is_textbook: bool) -> None:
        trace = Run(entries, is_textbook=is_textbook)
        view = ClusterView()
        view.apply_all(entries)
        evidence = Evidence(view, entries)
        if is_textbook and not evidence.wording.is_textbook:
            return  # it is cut before the leaders have their values

        def kind_of(entry: Entry) -> str:
            if not isinstance(entry.event, OF_MESSAGES):
                return entry.event.name
            return f"{entry.event.name} {KINDS[type(trace.sent[entry.event.message].event.body)]}"

        for entry in self._some(entries, kind_of):
            self._judge(explain_event(evidence, entry), trace, [entry], entries[-1].seq)

    def _some(self, items: Iterable, kind_of: Callable) -> Iterator:
        by_kind = defaultdict(list)
        for item in items:
            by_kind[kind_of(item)].append(item)
        for alike in by_kind.values():
            yield from self._rng.sample(alike, min(PER_KIND, len(alike)))

    def _judge(
        self,
        found: Explanation,
        trace: Run,
        selected: Sequence[Entry],
        now: int,
        late=(),
        narrowing: Narrowing = WHOLE,
    ) -> None:
        self.asked += 1
        opening = opening_of(found)
        assert list(found.lines[: len(opening)]) == opening, "the background comes last"
        lines = [Line(reason.text, reason.events) for reason in opening or found.lines]
        if isinstance(selected[0].event, OF_MESSAGES):
            seqs = [entry.seq for entry in selected]
            faults = list(message_faults(trace, lines, seqs, now, late, narrowing))
        else:
            faults = list(event_faults(trace, lines, selected[0]))
        wording = found.title.wording
        faults += [
            f"out of place: {reason.text}"
            for reason in opening
            if is_out_of_place(reason.text, wording.is_textbook, wording.has_wrong_rule)
        ]
        said = " ".join(line.text for line in lines)
        self.faults += [f"event {selected[0].seq}: {fault} IN {said}" for fault in faults]


def narrowing_of(timeline: Timeline, row: Row) -> Narrowing:
    """Return what the log has kept of a row, if that is less than the ladder has."""
    whole = next(it for it in timeline.log.ladder().rows if it.seq == row.seq)
    spans = row.instances if row.instances != whole.instances else ()
    return Narrowing(row.only_commands, {at for low, high in spans for at in range(low, high + 1)})


def random_moves(examiner: Examiner, lab: Lab, rng: random.Random, count: int) -> None:
    for number in range(1, count + 1):
        choices = lab.choices()
        held = [message for choice in choices for message in choice.messages]
        node = rng.choice([*lab.config.acceptor_names, *lab.config.leader_names])
        moves = [f"claim {rng.choice(lab.config.leader_names)}", f"crash {node}\nrestart {node}"]
        moves += [choice.move() for choice in choices]
        if held and rng.random() < 0.6:
            moves = [rng.choice(held).move(rng.choice(("deliver", "deliver", "lose", "double")))]
        with contextlib.suppress(LabError):
            lab.do(rng.choice(moves))
        if number % 5 == 0:
            examiner.lab(lab, has_past=number == count)


def seeded_trace(seed: int) -> list[Entry]:
    rule = list(WRONG_RULES.values())[seed % len(WRONG_RULES)]
    rules = (rule.rules,) if seed % 5 == 4 else ()
    return run(seed, *rules, new_disks=seed % 2 == 1)


def simulated_run(seed: int, examiner: Examiner) -> None:
    examiner.recording(seeded_trace(seed))


def played_lab(seed: int, examiner: Examiner) -> None:
    lab = Lab.single(leaders=2 + seed % 3 // 2) if seed % 2 else Lab()
    random_moves(examiner, lab, random.Random(seed), 30)


def played_lesson(lesson, examiner: Examiner) -> None:
    lab = lesson.lab()
    for _, move in lesson.puzzle.solution:
        examiner.lab(lab)
        lab.do(move)
    examiner.lab(lab, has_past=True)
    random_moves(examiner, lesson.lab(), random.Random(lesson.scenario.id), 10)


def played_scenario(scenario, examiner: Examiner) -> None:
    entries = played(scenario.id, bool(scenario.wrong_rule)).entries
    examiner.recording(entries, is_textbook=scenario.start.source == SINGLE_START)


def cases(play: Callable, subjects: Iterable, name: Callable = str, marks=()) -> list:
    return [
        pytest.param(partial(play, it), id=f"{play.__name__} {name(it)}", marks=marks)
        for it in subjects
    ]


@pytest.mark.quick_one_in(54)
@pytest.mark.parametrize(
    "play",
    [
        *cases(played_lab, range(4)),
        *cases(simulated_run, SEEDS),
        *cases(played_lesson, COURSE.lessons, lambda lesson: lesson.scenario.id),
        *one_in(4, cases(played_scenario, shipped_scenarios(), lambda scenario: scenario.id)),
        *cases(played_lab, range(4, 40), marks=pytest.mark.soak),
        *cases(simulated_run, range(len(SEEDS), 120), marks=pytest.mark.soak),
    ],
)
def test_an_explanation_begins_with_what_is_selected(play: Callable[[Examiner], None]) -> None:
    examiner = Examiner()
    play(examiner)
    assert examiner.asked
    assert not examiner.faults, "\n".join(examiner.faults[:3])


@pytest.mark.slow
def test_the_seeded_runs_have_every_kind_of_message_and_event() -> None:
    events = [entry.event for seed in SEEDS for entry in seeded_trace(seed)]
    assert {type(event.body) for event in events if isinstance(event, ev.Sent)} == {*KINDS}
    assert {*ev.ALL_EVENTS} - {type(event) for event in events} <= {*map(type, UNSIMULATED)}


UNSIMULATED = (
    ev.Refused("", "127.0.0.1:9", "bad key"),
    ev.Waiting("C1", 3),
    ev.Overflowed(2),
    ev.SentOwn("m1", "L2", "gossip"),
    ev.Skipped(5),
    ev.TurnsTaken(b""),
    ev.SlowMotion(),
    ev.TimerSet("pre-vote", 0.8, 1.0, 0.5),
    ev.Violation("at most one value is chosen", ()),
)


@pytest.mark.parametrize("event", UNSIMULATED, ids=lambda event: event.name)
def test_an_event_that_no_simulator_makes_is_stated_first(event: ev.Event) -> None:
    entries = played("S01", False).entries
    node = "cluster" if isinstance(event, ev.Violation) else "L1"
    entries = [*entries, Entry(entries[-1].seq + 1, entries[-1].t, node, event)]
    view = ClusterView()
    view.apply_all(entries)
    title = explain_event(Evidence(view, entries), entries[-1]).title
    assert not list(event_faults(Run(entries), [Line(title.text, title.events)], entries[-1]))
