"""The data model of a scenario: setup, steps, narration and expectations."""

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from enum import StrEnum
from typing import Final, Literal

from paxos_engine.roles.acceptor import PAGE_BYTES
from paxos_engine.roles.assembly.rule_set import USER_CODE, RuleSet, is_variant_name
from paxos_engine.scenarios.actions import Action, SwitchRules
from paxos_engine.scenarios.patterns import EventPattern, MessagePattern

RuleScope = Literal["both", "right", "wrong"]
"""Whether a step or aside applies under the right rules, the wrong rule, or both."""

Subject = Literal["votes", "time"]
"""What a story is about: promises and votes, or heartbeats and waiting."""

DEFAULT_START: Final = "lab"
SINGLE_START: Final = "single"
BUILT_IN_STARTS: Final = (DEFAULT_START, SINGLE_START)
"""The values of `from` that name the two starts of `paxos-tui lab`."""

DEFAULT_STEP_TIMEOUT: Final = 30.0
"""Default time that a step waits for its trigger, in virtual seconds."""


class Feature(StrEnum):
    """A part of the screen, or a group of keys, that a step of a lesson can introduce."""

    NODE_STATE = "node state"
    MESSAGE_LOG = "message log"
    CHECKER = "checker"
    LOSING = "losing"
    EXPLANATIONS = "explanations"
    TAKEOVER = "takeover"
    BRANCHES = "branches"
    POWER_CUTS = "power cuts"
    DUPLICATES = "duplicates"
    INSTANCES = "instances"
    INSTANCE_TABLE = "instance table"
    SUBMITTING = "submitting"
    FAILURES = "failures"
    NEW_DISKS = "new disks"


@dataclass(frozen=True, slots=True)
class Quiet:
    """A trigger that fires when no message is in flight, not counting held messages."""


@dataclass(frozen=True, slots=True)
class Elapsed:
    """A trigger that fires after `seconds` of virtual time."""

    seconds: float


type Trigger = EventPattern | Quiet | Elapsed
"""The condition that a step waits for."""


@dataclass(frozen=True, slots=True)
class Setup:
    """The cluster's configuration before the first step: the `[start]` table.

    The key `from` of a file is called `source` here.

    Args:
        acceptors: the number of acceptors, from 1 to 9. They are called A1, A2 and so on.
        leaders: the number of leaders, from 1 to 9: L1, L2 and so on.
        clients: the number of clients, from 1 to 9: C1, C2 and so on.
        mode: "multi", or "classic" to run both phases for each command.
        election: "number" or "port": whether the leader with the higher proposal number wins, or
            the one with the higher port.
        seed: the seed for the random delays of the roles.
        phase1: the quorum size of phase 1; a majority by default.
        phase2: the quorum size of phase 2; a majority by default. The sum of both must exceed
            `acceptors`.
        primary: the leader that is elected, and opens all client sessions, before the first step.
        timers: whether timers fire. Without them, elections, heartbeats, retransmissions,
            retries, gap filling and catch-up happen only if a step triggers them.
        pipeline: the maximum number of instances that a primary has in flight.
        batch: the maximum number of commands per instance.
        thrifty: send an accept to a quorum first, and to the others only after a timeout.
        distinguished: acceptors send votes only to the proposer, which announces decisions.
        in_order: each client's commands take effect in the order of submission.
        snapshot_every: the number of instances between snapshots.
        page_bytes: the bytes of votes in one page of a promise. With 1, each vote gets a page.
        first_round: the round with which the leaders' proposal numbers begin.
        latency: the seconds that a message takes.
        hold: the messages to hold from the first step on.
        source: the run that the steps continue as moves of the lab: "lab", "single", a scenario
            or a recording.
        at: the number of the event at which that run stops.
        after: the step after which that run stops, if it is a scenario.
        wrong: whether that scenario runs under its wrong rule.
        edition: the edition of that scenario, if it is built in. Only S13 has a second one.
        revision: the revision of the protocol that the nodes run. Name the current one in a new
            file: without this key, a file runs revision 3, or that of your file in `from`.
    """

    acceptors: int = 3
    leaders: int = 2
    clients: int = 1
    mode: str = "multi"
    election: str = "number"
    seed: int = 0
    phase1: int = 0
    phase2: int = 0
    primary: str = ""
    timers: bool = False
    pipeline: int = 64
    batch: int = 1
    thrifty: bool = False
    distinguished: bool = False
    in_order: bool = field(default=False, kw_only=True)
    snapshot_every: int = 10_000
    page_bytes: int = field(default=PAGE_BYTES, kw_only=True)
    first_round: int = field(default=1, kw_only=True)
    latency: float = 0.001
    hold: tuple[MessagePattern, ...] = ()
    source: str = ""
    at: int | None = None
    after: int | None = None
    wrong: bool = False
    edition: int = 1
    revision: int | None = None


@dataclass(frozen=True, slots=True)
class Prediction:
    """A question that a lesson asks before a step. The first of the choices is right.

    `replies` is empty, or says for each choice why it is right or wrong.
    """

    ask: str
    choices: tuple[str, ...]
    replies: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class ScenarioStep:
    """One step: wait for a trigger, show the narration, and run the actions.

    Args:
        line: the line number in the file.
        when: the trigger; None to run immediately.
        say: the narration; may be empty.
        do: the actions, in order.
        within: the timeout for the trigger, in virtual seconds.
        under: the rules under which the step applies.
        prediction: the question that a lesson asks before this step, if any.
        paragraphs: the narration as a lesson shows it, split at its empty lines.
        introduces: what a course hides until this step.
    """

    line: int
    when: Trigger | None
    say: str
    do: tuple[Action, ...]
    within: float = DEFAULT_STEP_TIMEOUT
    under: RuleScope = "both"
    prediction: Prediction | None = None
    paragraphs: tuple[str, ...] = ()
    introduces: frozenset[Feature] = frozenset()


@dataclass(frozen=True, slots=True)
class Aside:
    """Narration that is shown at the first matching event, without blocking any step.

    A lesson withholds it once the student has caused one of the events in `unless`. With a
    `setback`, which says what has gone wrong, it offers to undo the move that triggered it.
    """

    line: int
    when: EventPattern
    say: str
    under: RuleScope = "both"
    unless: tuple[EventPattern, ...] = ()
    setback: bool = False


@dataclass(frozen=True, slots=True)
class Expectations:
    """The assertions that are checked at the end of a scenario. Each may be left at its default.

    Args:
        line: the line number in the file.
        history: the values that every leader that is up has applied, in order, without the
            instances that open a session. "no-op" is the no-op, "X again" a duplicate without
            effect, "X early" a command chosen too early, and "X expired" one whose session had
            expired.
        chosen: the first value that the votes chose, by instance: `{ 3 = "X", 4 = "no-op" }`.
        answered: values whose client must have been told that they are chosen.
        unanswered: values whose client must not have been told so.
        violates: the name of the invariant that must be violated.
        see: events that must occur after the start.
        never: events that must not occur after the start.
        in_instance: the instance in which `violates` must be violated; any by default.
    """

    line: int
    history: tuple[str, ...] | None = None
    chosen: Mapping[int, str] = field(default_factory=dict)
    answered: tuple[str, ...] = ()
    unanswered: tuple[str, ...] = ()
    violates: str = ""
    see: tuple[EventPattern, ...] = ()
    never: tuple[EventPattern, ...] = ()
    in_instance: int = 0


@dataclass(frozen=True, slots=True)
class Puzzle:
    """The task that makes a scenario a lesson: the `[puzzle]` table.

    Args:
        after: the number of steps that are played before the task; by default, all.
        wrong: whether the lesson runs under the scenario's wrong rule.
        task: the goal in words, which stays on the screen.
        goal: the goal as an `[expect]` table, which is checked after each move.
        hints: the hints, from the gentlest to the plainest.
        solution: lab moves that meet the goal.
        rule: up to three lines of pseudocode, for a task under the right rules.
        hide_rule: whether the wrong rule is a secret until the task is solved.
        success: what meeting the goal means in the lesson's story, such as the harm done.
        outlook: a last paragraph, which says what to do after the lesson.
        select: the node that is selected when the lesson opens; by default, the first leader.
        optional_chapter: the title of a chapter that begins here; the course is finished without
            it, and it introduces the screen anew.
        inserted: whether the lesson was added later; it gets a number such as 7b, so the others
            keep theirs, and whoever has done all of those stays finished.
        scenarios: the ids of built-in scenarios that go further; the conclusion names them, and
            `o` opens them.
        hint_moves: for each hint, the moves of the solution that it tells the student to make,
            such as "1" or "2-4", or "none".
    """

    after: int
    wrong: bool
    task: str
    goal: Expectations
    hints: tuple[str, ...]
    solution: tuple[tuple[int, str], ...]  # each move with its line number
    rule: tuple[str, ...] = ()
    hide_rule: bool = False
    success: str = ""
    outlook: str = ""
    select: str = ""
    optional_chapter: str = ""
    inserted: bool = False
    scenarios: tuple[str, ...] = ()
    hint_moves: tuple[range, ...] = ()  # as indexes into `solution`


@dataclass(frozen=True, slots=True)
class Scenario:
    """A parsed scenario file.

    Args:
        file: the argument for `paxos-tui play`: a path, or the id of a built-in scenario.
        id: the short identifier, such as S04.
        title: a short title.
        question: the question that the scenario answers.
        answer: the answer, in one or two sentences.
        wrong_rule: the name of the wrong rule that causes the bad outcome; empty for none.
        start: the cluster's configuration before the first step.
        steps: the steps, in order.
        asides: narration that is triggered by events, independently of the steps.
        right: the expectations under the right rules.
        wrong: the expectations under the wrong rule, if there is one.
        puzzle: the task for a student, if this scenario is a lesson.
        code: the user's own Paxos. No file can name it, so the caller adds it.
        plays_variant: whether `code` is a variant that plays from the first event on, in place of
            the right rules or the wrong rule.
        about: what the console shows below the names of the nodes.
        edition: counts the versions of a built-in scenario whose run has changed.
    """

    file: str
    id: str
    title: str
    question: str
    answer: str
    wrong_rule: str
    start: Setup
    steps: tuple[ScenarioStep, ...]
    asides: tuple[Aside, ...]
    right: Expectations
    wrong: Expectations | None
    puzzle: Puzzle | None = None
    code: RuleSet | None = None
    plays_variant: bool = field(default=False, kw_only=True)
    about: Subject = "votes"
    edition: int = 1

    def with_revision(self, revision: int) -> Scenario:
        """Return the same scenario for another revision of the protocol."""
        return replace(self, start=replace(self.start, revision=revision))

    @property
    def code_line(self) -> int | None:
        """The line of the first step that switches to the user's code, if one does."""
        return next((step.line for step in self.steps if SwitchRules(USER_CODE) in step.do), None)

    def under_variant(self, variant: RuleSet) -> Scenario:
        """Return it with a variant that plays all of it, unless its steps choose the rules."""
        actions = (action for step in self.steps for action in step.do)
        if any(isinstance(action, SwitchRules) for action in actions):
            return replace(self, code=variant)
        # What a wrong rule is expected to break says nothing about a variant.
        wrong = self.wrong and Expectations(self.wrong.line)
        return replace(self, code=variant, plays_variant=True, wrong=wrong)

    @property
    def variant_lines(self) -> dict[str, int]:
        """The variants that its steps switch to, each with the line of such a step."""
        return {
            action.name: step.line
            for step in self.steps
            for action in step.do
            if isinstance(action, SwitchRules) and is_variant_name(action.name)
        }
