"""A strict parser for scenario files; errors name the file, the line and the fix."""

import re
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Final, cast

from paxos_engine.caller import user_path
from paxos_engine.checks.invariants import INVARIANTS
from paxos_engine.checks.linearizability import LINEARIZABLE
from paxos_engine.roles.assembly.parameters import node_names
from paxos_engine.roles.revisions.selection import CURRENT_REVISION, FIRST_REVISION
from paxos_engine.roles.values import MAX_BATCH
from paxos_engine.scenarios.actions import (
    nodes_in,
    parse_action,
)
from paxos_engine.scenarios.durations import split_duration
from paxos_engine.scenarios.lines import LineIndex
from paxos_engine.scenarios.model import (
    BUILT_IN_STARTS,
    DEFAULT_START,
    DEFAULT_STEP_TIMEOUT,
    Aside,
    Elapsed,
    Expectations,
    Feature,
    Prediction,
    Puzzle,
    Quiet,
    RuleScope,
    Scenario,
    ScenarioStep,
    Setup,
    Subject,
    Trigger,
)
from paxos_engine.scenarios.patterns import (
    NODE,
    EventPattern,
    PatternError,
    event_pattern,
    message_pattern,
)
from paxos_engine.scenarios.tables import TomlTable
from paxos_engine.scenarios.wrong_rules import WRONG_RULES
from paxos_engine.system.tomlfile import TomlError, parse_toml, read_text_file, suggestion

MAX_NODES: Final = {"acceptors": 9, "leaders": 9, "clients": 9}
"""How many nodes of a kind a scenario may have."""

INVARIANT_NAMES: Final = tuple(rule.name for rule in (*INVARIANTS, LINEARIZABLE))
"""The names of all safety rules."""

MAX_LINE_CHARACTERS: Final = 100_000
"""The longest action or pattern. It leaves room for the largest value and its quotes."""

MAX_CHOICES: Final = 9
"""A student answers a question with one digit."""

MAX_RULE_LINES: Final = 3
"""The pseudocode stays on the screen during a task, where room is short."""

_SOURCE_FIELDS: Final = ("source", "at", "after", "wrong", "edition")


class ScenarioError(ValueError):
    """A scenario file that cannot be played; the text names file and line, and what is expected."""

    problem = ""  # the text without the file, if it names no line


def read_scenario(path: Path | str, *, pipes: bool = True) -> Scenario:
    """Read and parse a scenario file, which must be a regular one unless `pipes` is set.

    Raises:
        ScenarioError: the file cannot be read, or is no scenario.
    """
    path = user_path(path)
    try:
        text = read_text_file(path, pipes=pipes)
    except OSError as error:
        raise ScenarioError(f"{path}: cannot be read: {error.strerror or error}") from error
    return parse_scenario(text, str(path))


def parse_scenario(text: str, file: str) -> Scenario:
    """Parse a scenario from TOML text.

    Args:
        text: the TOML source.
        file: the file name, for error messages.

    Raises:
        ScenarioError: the text is not a valid scenario.
    """
    try:
        raw = parse_toml(text, file)
    except TomlError as error:
        raise ScenarioError(str(error)) from error
    return _parse_top(TomlTable(raw, (), LineIndex(text), file, ScenarioError))


def _parse_top(top: TomlTable) -> Scenario:
    required = ("id", "title", "question", "answer")
    top.allow_only(*required, "wrong_rule", "about", "start", "step", "aside", "expect", "puzzle")
    texts = {key: top.text(key, required=True) for key in required}
    wrong_rule = top.text("wrong_rule")
    if wrong_rule and wrong_rule not in WRONG_RULES:
        raise top.error(
            "wrong_rule",
            f"there is no wrong rule {wrong_rule!r}{suggestion(wrong_rule, WRONG_RULES)}",
        )
    start_table = top.table("start")
    parser = _TableParser(_parse_setup(start_table))
    parser.check_start(start_table)
    steps = tuple(parser.step(table) for table in top.tables("step"))
    if not steps:
        raise top.error("", "a scenario needs at least one [[step]]")
    asides = tuple(parser.aside(table) for table in top.tables("aside"))
    expect = top.table("expect")
    # Moves can switch the rules, so a branch of the lab may have one plain [expect].
    is_plain = bool(parser.start.source) and "right" not in expect and "wrong" not in expect
    if not is_plain:
        expect.allow_only("right", "wrong")
    right = parser.expected(expect if is_plain else expect.table("right"))
    wrong = parser.expected(expect.table("wrong")) if "wrong" in expect else None
    if right.violates and not is_plain:
        raise expect.table("right").error("violates", "only a wrong rule may violate an invariant")
    puzzle = parser.puzzle(top.table("puzzle"), len(steps), wrong_rule) if "puzzle" in top else None
    if wrong_rule and wrong is None and puzzle is None:
        raise top.error("wrong_rule", "a wrong rule needs an [expect.wrong]")
    if wrong is not None and not wrong_rule:
        raise expect.error("wrong", 'an [expect.wrong] needs a wrong_rule = "..." at the top')
    return Scenario(
        file=top.file,
        wrong_rule=wrong_rule,
        start=parser.start,
        steps=steps,
        asides=asides,
        right=right,
        wrong=wrong,
        puzzle=puzzle,
        code=None,
        plays_variant=False,
        edition=1,
        about=_subject(top, parser.start),
        **texts,
    )


def _subject(top: TomlTable, start: Setup) -> Subject:
    is_timed = start.timers and not start.source  # in the lab, time stands still
    return cast("Subject", top.choice("about", "time" if is_timed else "votes", ("votes", "time")))


def _parse_setup(table: TomlTable) -> Setup:
    default = Setup()
    source = table.texts("from")[0] if table.text("from") else ""  # a path keeps its spaces
    if source.lower() not in ("", *BUILT_IN_STARTS):
        return _parse_continuation(table, source)
    source = source.lower()
    table.allow_only("from", *(key for key in Setup.__slots__ if key not in _SOURCE_FIELDS))
    counts = {
        key: table.number(key, getattr(default, key), 1, maximum)
        for key, maximum in MAX_NODES.items()
    }
    quorums = {key: table.number(key, 0, 1, counts["acceptors"]) for key in ("phase1", "phase2")}
    majority = counts["acceptors"] // 2 + 1
    if sum(size or majority for size in quorums.values()) <= counts["acceptors"]:
        key = "phase2" if quorums["phase2"] else "phase1"
        raise table.error(
            key, f"quorums must overlap: phase1 + phase2 must exceed {counts['acceptors']}"
        )
    primary = table.text("primary").upper()
    leaders = node_names("L", counts["leaders"])
    if primary and primary not in leaders:
        raise table.error(
            "primary", f"there is no leader {primary!r}{suggestion(primary, leaders)}"
        )
    return Setup(
        **counts,
        **quorums,
        mode=table.choice("mode", default.mode, ("multi", "classic")),
        election=table.choice("election", default.election, ("number", "port")),
        seed=table.number("seed", 0, 0, 2**31),
        primary=primary,
        timers=table.flag("timers") if "timers" in table else source == DEFAULT_START,
        source=source,
        wrong=False,
        revision=_parse_revision(table),
        pipeline=table.number("pipeline", default.pipeline, 1, 1000),
        batch=table.number("batch", default.batch, 1, MAX_BATCH),
        thrifty=table.flag("thrifty"),
        distinguished=table.flag("distinguished"),
        in_order=table.flag("in_order"),
        snapshot_every=table.number("snapshot_every", default.snapshot_every, 1, 1_000_000),
        page_bytes=table.number("page_bytes", default.page_bytes, 1, default.page_bytes),
        first_round=table.number("first_round", default.first_round, 1, 1_000_000),
        latency=table.seconds("latency", default.latency, 1.0),
        hold=tuple(
            _parse_line(table, "hold", line, message_pattern) for line in table.texts("hold")
        ),
    )


def _parse_continuation(table: TomlTable, source: str) -> Setup:
    """Parse a `[start]` that continues another run, which decides what the cluster is like."""
    table.allow_only("from", "at", "after", "wrong", "edition", "revision")
    if "\0" in source:
        raise table.error("from", "this is not the name of a file")
    at, after = (
        table.number(key, 0, 0, 2**48) if key in table else None for key in ("at", "after")
    )
    return Setup(
        source=source,
        at=at,
        after=after,
        wrong=table.flag("wrong"),
        edition=table.number("edition", 1, 1, 1000),
        revision=_parse_revision(table),
    )


def _parse_revision(table: TomlTable) -> int | None:
    if "revision" not in table:
        return None
    revision = table.number("revision", CURRENT_REVISION, FIRST_REVISION, 1000)
    if revision > CURRENT_REVISION:
        problem = f"this needs a newer paxos-tui: this one has revisions up to {CURRENT_REVISION}"
        raise table.error("revision", problem)
    return revision


def _parse_line[T](table: TomlTable, key: str, text: str, parser: Callable[[str], T]) -> T:
    """Parse a pattern or action, adding the file and line to any error."""
    if len(text) > MAX_LINE_CHARACTERS:
        raise table.error(
            key, f"this has {len(text):,} characters; the limit is {MAX_LINE_CHARACTERS:,}", text
        )
    try:
        return parser(text)
    except PatternError as error:
        raise table.error(key, str(error), text) from error


class _TableParser:
    """Parses steps, asides and expectations, checking that the nodes they name exist.

    Args:
        start: the cluster's configuration.
    """

    def __init__(self, start: Setup) -> None:
        self.start = start
        self._parse_action = partial(parse_action, in_lab=bool(start.source))
        self._nodes = {
            *node_names("A", start.acceptors),
            *node_names("L", start.leaders),
            *node_names("C", start.clients),
        }

    def check_start(self, table: TomlTable) -> None:
        """Reject `hold` patterns that name unknown nodes."""
        for pattern in self.start.hold:
            self._check_nodes(table, "hold", pattern.text, pattern)

    def step(self, table: TomlTable) -> ScenarioStep:
        """Parse a `[[step]]` table."""
        table.allow_only(
            "when", "say", "do", "within", "under", "ask", "choices", "replies", "introduces"
        )
        do = tuple(
            self._parse_checked(table, "do", line, self._parse_action) for line in table.texts("do")
        )
        when = table.text("when")
        found = ScenarioStep(
            table.line(),
            self._parse_checked(table, "when", when, _trigger) if when else None,
            table.text("say"),
            do,
            table.seconds("within", DEFAULT_STEP_TIMEOUT, 3600.0),
            _under(table),
            _prediction(table),
            table.paragraphs("say"),
            _features(table),
        )
        if not (found.do or found.say or found.when or found.prediction):
            raise table.error("", 'this step is empty: it needs "do", "say" or "when"')
        return found

    def puzzle(self, table: TomlTable, steps: int, wrong_rule: str) -> Puzzle:
        """Parse the `[puzzle]` table of a scenario with this many steps."""
        table.allow_only("under", *(key for key in Puzzle.__slots__ if key != "wrong"))
        under = table.choice("under", "wrong" if wrong_rule else "right", ("right", "wrong"))
        if under == "wrong" and not wrong_rule:
            raise table.error("under", 'this needs a wrong_rule = "..." at the top')
        if table.flag("hide_rule") and under == "right":
            raise table.error("hide_rule", "only a task under a wrong rule can hide it")
        if "goal" not in table:
            raise table.error("", '[puzzle] needs a goal, such as goal = { answered = ["X"] }')
        goal = self.expected(table.table("goal"))
        if goal.violates and under == "right":
            raise table.error("goal", "only a wrong rule may violate an invariant")
        moves = table.texts("solution")
        if not moves:
            raise table.error("", '[puzzle] needs solution = ["..."], a list of moves')
        for move in moves:
            self._parse_checked(table, "solution", move, partial(parse_action, in_lab=True))
        return Puzzle(
            table.number("after", steps, 0, steps),
            under == "wrong",
            table.text("task", required=True),
            goal,
            table.sentences("hints"),
            tuple(zip(table.item_lines("solution"), moves, strict=True)),
            _rule_lines(table, is_wrong=under == "wrong"),
            table.flag("hide_rule"),
            table.text("success"),
            table.text("outlook"),
            self._selected_node(table),
            table.text("optional_chapter"),
            table.flag("inserted"),
            tuple(table.texts("scenarios")),
            _hint_moves(table, len(moves)),
        )

    def _selected_node(self, table: TomlTable) -> str:
        name = table.text("select").upper()
        is_known = name in self._nodes or self.start.source not in ("", *BUILT_IN_STARTS)
        if name and not (is_known and NODE.fullmatch(name)):
            raise table.error(
                "select", f"there is no node {name!r:.80}{suggestion(name, self._nodes)}"
            )
        return name

    def aside(self, table: TomlTable) -> Aside:
        """Parse an `[[aside]]` table."""
        table.allow_only("when", "say", "under", "unless", "setback")
        when = self._parse_checked(table, "when", table.text("when", required=True), event_pattern)
        say = table.text("say", required=True)
        unless = self._events(table, "unless")
        return Aside(table.line(), when, say, _under(table), unless, table.flag("setback"))

    def expected(self, table: TomlTable) -> Expectations:
        """Parse an `[expect.right]` or `[expect.wrong]` table."""
        keys = [key for key in Expectations.__slots__ if key != "line"]
        table.allow_only(*keys)
        violates = table.text("violates")
        if violates and violates not in INVARIANT_NAMES:
            raise table.error(
                "violates",
                f"there is no invariant {violates!r}{suggestion(violates, INVARIANT_NAMES)}",
            )
        if "in_instance" in table and not violates:
            raise table.error("in_instance", 'this needs violates = "..."')
        return Expectations(
            table.line(),
            tuple(table.texts("history")) if "history" in table else None,
            table.by_instance("chosen"),
            tuple(table.texts("answered")),
            tuple(table.texts("unanswered")),
            violates,
            self._events(table, "see"),
            self._events(table, "never"),
            table.number("in_instance", 0, 1, 2**48),
        )

    def _events(self, table: TomlTable, key: str) -> tuple[EventPattern, ...]:
        return tuple(self._parse_checked(table, key, t, event_pattern) for t in table.texts(key))

    def _parse_checked[T](
        self, table: TomlTable, key: str, text: str, parser: Callable[[str], T]
    ) -> T:
        found = _parse_line(table, key, text, parser)
        self._check_nodes(table, key, text, found)
        return found

    def _check_nodes(self, table: TomlTable, key: str, text: str, parsed: object) -> None:
        if self.start.source not in ("", *BUILT_IN_STARTS):
            return  # the nodes are known only once the source is read
        for word in sorted(nodes_in(parsed)):
            if NODE.fullmatch(word) and word not in self._nodes:
                raise table.error(
                    key, f"there is no node {word!r}{suggestion(word, self._nodes)}", text
                )


def _trigger(text: str) -> Trigger:
    if text.lower() == "quiet":
        return Quiet()
    wait = re.sub(r"^(after|wait( for)?) ", "", text.lower())
    seconds, rest = split_duration(wait)
    if seconds is not None and rest in ("", "pass", "passes", "passed", "have passed", "later"):
        return Elapsed(seconds)
    if wait[0].isdigit():
        raise PatternError(f'{text!r} is not a time to wait: write for example "5 s pass"')
    return event_pattern(text)


def _prediction(table: TomlTable) -> Prediction | None:
    if not any(key in table for key in ("ask", "choices", "replies")):
        return None
    choices = table.sentences("choices")
    if not 2 <= len(choices) <= MAX_CHOICES or len(set(choices)) < len(choices):
        advice = f"write 2 to {MAX_CHOICES} different answers, the right one first"
        raise table.error("choices", advice)
    replies = table.sentences("replies")
    if "replies" in table and len(replies) != len(choices):
        advice = f"write one for each of the {len(choices)} choices, in the same order"
        raise table.error("replies", advice)
    return Prediction(table.text("ask", required=True), choices, replies)


def _features(table: TomlTable) -> frozenset[Feature]:
    names = table.sentences("introduces")
    known = [feature.value for feature in Feature]
    for name in names:
        if name.lower() not in known:
            raise table.error("introduces", f"there is no {name!r:.80}{suggestion(name, known)}")
    if names and _under(table) == "wrong":
        raise table.error(
            "introduces", "a lesson does not show a step that is under the wrong rule"
        )
    return frozenset(Feature(name.lower()) for name in names)


def _hint_moves(table: TomlTable, solution_length: int) -> tuple[range, ...]:
    """Parse `hint_moves`. Earlier hints must cover all moves that lead up to a hint."""
    texts = table.texts("hint_moves")
    hint_count = len(table.texts("hints"))
    if texts and len(texts) != hint_count:
        raise table.error("hint_moves", f"write one entry for each of the {hint_count} hints")
    found = []
    covered = 0
    for text in texts:
        if text.strip().lower() == "none":
            found.append(range(0))
            continue
        numbers = re.fullmatch(r"\s*([0-9]{1,6})(?:\s*-\s*([0-9]{1,6}))?\s*", text)
        first, last = (int(numbers[1]), int(numbers[2] or numbers[1])) if numbers else (0, 0)
        if not 1 <= first <= last <= solution_length:
            expected = f'"none", or moves of the solution from 1 to {solution_length} as in "1-2"'
            raise table.error("hint_moves", f"write {expected}, not {text!r:.80}")
        if first > covered + 1:
            raise table.error("hint_moves", f"no hint before {text!r} has move {covered + 1}")
        covered = max(covered, last)
        found.append(range(first - 1, last))
    return tuple(found)


def _rule_lines(table: TomlTable, *, is_wrong: bool) -> tuple[str, ...]:
    lines = tuple(
        line for text in table.texts("rule") for line in text.splitlines() if line.strip()
    )
    if lines and is_wrong:
        raise table.error("rule", "a wrong rule brings its own pseudocode: remove this key")
    if len(lines) > MAX_RULE_LINES:
        raise table.error("rule", f"write at most {MAX_RULE_LINES} lines, not {len(lines)}")
    return tuple(line.rstrip().expandtabs(2) for line in lines)


def _under(table: TomlTable) -> RuleScope:
    return cast("RuleScope", table.choice("under", "both", ("both", "right", "wrong")))
