"""The timeline of a lab, whose end moves with every move, undo and change of branch."""

from bisect import bisect_left
from collections import deque
from collections.abc import Callable, Collection, Iterable, Sequence
from functools import partial
from typing import TYPE_CHECKING, Final

from paxos_engine import Violation, explain
from paxos_engine.checks.linearization_search import NotDecided
from paxos_engine.ladder.rounds import instances_of
from paxos_engine.progress import Progress
from paxos_engine.roles.assembly.rule_set import SOME_WRONG_RULE, RuleSet
from paxos_engine.trace.wording import counted
from paxos_tui.timeline.choice_list import ChoiceList
from paxos_tui.timeline.cursor import Cursor
from paxos_tui.timeline.lab_index import IndexSnapshot, LabIndex, LabSource
from paxos_tui.timeline.player import Narration, TimelinePlayer
from paxos_tui.timeline.timeline import CHUNK, Timeline
from paxos_tui.timeline.verdict import ONE_VALUE, SafetyVerdict

if TYPE_CHECKING:
    from paxos_engine.lab import AcceptorState, Branch, Choice, Lab
    from paxos_engine.lab.instance_tracker import InstanceTracker
    from paxos_tui.picture.user_code import CodeView

WELCOME: Final = (
    "L1 proposes X, and you are the network: deliver or lose each message."
    " Press p to fail the primary, s to submit a value, S to save, q to quit."
)

SINGLE_WELCOME: Final = (
    "L1 wants X, L2 wants Y, and you are the network. Press . to let L1 start,"
    " > to deliver a row, and T to let the next one propose."
)

ONE_PROPOSER_WELCOME: Final = (
    "L1 wants X, and you are the network. Press . to let L1 start, and > to deliver a row."
)

TRACKED_EVENTS: Final = 4_000
"""How far back the leaders' state looks for the replies that they have heard."""

FIXED_RULES: Final = "The rules cannot be changed in a lesson."


class LabTimeline(Timeline):
    """The timeline that displays a lab. Call `sync` after changing the lab.

    It keeps its own copy of what is painted, because a long move runs on a worker thread.

    Args:
        lab: the lab.
        title: the title for the top line.
        known: the index of the run that the lab continues.
        progress: called with the events read and their total; may raise to cancel.
    """

    has_clock = False
    takes_moves = True

    def __init__(
        self,
        lab: Lab,
        title: str = "lab",
        known: IndexSnapshot | None = None,
        progress: Progress | None = None,
    ) -> None:
        self.lab = lab
        self.is_single = lab.is_single
        self._source = LabSource(lab, TRACKED_EVENTS)
        self._index = LabIndex(self._source, known, lab.begins)
        super().__init__(self._source, self._index, title, follows=True)
        self.parent: Timeline | None = None  # where escape returns to
        self.on_leave: Callable[[], None] | None = None  # replaces the return to `parent`
        self.listeners: list[Callable[[], None]] = []  # called after every change
        self.task_instances: Collection[int] = ()  # the instances that a lesson's task names
        self.blamed_lines: dict[tuple[str, ...], int] = {}  # by the moves up to the blamed one
        self.given_moves: list[tuple[str, ...]] = []  # the branches that the user has not made
        self.is_busy = False  # a worker thread is changing the lab
        self.queued_moves: deque[str] = deque()
        self._choices = ChoiceList()
        self._branches: list[Branch] | None = None
        self._code: CodeView | None = None
        self.sync(progress)
        self.remark = lab.note

    @property
    def is_private(self) -> bool:
        """Whether the lab continues a cluster or a file."""
        from paxos_engine.lab.lab import origin_of  # noqa: PLC0415 - the console starts without it
        from paxos_engine.lab.save import is_built_in  # noqa: PLC0415

        origin = origin_of(self.lab)
        return origin.past is not None or not is_built_in(origin.start.source)

    def sync(self, progress: Progress | None = None) -> None:
        """Catch up with the lab, and move the cursor to its present."""
        lab = self.lab
        self.rules = self.lab.rules
        if lab.header.event != self._source.header:  # a variant counts votes in its own way
            self._source = LabSource(lab, TRACKED_EVENTS)
            self._index = LabIndex(self._source, None, lab.begins)
        shared = self._source.replace_branch(lab.entries)
        if shared < self._index.place.entry.seq:
            self._index = LabIndex(self._source, IndexSnapshot.of(self._index), shared)
        self._read_violations()
        self._index.resume()
        first = self._index.place.line
        while not self._index.at_end:
            self._index.advance(CHUNK)
            if progress is not None:
                progress(self._index.place.line - first, self._source.lines - first)
        self.cursor = Cursor(self._source, self._index, follows=True)
        self.player = TimelinePlayer(self.cursor, Narration(), self.player.speed)
        self.moves = lab.moves
        self.branch = lab.branch
        self.focus = lab.focus
        self._move_ends = [lab.begins + offset for offset in lab.offsets]
        self.log.replace_cursor(self.cursor, self._move_ends)
        self._choices_after: dict[int, list[Choice]] = {len(lab.moves): lab.choices()}
        self._earlier: Lab | None = None
        self._acceptor_changes: dict[tuple[int, int], dict[int, list[AcceptorState]]] = {}
        self._tracked: tuple[int, InstanceTracker] | None = None  # with the `seq` it has reached
        self._described: tuple[tuple[int, int], tuple[str, str, list[str]]] | None = None
        self._move_instances: dict[int, int] = {}
        self._branches = None
        self.remark = ""
        for listener in self.listeners:
            listener()

    def _read_violations(self) -> None:
        checker = self.lab.checker
        index = self._index
        found = list(zip(checker.found_at, checker.violations, strict=True))
        unchecked = checker.unchecked
        try:
            if not found and (history := self.lab.linearizability()) is not None:
                found.append((max(history.evidence, default=self._source.lines - 1), history))
        except NotDecided:
            unchecked = unchecked or "linearizability is undecided"
        # Prefer the violation of agreement: earlier violations are only its causes.
        self._violations: list[Violation] = sorted(
            (violation for _, violation in found), key=lambda violation: violation.rule != ONE_VALUE
        )
        index.set_verdict(found, unchecked, len(checker.rules))
        worst = next(iter(self._violations), None)
        if worst != index.violation:
            index.violation = worst
            describe = partial(explain, has_clients=not self.rules.is_user_code)
            index.explanation = describe(worst, checker.recent) if worst else []

    def play_moves(self, moves: Iterable[str]) -> None:
        """Have the console make `moves` one by one, slowly enough to follow."""
        self.queued_moves = deque(moves)
        if self.queued_moves:
            self.choices.select_move(self.queued_moves[0])

    # --- queries -------------------------------------------------------------------------

    @property
    def rules_played(self) -> RuleSet:
        """The rules in force, or a wrong one before them: what it did outlasts a switch."""
        lines = (line for move in self.moves for line in move.splitlines())
        was_wrong = any(line.startswith("rules ") for line in lines)
        if self.parent is not None and not self.parent.takes_moves:
            was_wrong |= bool(self.parent.rules_played.name)
        return SOME_WRONG_RULE if was_wrong and not self.rules.name else super().rules_played

    @property
    def advice(self) -> str:
        """How to leave the past, or to stop the moves that are being played."""
        if not self.follows:
            branch = ": a new move starts a branch" if self.mentions_branches else ""
            return f"This is the past{branch}. End returns."
        left = counted(len(self.queued_moves), "more move")
        return f"Playing {left}. Space skips ahead, escape stops." if self.queued_moves else ""

    @property
    def move_number(self) -> int:
        """The number of moves up to the cursor, including the one that began its row."""
        return len(self.moves) if self.follows else self._move_of(self.log.selected_seq)

    @property
    def mentions_branches(self) -> bool:
        """Whether messages may speak of branches."""
        return True

    @property
    def rule_name(self) -> str:
        """The wrong rule as the user is told it; empty under the right rules."""
        return self.rules.name

    @property
    def transcript(self) -> list[tuple[int, str]]:
        """Each move in words, placed before its events."""
        rules = RuleSet(self.rule_name).label
        from paxos_engine.lab.narration import describe_move  # noqa: PLC0415 - slow to import

        moves = map(describe_move, self.moves[: self.move_number])
        narration = [(self._move_ends[n], f"Move {n + 1}: {text}") for n, text in enumerate(moves)]
        return [(-1, f"Branch {self.branch} ({rules})."), *narration]

    @property
    def changed_after(self) -> int:
        """The last `seq` before the move at the cursor."""
        return self._move_ends[max(0, self.move_number - 1)]

    def last_move(self) -> tuple[str, str, list[str]]:
        """Return the move at the cursor, in full and briefly, and its effects; empty before any."""
        number = self.move_number
        if not number:
            return "", "", []
        if self._described is None or self._described[0] != (number, self.seq):
            from paxos_engine.lab import move_effects, narration  # noqa: PLC0415 - slow to import

            entries = self._source.between(self.changed_after, self.seq)
            effects = move_effects.describe_effects(entries, single=self.is_single)
            move = self.moves[number - 1]
            describe = narration.describe_move
            self._described = (
                (number, self.seq),
                (describe(move), describe(move, brief=True), effects),
            )
        return self._described[1]

    @property
    def shown_instance(self) -> int:
        """The instance for the nodes' state: the task's, or what the user has last looked at."""
        if self.is_single:
            return self.focus
        instance = self._pointed_instance()
        if self.task_instances and instance not in self.task_instances:
            return min(self.task_instances)
        return max(1, instance)

    def _pointed_instance(self) -> int:
        if not self.follows:
            rows = list(self.log.ladder().rows)
            earlier = reversed(rows[: self.log.selected_row(rows) + 1])
            return next((row.instances[0][0] for row in earlier if row.instances), self.focus)
        message = self.choices.message
        spans = instances_of(message.envelope.message) if message else ()
        if spans and self.choices.is_browsing:
            return spans[0][0]
        moved = (self._instance_of_move(number) for number in range(len(self.moves), 0, -1))
        return next(filter(None, moved), spans[0][0] if spans else self.focus)

    def _instance_of_move(self, number: int) -> int:
        from paxos_engine.lab import move_effects  # noqa: PLC0415 - slow to import

        if number not in self._move_instances:
            entries = self._source.between(*self._move_ends[number - 1 : number + 1])
            instance = move_effects.instance_of_move(self.moves[number - 1], entries)
            self._move_instances[number] = instance
        return self._move_instances[number]

    def tracker(self, instance: int) -> InstanceTracker:
        """Return what the leaders have heard about `instance`, up to the cursor."""
        from paxos_engine.lab import instance_tracker  # noqa: PLC0415 - slow to import

        known = self._tracked
        if known is None or (known[0], known[1].instance) != (self.seq, instance):
            entries = self._source.between(self.seq - TRACKED_EVENTS, self.seq)
            known = self.seq, instance_tracker.InstanceTracker(instance, entries)
            self._tracked = known
        return known[1]

    def _move_of(self, seq: int) -> int:
        return min(len(self.moves), bisect_left(self._move_ends, seq))

    @property
    def choices(self) -> ChoiceList:
        """The moves that are possible at the cursor."""
        number = self.move_number
        if number not in self._choices_after and (lab := self._lab_at_cursor()) is not None:
            self._choices_after[number] = lab.choices()
        self._choices.update(self._choices_after.get(number, self._choices.rows))
        return self._choices

    def acceptors(self, instance: int) -> list[AcceptorState] | None:
        """Return the acceptors' real state, or None if only the events can tell it.

        Events do not show all of it: a wrong rule may forget a vote without saying so.
        """
        end = self._move_ends[self.move_number]
        if not self.follows and any(self.seq < row.seq <= end for row in self.log.ladder().rows):
            return self._acceptors_within_move(instance)
        lab = self._lab_at_cursor()
        return lab.acceptors(instance) if lab is not None else None

    def _acceptors_within_move(self, instance: int) -> list[AcceptorState] | None:
        if self.is_busy or self.is_seeking or not self.move_number:
            return None
        key = (self.move_number, instance)
        if key not in self._acceptor_changes:
            lab = self._lab_at_cursor()
            if lab is None or not lab.wrong_rule:
                return None  # the events are complete, which saves replaying the move
            self._acceptor_changes[key] = lab.acceptor_changes(*key)
        changes = self._acceptor_changes[key]
        return next((changes[seq] for seq in reversed(changes) if seq <= self.seq), None)

    @property
    def code(self) -> CodeView | None:
        """What the user's code did in the move at the cursor; while busy, what it last showed."""
        if not self.rules.is_user_code:
            return None
        from paxos_tui.picture.user_code import CodeView  # noqa: PLC0415 - slow to import

        if (lab := self._lab_at_cursor()) is not None:
            self._code = CodeView.of(lab, self.blamed_lines.get(lab.moves, 0))
        return self._code

    def _lab_at_cursor(self) -> Lab | None:
        number = self.move_number
        if self.is_busy or self.is_seeking:
            return None
        if number == len(self.moves):
            return self.lab
        if self._earlier is None or len(self._earlier.moves) != number:
            self._earlier = self.lab.fork()
            self._earlier.rewind(number)
        return self._earlier

    @property
    def branches(self) -> Sequence[Branch]:
        """All branches, with the instances in which they differ."""
        if self._branches is None and not self.is_busy:
            self._branches = self.lab.branches()
        return self._branches or ()

    @property
    def verdict(self) -> SafetyVerdict:
        """The verdict of the lab's checker, up to the cursor."""
        for violation in self._violations:
            if self._index.violation_lines[violation.rule] <= self.cursor.place.line:
                return SafetyVerdict(violation=violation)
        index = self._index
        by_outcomes = self.rules.is_user_code or bool(self.header.variant_file)
        return SafetyVerdict(index.unchecked, rules=index.rules, by_outcomes=by_outcomes)

    # --- moving --------------------------------------------------------------------------

    def go_to_start(self) -> None:
        """Go to the moment before the first move."""
        if self.moves:
            self.go_to_event(self._source.begins)
        else:
            self.go_to_now()

    def go_to_violation(self) -> None:
        """Go to the violation that the top line names."""
        self.cursor.go_to_violation(self.violation.rule if self.violation else "")


def as_lab(timeline: Timeline) -> LabTimeline | None:
    """Return `timeline` if it takes moves, for code that needs the lab itself."""
    return timeline if isinstance(timeline, LabTimeline) else None


def welcome(lab: Lab) -> str:
    """Return the first remark for a lab that begins at a built-in start."""
    if not lab.is_single:
        return WELCOME
    return SINGLE_WELCOME if len(lab.config.leader_names) > 1 else ONE_PROPOSER_WELCOME


def index_snapshot(timeline: Timeline) -> IndexSnapshot:
    """Snapshot the index of `timeline`, for reuse by a lab that continues the run."""
    return IndexSnapshot.of(timeline.cursor.index)
