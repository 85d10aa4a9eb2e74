"""One navigation interface for live clusters, recordings and scenarios.

A timeline is read-only: it never acts on a cluster.
"""

from collections.abc import Callable, Collection
from typing import TYPE_CHECKING, Final

from paxos_engine import (
    ClusterView,
    Entry,
    Evidence,
    Header,
    Ladder,
    Past,
    Place,
    TraceFile,
    Violation,
)
from paxos_engine.ladder.rows import NOW
from paxos_engine.progress import unfinished_percent
from paxos_engine.roles.assembly.rule_set import RIGHT_RULES, SOME_WRONG_RULE, RuleSet
from paxos_engine.roles.events import Skipped
from paxos_engine.trace.wording import counted
from paxos_engine.wire.pace import FLIGHT, REACTION, Pace
from paxos_tui.activity.series import ActivitySeries
from paxos_tui.folding.notable_commands import NotableCommands
from paxos_tui.timeline.cause_search import CauseSearch
from paxos_tui.timeline.cursor import Cursor, SeekTarget
from paxos_tui.timeline.index import RecordedIndex, TraceIndex
from paxos_tui.timeline.log import TimelineLog
from paxos_tui.timeline.player import Narration, TimelinePlayer
from paxos_tui.timeline.rereading import Steps, gather_evidence, needs_reading, read_instance
from paxos_tui.timeline.sources import Source
from paxos_tui.timeline.verdict import SafetyVerdict

if TYPE_CHECKING:
    from paxos_engine.scenarios import Scenario
    from paxos_tui.timeline.narrated_scenario import NarratedScenario

CHUNK: Final = 200
"""Entries processed between two checks of the clock."""

LIVE_CHUNK: Final = 100
"""New events that are indexed between two checks for a key."""


class Timeline:
    """A run with a cursor and playback controls.

    Args:
        source: the run's entries.
        index: the index of `source`.
        title: the title for the top line.
        narration: commentary to show during playback.
        follows: whether to start at the newest event.
    """

    is_live = False  # a cluster is running
    is_attached = False  # that cluster belongs to other processes
    is_read_only = False  # the console may not change that cluster
    has_clock = True  # time passes by itself, so there is a chart and a cluster's status
    takes_moves = False  # the user decides what happens next, with the keys of the lab
    has_fixed_rules = False
    is_single = False  # the textbook case: one instance, and no clients or elections
    rules: RuleSet = RIGHT_RULES  # as the user has chosen them; see also `rules_played`
    narrated: NarratedScenario | None = None
    pace: Pace | None = None  # only a cluster in this process can be slowed
    origin: Past | TraceFile | Scenario | None = None  # the run that a lab continues
    variant: RuleSet | None = None  # the user's file, which such a lab may run

    def __init__(
        self,
        source: Source,
        index: TraceIndex,
        title: str,
        narration: Narration | None = None,
        *,
        follows: bool = False,
    ) -> None:
        self.title = title
        self.cursor = Cursor(source, index, follows=follows)
        self.player = TimelinePlayer(self.cursor, narration or Narration())
        self.is_opening = not follows  # until the initial seek starts, or the user moves
        self.log = TimelineLog(self.cursor, is_live=self.is_live)

    # --- queries -------------------------------------------------------------------------

    @property
    def is_recorded(self) -> bool:
        """Whether the run can only be played, and not changed."""
        return not (self.is_live or self.takes_moves)

    @property
    def is_private(self) -> bool:
        """Whether the run may have a real cluster's values, so that its exports are private."""
        return True

    @property
    def reaches_no_quorum(self) -> bool:
        """Whether a quorum would need acceptors that do not answer this console."""
        return False

    @property
    def has_foreign_faults(self) -> bool:
        """Whether another console has set the faults of the network and the disks."""
        return False

    @property
    def is_behind_faults(self) -> bool:
        """Whether the newest view still lacks a fault or a recovery that was just ordered."""
        return False

    @property
    def rules_played(self) -> RuleSet:
        """The rules that explanations must allow for, also if only the trace shows a wrong one."""
        is_wrong = self.violation is not None or self.latest.has_wrong_rule
        return SOME_WRONG_RULE if is_wrong and not self.rules.name else self.rules

    @property
    def advice(self) -> str:
        """What the user can do next, if the status line should say so."""
        return ""

    @property
    def header(self) -> Header:
        """The header, which describes the run."""
        return self.cursor.source.header

    @property
    def senders(self) -> Collection[str]:
        """The nodes and clients that have sent a message."""
        return self.cursor.index.ladder.senders

    @property
    def place(self) -> Place:
        """The entry at the cursor, with its line."""
        return self.cursor.place

    @property
    def entry(self) -> Entry:
        """The entry at the cursor."""
        return self.cursor.place.entry

    @property
    def position(self) -> int:
        """The number of events up to the cursor."""
        return self.cursor.position

    @property
    def count(self) -> int:
        """The number of events known so far."""
        return self.cursor.count

    @property
    def indexed_count(self) -> int:
        """The number of events indexed so far."""
        return self.cursor.index.place.line - 1

    @property
    def follows(self) -> bool:
        """Whether the cursor follows the newest event."""
        return self.cursor.follows

    @property
    def is_slow(self) -> bool:
        """Whether the run is a live cluster in slow motion, wherever the cursor is."""
        return self.pace is not None and self.pace.flight_seconds > 0

    @property
    def is_stopped(self) -> bool:
        """Whether the user has stopped that cluster."""
        return self.pace is not None and self.pace.is_stopped

    @property
    def flight_seconds(self) -> float:
        """For how long a message travels, or will after space; 0 without slow motion."""
        if not self.follows:
            return self.player.flight_seconds
        return self.pace.flight_seconds if self.pace is not None else 0.0

    @property
    def has_slow_motion(self) -> bool:
        """Whether the cluster or the playback is set to slow motion, even if nothing moves."""
        return self.is_slow or self.flight_seconds > 0

    @property
    def is_still(self) -> bool:
        """Whether the cursor is in slow motion that is stopped or paused."""
        is_held = self.is_stopped if self.follows else not self.player.playing
        return is_held and self.flight_seconds > 0

    @property
    def flights(self) -> dict[str, float] | None:
        """The messages that are seen to travel; None unless the screen shows slow motion.

        Each id has the part of its way that the message has behind it. In the present that goes a
        little beyond 1, while its receiver takes its turn.
        """
        if self.cursor.slow_playback is not None:
            return self.cursor.slow_playback.flights
        if not (self.is_slow and self.follows):
            return None
        now = self.view.now
        messages = self.latest_ladder.in_flight_since(now - FLIGHT - REACTION)
        return {it.ident: max(0.0, now - it.t) / FLIGHT for it in messages if not it.delayed}

    @property
    def is_landing(self) -> bool:
        """Whether messages are just arriving in slow motion, so that only some are answered."""
        shares = (self.flights or {}).values()
        return not self.is_stopped and any(share >= 1 for share in shares)

    @property
    def is_flowing(self) -> bool:
        """Whether the cursor moves by itself."""
        return self.follows or self.player.playing

    @property
    def notable_commands(self) -> NotableCommands:
        """The commands that are no part of a load."""
        return self.cursor.index.milestones.commands

    @property
    def is_at_end(self) -> bool:
        """Whether the cursor is at the last known event."""
        return self.cursor.is_at_end

    @property
    def is_growing(self) -> bool:
        """Whether the run is still being written."""
        return self.cursor.source.is_growing

    @property
    def is_indexed(self) -> bool:
        """Whether every known event is indexed."""
        return self.cursor.is_indexed

    @property
    def is_waiting(self) -> bool:
        """Whether indexing waits for work in the background."""
        return bool(self.cursor.index.waits_for)

    @property
    def is_damaged(self) -> bool:
        """Whether reading has stopped at damage."""
        return bool(self.cursor.damage)

    @property
    def is_jumping(self) -> bool:
        """Whether a jump is on its way, which may end in a preview."""
        return False

    @property
    def is_seeking(self) -> bool:
        """Whether a jump or the cursor is on its way to a target."""
        return self.is_jumping or self.cursor.target is not None

    @property
    def view(self) -> ClusterView:
        """The cluster's state at the cursor."""
        return self.cursor.view

    @property
    def latest(self) -> ClusterView:
        """The cluster's state after the newest event, which actions always apply to."""
        return self.cursor.index.view

    @property
    def latest_ladder(self) -> Ladder:
        """The ladder with the newest rows, wherever the cursor is."""
        return self.cursor.index.ladder

    @property
    def activity(self) -> ActivitySeries:
        """The answers, waits and faults of the whole run, as far as it is indexed."""
        return self.cursor.index.activity

    @property
    def seq(self) -> int:
        """The sequence number of the event at the cursor."""
        return self.cursor.place.entry.seq

    @property
    def is_now(self) -> bool:
        """Whether the cursor follows the newest event or is at the end of the recording."""
        return self.cursor.follows or (not self.is_live and self.cursor.is_at_end)

    @property
    def situation(self) -> object:
        """What a message may speak of: who leads, who is down, the faults, and the run's end."""
        view = self.latest if self.is_live else self.view
        standings = [node.standing for node in (*view.leaders, *view.acceptors)]
        return view.primaries, standings, view.fault_rules, self.is_now, self.is_waiting

    @property
    def lag(self) -> float:
        """The seconds by which the index lags a running cluster."""
        return 0.0

    @property
    def seconds_back(self) -> float:
        """The distance from the cursor to the newest event, in seconds of run time."""
        return max(0.0, self.latest.now - self.view.now)

    @property
    def violation(self) -> Violation | None:
        """The first violation found so far, anywhere in the run."""
        return self.cursor.index.violation

    @property
    def explanation(self) -> list[str]:
        """The lines that explain `violation`."""
        return self.cursor.index.explanation

    @property
    def verdict(self) -> SafetyVerdict:
        """The safety verdict for the events up to the cursor."""
        index = self.cursor.index
        if any(line <= self.cursor.place.line for line in index.violation_lines.values()):
            return SafetyVerdict(violation=index.violation)
        by_outcomes = bool(self.header.variant_file)
        return SafetyVerdict(self._unchecked(), rules=index.rules, by_outcomes=by_outcomes)

    def _unchecked(self) -> str:
        """Return why the events up to the cursor are not all checked; "" if they are."""
        cursor = self.cursor
        index = self.cursor.index
        if cursor.damage and cursor.is_at_end:
            return cursor.damage
        is_missing = index.unchecked_from is not None and cursor.place.line >= index.unchecked_from
        return index.unchecked if is_missing else ""

    @property
    def notes(self) -> list[str]:
        """Status notes on seeking, indexing and trace damage, most important first."""
        cursor = self.cursor
        index = self.cursor.index
        percent = f"{unfinished_percent(index.place.line, cursor.source.lines)} %"
        notes = []
        if index.waits_for:
            notes.append(index.waits_for + (": escape cancels" if self.is_seeking else ""))
        elif cursor.target is not None:
            notes.append(self._seek_note(cursor.target))
        elif self.is_opening and not cursor.is_indexed:
            notes.append(f"looking for a violation ({percent} read)")
        elif not cursor.is_indexed:
            notes.append(f"checked {percent}")
        if cursor.damage:
            notes.append(cursor.damage)
        if index.has_unknown_events:
            notes.append("unknown events are left out")
        return notes

    def _seek_note(self, target: SeekTarget) -> str:
        return f"going to {target.label} ({self.seek_percent} %): escape cancels"

    @property
    def seek_percent(self) -> int:
        """How much of the pending seek is done."""
        return unfinished_percent(self.cursor.seek_share)

    @property
    def transcript(self) -> list[tuple[int, str]]:
        """The narration for an export: each line with the `seq` of the event that it follows."""
        return self.narrated.transcript if self.narrated is not None else []

    @property
    def changed_after(self) -> int:
        """What has changed after this `seq` is marked as new; only the lab marks anything."""
        return NOW

    @property
    def revealed_seq(self) -> int:
        """The message log shows nothing after this `seq`; only a scenario holds anything back."""
        return NOW

    @property
    def shows_answer(self) -> bool:
        """Whether the cursor is at the answer of a scenario."""
        return False

    @property
    def revealed_seconds(self) -> float | None:
        """The time after which the activity strip shows nothing, if it holds anything back."""
        return None

    def age_of(self, instance: int) -> int:
        """Return how many lines before the cursor `instance` is first named; 0 if it never is."""
        line = self.place.line
        return line - (self.cursor.index.first_line_of.get(instance) or line)

    def describe_missing(self) -> str:
        """Return a sentence on the events that are missing at the cursor; "" if there are none."""
        if self.follows:
            return ""
        following = self.cursor.peek()
        for entry in (self.entry, *(self.cursor.index.entries_at(following) if following else ())):
            if isinstance(skip := entry.event, Skipped) and skip.count:
                events = (
                    "Events are"
                    if skip.reason
                    else counted(skip.count, "event is", plural="events are")
                )
                cause = skip.reason or self._why_missing()
                return f"{events} missing here{': ' if cause else ''}{cause}."
        return ""

    def describe_reach(self) -> str:
        """Return how far back the cursor can go, and why; "" if it can go to the start."""
        return ""

    def _why_missing(self) -> str:
        return ""

    def evidence(
        self, instance: int | None = None, messages: Collection[str] = ()
    ) -> Steps[tuple[Evidence, list[Entry]]]:
        """Return the evidence at the cursor and its entries, as `gather_evidence` does."""
        gathering = gather_evidence(self.cursor, instance, messages, self.revealed_seq)
        evidence, entries = yield from gathering
        evidence.rules = self.rules_played
        return evidence, entries

    def read_evicted(self, instance: int) -> Steps[None] | None:
        """Return the steps that bring an evicted instance back, or None if there are none."""
        if not needs_reading(self.cursor, instance):
            return None
        return read_instance(self.cursor, instance)

    # --- moving --------------------------------------------------------------------------

    def halt(self) -> None:
        """Stop playback and skip the initial seek, because the user is moving the cursor."""
        self.is_opening = False
        self.cursor.slow_playback = None  # its rows end at the cursor
        if self.pace and self.follows and self.is_slow:  # the past plays as the present was seen
            self.player.follow(self.pace)
        if self.player.playing:
            self.player.toggle()

    def stop_following(self) -> None:
        """Fix the cursor at the current event while the run continues."""
        self.cursor.stop_following()

    def go_to_start(self) -> None:
        """Go to the header."""
        self.cursor.go_home()

    def go_to_event(self, seq: int) -> None:
        """Go to event `seq`."""
        self.cursor.go_to_event(seq)

    def go_to_time(self, seconds: float) -> None:
        """Go to the last event at or before `seconds`."""
        self.cursor.go_to_time(seconds)

    def go_before_selected_row(self) -> None:
        """Go to just before the selected row, so that slow motion shows its messages leave."""
        if self.log.selection and (line := self.log.selected_line()):
            self.cursor.go_to_event(max(line.seq - 1, self.log.startup_seq))

    def go_to_instance(self, instance: int) -> None:
        """Go to the first event that names `instance`."""
        self.cursor.go_to_instance(instance)

    def finish_seek(self) -> None:
        """Complete the pending seek at once."""
        self.cursor.finish_seek()

    def cancel_seek(self) -> None:
        """Give up the pending seek."""
        self.cursor.cancel_seek()

    def pop_missed_target(self) -> str:
        """Return and forget the label of a seek target that does not exist; else ""."""
        missed = self.cursor.missed
        self.cursor.missed = ""
        return missed

    def go_to_now(self) -> None:
        """Go to the present, or to the end of what is recorded, and close all folds."""
        self.log.go_to_now()

    def go_to_event_of_interest(self, step: int) -> None:
        """Go to the next notable event, or the previous one if `step` is negative."""
        if not (self.log.is_folded or self.log.filter_text):
            self.cursor.go_to_milestone(step)
        elif self.log.go_to_notable(step):
            return
        elif step < 0:
            self.go_to_start()
        elif self.is_live or self.is_indexed:
            self.go_to_now()
        else:  # the run has not been read that far
            self.cursor.go_to_milestone(step)

    def go_to_violation(self) -> None:
        """Go to the first violation."""
        self.cursor.go_to_violation()

    # --- time ----------------------------------------------------------------------------

    def seek_initial(self) -> bool:
        """Seek to the initial position; return True if more indexing is needed first."""
        if self.violation is not None:
            self.go_to_violation()
            return False
        return not self.cursor.is_indexed

    def postpone_checkpoints(self, postpone: bool) -> None:
        """Put off work that would delay a key, or allow it again. Only a live index has any."""

    def index_until(self, interrupted: Callable[[], bool]) -> None:
        """Index new events until none is left or `interrupted` says so."""
        index = self.cursor.index
        index.advance(LIVE_CHUNK)
        while not (index.at_end or interrupted()):
            index.advance(LIVE_CHUNK)

    def work_once(self) -> bool:
        """Seek or index one chunk; return whether work may remain."""
        if self.is_opening and self.cursor.target is None:
            self.is_opening = self.seek_initial()
        return self.cursor.work(CHUNK) or self.is_opening

    def play(self, elapsed: float, is_late: Callable[[], bool]) -> None:
        """Advance playback, unless it is paused.

        Args:
            elapsed: real seconds since the last call.
            is_late: whether the time for applying entries is used up.
        """
        if not self.player.playing:
            return
        line = self._violation_line()
        self.player.stop_at = line if line is not None and line > self.cursor.place.line else None
        while self.player.advance(elapsed, CHUNK):
            elapsed = 0.0
            if is_late():
                self.player.drop_lag()
                return

    def _violation_line(self) -> int | None:
        """Return the line of the violation at which playback stops, if it is indexed."""
        return min(self.cursor.index.violation_lines.values(), default=None)


class RecordedTimeline(Timeline):
    """The timeline of a recording.

    Args:
        source: the trace.
        title: the title for the top line.
        search: as for `RecordedIndex`.
    """

    def __init__(self, source: Source, title: str, search: CauseSearch | None = None) -> None:
        super().__init__(source, RecordedIndex(source, search), title)
        self.origin = source if isinstance(source, TraceFile) else None
