"""The buttons of a touch screen. They come from the footer, the palette and a dialog's bindings.

The buttons of a task depend only on the lesson's text, so that no move shifts them under a finger.
"""

from collections.abc import Iterator

from msgspec.structs import replace
from textual.binding import Binding
from textual.screen import Screen
from textual.widgets import Input, OptionList

from paxos_tui.console.actions import CHANGING_GROUPS, Action
from paxos_tui.console.app import PaxosApp
from paxos_tui.console.keymap import find_action
from paxos_tui.console.screens.commands import palette_actions
from paxos_tui.console.screens.prompt import DialogScreen, PromptScreen
from paxos_tui.console.widgets.footer import FooterEntry
from paxos_tui.course.detect import as_lesson
from paxos_tui.course.guide import TASK_KEYS
from paxos_tui.course.session import LessonSession
from paxos_tui.prose import readable
from paxos_tui.web.cluster_buttons import action_button, cluster_bar
from paxos_tui.web.lesson_buttons import lesson_buttons
from paxos_tui.web.protocol import MAX_BUTTONS, Button, ButtonBar, LessonText, TextField


def button_bar(app: PaxosApp) -> ButtonBar:
    """Return the buttons for what the console shows now."""
    field = _text_field(app)
    if app.screen is not app.main:
        return ButtonBar(_dialog_buttons(app.screen), field=field)
    if field is not None:  # the filter, in which all other keys are text
        return ButtonBar([Button("enter", "filter"), Button("escape", "show all")], field=field)
    if (lesson := as_lesson(app.timeline)) is not None:
        return _lesson_bar(app, lesson.session)
    if app.timeline.is_live:
        return cluster_bar(app, list(_palette_buttons(app)))
    buttons = _main_buttons(app)
    return ButtonBar(buttons, _more_buttons(app, buttons))


def _lesson_bar(app: PaxosApp, session: LessonSession) -> ButtonBar:
    text = app.main.lesson.text
    buttons = lesson_buttons(session, has_more_text=text.has_more)
    if not app.main.is_ladder_active:  # an explanation or a list gets the keys
        buttons = [replace(button, turns_page=False) for button in buttons]
    ignored = session.ignored_keys
    more = [button for button in _more_buttons(app, buttons) if button.key not in ignored]
    taught = {entry.name for entry in TASK_KEYS} - session.hidden_keys
    more.sort(key=lambda button: button.key not in taught)
    if session.can_move:
        more.append(Button("pgup", "previous page", is_disabled=bool(session.timeline.moves)))
    page = f"{session.page_id} {text.first_line}"
    return ButtonBar(buttons, more, page=page, text=_text(session) if text.is_blank else None)


def _text(session: LessonSession) -> LessonText:
    # JSON takes no subclass of `str`, such as `Quoted`.
    paragraphs = [
        paragraph._replace(text=str(readable(paragraph.text))) for paragraph in session.paragraphs()
    ]
    return LessonText(paragraphs, is_task=session.can_move)


def _more_buttons(app: PaxosApp, shown: list[Button]) -> list[Button]:
    taken = {button.key for button in shown}
    return [button for button in _palette_buttons(app) if button.key not in taken]


def _text_field(app: PaxosApp) -> TextField | None:
    if not isinstance(app.focused, Input):
        return None
    is_prompt = app.screen is app.main or isinstance(app.screen, PromptScreen)
    return TextField(app.focused.value, is_prompt)


def _main_buttons(app: PaxosApp) -> list[Button]:
    """Return as many of the footer's entries as fit."""
    # Quitting is too easy to hit among them, and the page always has a button for Escape.
    left_out = ("look.quit", "look.back", "time.forward")  # a step has its own place below
    entries = [entry for entry in app.main.footer.entries if entry.action.name not in left_out]
    kept = [entry for entry in entries if entry.is_pinned or entry.is_remedy]
    usual = [_footer_button(entry) for entry in entries if entry not in kept]
    last = [_footer_button(entry) for entry in kept]
    if app.timeline.is_recorded:
        last = [Button("-", "slower"), Button("+", "faster"), Button(".", "step"), *last]
    is_in_past = not (app.timeline.follows or app.timeline.is_recorded)
    if is_in_past or app.main.table() is not None:  # a swipe or a tap has selected a line
        enter = [button for button in usual if button.key == "enter"]
        usual = [button for button in usual if button.key != "enter"]
        last = [*enter, action_button(app, find_action("now")), *last]
    return [*usual[: MAX_BUTTONS - len(last)], *last]


def _footer_button(entry: FooterEntry) -> Button:
    """Return the button of an entry. It has room for the title that the footer abbreviates."""
    title = entry.action.title
    label = title if entry.label in title else entry.label
    return Button(entry.action.key_label, label, entry.is_on, entry.is_refused)


def _palette_buttons(app: PaxosApp) -> Iterator[Button]:
    timeline = app.timeline
    in_lab = app.handlers.in_lab if timeline.takes_moves else ()
    for action in palette_actions(timeline, {*app.handlers.usual, *in_lab}):
        if action.keys and _applies(app, action):
            yield action_button(app, action)


def _applies(app: PaxosApp, action: Action) -> bool:
    """Return False for a key that would only say that it belongs to another view."""
    timeline = app.timeline
    is_lesson = as_lesson(timeline) is not None
    narrated = timeline.narrated
    conditions = {
        **dict.fromkeys(("course.hint", "course.solution"), is_lesson),
        "look.next_scenario": is_lesson or narrated,
        "time.other_rules": narrated and narrated.scenario.wrong_rule,
        "time.violation": timeline.violation or not timeline.is_live,
        "enter.resume": app.viewer.last_lab,
    }
    if action.group in CHANGING_GROUPS:
        return timeline.is_live or timeline.takes_moves
    return bool(conditions.get(action.name, True))


def _dialog_buttons(screen: Screen[object]) -> list[Button]:
    """Return a button for each binding with a description. Every dialog closes with Escape."""
    labels = {"enter": "choose"} if screen.query(OptionList) else {}
    for binding in screen.BINDINGS if isinstance(screen, DialogScreen) else ():
        if isinstance(binding, Binding) and binding.description and "leave" not in binding.action:
            key = Action("", binding.key, "", "").key_label
            labels[key] = binding.description.lower()
    close = Button("escape", labels.pop("escape", "close"))
    return [*(Button(key, label) for key, label in labels.items()), close]
