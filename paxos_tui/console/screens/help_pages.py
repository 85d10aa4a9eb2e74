"""The text of the help screen: a first page that fits 80x24, all keys, signs and settings."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Final, NamedTuple

from paxos_tui.console.actions import ACTIONS, CHART, NAVIGATION_KEYS, SECTIONS, Action
from paxos_tui.console.keymap import Keymap, named_actions
from paxos_tui.console.lab_actions import LAB_ACTIONS, LAB_NAVIGATION_KEYS, SELECTION_ACTIONS
from paxos_tui.console.restrictions import help_text
from paxos_tui.console.screens.footer_actions import shown_key
from paxos_tui.console.settings import Settings
from paxos_tui.console.view_spec import Mode, view_spec
from paxos_tui.console.widgets.paint import COLOURS
from paxos_tui.course import guide
from paxos_tui.course.detect import as_lesson
from paxos_tui.course.session import LessonSession
from paxos_tui.picture.legend import (
    HEADINGS,
    LEGEND,
    NOTATION,
    STATUS,
    TIMERS,
    activity_legend,
    status,
)
from paxos_tui.picture.parts import Glyphs, Part
from paxos_tui.picture.timers import has_timers
from paxos_tui.text import visible
from paxos_tui.timeline.timeline import Timeline

INTRO: Final = (
    "Nodes must agree on one value for each instance: #1, #2, and so on.",
    "Clients (C) submit values, leaders (L) propose, acceptors (A) vote.",
    "Phase 1: a leader sends prepare with a new number: 1.L2, L2's round 1.",
    "Acceptors promise to accept no lower number, and report their last vote.",
    "Phase 2: the leader proposes the highest-numbered vote's value, and its own",
    "only if no vote was reported. A quorum under one number chooses it for good.",
)
"""Paxos in six lines, each of which fits an 80-column terminal."""

MAX_MAIN_KEYS: Final = 13

_LOOKING: Final = {
    "@": "Show what each node knows",
    CHART.key_label: "Enlarge the activity chart: what did each fault cost?",
    "enter": "Explain what is under the cursor",
    "tab": "Go to the next list; l picks one, escape returns to the log",
    ":": "Find any command or list by its name",
}
_MOVES: Final = {
    "arrows": "Select a message that is on its way",
    ".": "Deliver the selected message",
    ">": "Deliver every message of the selected row",
    "l": "Lose the selected message",
    "T": "Make another leader take over",
    "backspace": "Undo the last move",
    "space": "Deliver everything until all commands are answered",
}
MAIN_KEYS: Final[Mapping[Mode, Mapping[str, str]]] = {
    Mode.CLUSTER: {
        "s": "Submit a value; w starts or stops a steady load",
        "1 p": "Fail an acceptor, or the primary; again: recover it",
        "r": "Recover every node",
        "a": "Switch the adversary on or off: it loses and delays messages",
        "-": "Slow motion: see the messages travel; space stops, + is faster",
        ". L %": "In slow motion: step, lose what is in flight, start a duel",
        "G": "Make a gap, and step through its filling",
        "up down": "Step through the message log; end returns to the present",
        **_LOOKING,
        "U": "Learn Paxos in short lessons",
        "x": "Cut the primary off; again: heal the partition",
    },
    Mode.RECORDING: {
        ">": "Go to the next notable event",
        "<": "Go to the previous notable event",
        "space": "Play or pause; + and - change the speed, down to slow motion",
        "up down": "Step through the message log",
        "home end": "Go to the start, or to the end",
        "#": "Go to an instance, an event or a time",
        "R": "Switch between the wrong rule and the right ones",
        **_LOOKING,
        "O": "Open the lab here, and decide what happens next",
        "o": "Choose a scenario",
        "U": "Learn Paxos in short lessons",
    },
    Mode.LAB: {
        **_MOVES,
        "s": "Submit a value",
        "B": "Choose a wrong rule, and search for a violation",
        "S": "Save this branch as a scenario",
        "enter": "Explain the selected message",
        "@": _LOOKING["@"],
        "escape": "Leave the lab",
        ":": _LOOKING[":"],
    },
}
"""The keys of the first page, most important first. It shows the first thirteen that apply."""

_PLACES: Final = {
    Mode.CLUSTER: "a running cluster",
    Mode.RECORDING: "looking at a run",
    Mode.LAB: "the lab",
}


class Section(NamedTuple):
    """A titled table of keys or signs, each with its meaning. Plain lines have an empty sign."""

    title: str
    rows: Sequence[tuple[Part, str]]


def help_pages(
    timeline: Timeline, glyphs: Glyphs, settings: Settings | None = None
) -> dict[str, list[Section]]:
    """Return the sections of each page, by the page's name."""
    keymap = settings.keymap if settings else Keymap()
    pages = {
        "start": _start(timeline),
        "all keys": _all_keys(timeline, keymap),
        "signs": _signs(timeline, glyphs),
    }
    if (lesson := as_lesson(timeline)) is not None:
        own = _lesson_pages(lesson.session)
        pages = own if lesson.session.hidden else own | {"all keys": pages["all keys"]}
    if settings is not None:
        pages["settings"] = _settings(settings)
    return {
        name: [section for section in sections if section.rows] for name, sections in pages.items()
    }


def _lesson_pages(session: LessonSession) -> dict[str, Iterator[Section]]:
    """Return the keys and signs that the course has introduced, those of this page first."""
    reading, task, signs = (
        _key_section(title, (entry[:2] for entry in guide.introduced(entries, session.hidden)))
        for title, entries in (
            ("keys while you read", guide.PAGE_KEYS),
            ("keys in a task", guide.TASK_KEYS),
            ("signs and words so far", guide.SIGNS),
        )
    )
    keys = (task, reading) if session.can_move else (reading, task)
    return {"keys": iter(keys), "signs": iter([signs])}


def _start(timeline: Timeline) -> Iterator[Section]:
    yield Section("Paxos in six lines", [(Part(""), line) for line in INTRO])
    spec = view_spec(timeline)
    keys = [
        (" ".join(shown_key(timeline, key) for key in row.split()), text)
        for row, text in MAIN_KEYS[spec.mode].items()
        if spec.omitted_keys.isdisjoint(row.split())
    ]
    yield _key_section(f"keys for {_PLACES[spec.mode]}", keys[:MAX_MAIN_KEYS])


def _all_keys(timeline: Timeline, keymap: Keymap) -> Iterator[Section]:
    """Yield every key. Those that a lesson has not introduced are here too, since they work."""
    actions: Sequence[Action] = ACTIONS
    navigation: Sequence[tuple[str, str]] = NAVIGATION_KEYS
    if view_spec(timeline).mode is Mode.LAB:
        own = {action.key_label: action.help for action in LAB_ACTIONS}
        rows = (*own.items(), *LAB_NAVIGATION_KEYS)
        yield _key_section("keys in the lab", _with_added_keys(rows, keymap))
        selecting = {action.key_label for action in SELECTION_ACTIONS}
        actions = [action for action in ACTIONS if action.key_label not in {*own, *selecting}]
        taken = {keys.split()[0] for keys, _ in LAB_NAVIGATION_KEYS}
        navigation = [key for key in NAVIGATION_KEYS if key[0].split()[0] not in taken]
    for group, title in SECTIONS.items():
        keys = [
            (action.key_label, _describe(timeline, action))
            for action in actions
            if action.group is group and action.key_label not in set("23456789")
        ]
        shown = ((shown_key(timeline, key), text) for key, text in _with_added_keys(keys, keymap))
        yield _key_section(title, shown)
    yield _key_section("move", _with_added_keys(navigation, keymap))


def _with_added_keys(rows: Iterable[tuple[str, str]], keymap: Keymap) -> Iterator[tuple[str, str]]:
    for label, text in rows:
        added = keymap.keys_for(list("123456789") if label == "1" else label.split())
        yield label, f"{text} (your keys: {' '.join(added)})" if added else text


def _settings(settings: Settings) -> Iterator[Section]:
    """Yield the file's place, its mistakes, the added keys, and the names of all actions."""
    lines = [
        str(settings.path),
        "It can set theme, ascii, mouse and [keys]: paxos-tui help console",
    ]
    for title, texts in (("your settings file", lines), ("its mistakes", settings.problems)):
        yield Section(title, [(Part(""), visible(text, full=True)) for text in texts])
    actions = named_actions().items()
    added = ((name, " ".join(settings.keymap.keys_of(action))) for name, action in actions)
    yield _key_section("keys that you have added", ((name, keys) for name, keys in added if keys))
    built_in = ((name, action.key_label or "no key") for name, action in actions)
    yield _key_section("names of the actions for [keys], and their built-in keys", built_in)


def _describe(timeline: Timeline, action: Action) -> str:
    """Return what a key does; the line of the key 1 stands for all acceptors."""
    if action.key_label == "1":
        title = "fail or recover an acceptor"
        action = action._replace(title=title, help=title.capitalize())
    return help_text(timeline, action)


def _key_section(title: str, keys: Iterable[tuple[str, str]]) -> Section:
    return Section(title, [(Part(key, "primary"), text) for key, text in keys])


def _signs(timeline: Timeline, glyphs: Glyphs) -> Iterator[Section]:
    drawn = [
        (Part(getattr(glyphs, name), paint), meaning) for name, (paint, meaning) in LEGEND.items()
    ]
    yield Section("signs", drawn)
    heads = {**HEADINGS["heads"], **{word: status(word) for word in STATUS}}
    tables = {"words": NOTATION, "under the name of a node": heads}
    if has_timers(timeline.latest):
        tables["timers, in slow motion"] = TIMERS
    for title, table in tables.items():
        yield Section(title, [(Part(word, "strong"), text) for word, text in table.items()])
    if timeline.has_clock:
        yield Section("activity", activity_legend(glyphs))
    sample = 3 * glyphs.knows
    yield Section("colours", [(Part(sample, paint), text) for paint, text in COLOURS.items()])
