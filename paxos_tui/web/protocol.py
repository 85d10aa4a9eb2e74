"""What the server and a visitor's console tell each other, besides keys and screens."""

from typing import Final, Literal

import msgspec

from paxos_tui.course.pages import Paragraph
from paxos_tui.course.progress import Status

type View = Literal["course", "lab", "single"]
"""Where a console starts: in a lesson, in the lab, or in the lab's textbook case."""


class Start(msgspec.Struct):
    """The argument of a console's process.

    Args:
        course: the folder or file of the lessons, from the working directory.
        view: what to open.
        statuses: the visitor's results, by lesson id.
        last_lesson: the id of the lesson that they opened last, or "".
        lesson: the id of the lesson that their link names, or "".
    """

    course: str
    view: View
    statuses: dict[str, Status]
    last_lesson: str
    lesson: str = ""


class Opened(msgspec.Struct, tag="opened"):
    """The visitor has opened a lesson."""

    lesson: str


class Finished(msgspec.Struct, tag="finished"):
    """The visitor has solved a lesson, or watched its solution."""

    lesson: str
    status: Status


class Answered(msgspec.Struct, tag="answered"):
    """The visitor has answered a question."""

    lesson: str
    question: str
    choice: str
    is_right: bool


class Download(msgspec.Struct, tag="download", omit_defaults=True):
    """A file for the browser to save."""

    name: str
    text: str
    is_base64: bool = False


class Reading(msgspec.Struct, tag="reading"):
    """The words on the screen, without its layout.

    Args:
        lesson: the id of the lesson that is shown, or "".
        title: its number and title.
        paragraphs: the text of its page.
        moves: the lab's branch and its moves up to the cursor, which are only shown.
        news: the last move and the status message, which are only read out.
        unsaved: the warning that `q` would give about the visitor's work, or "".
    """

    lesson: str = ""
    title: str = ""
    paragraphs: list[str] = []
    moves: list[str] = []
    news: list[str] = []
    unsaved: str = ""


MAX_BUTTONS: Final = 12
"""The page has room for two rows of six, besides its own arrows and Escape."""


class Button(msgspec.Struct):
    """A button that presses `key`, which is a character or a name such as "enter".

    A refused button is dimmed. A disabled one also ignores taps. After a tap on one that
    `turns_page`, the bar waits for the lesson's next page.
    """

    key: str
    label: str
    is_on: bool = False
    is_refused: bool = False
    is_disabled: bool = False
    turns_page: bool = False


class TextField(msgspec.Struct):
    """The field that has the focus. A prompt needs text, whereas a list can do without."""

    text: str
    is_prompt: bool


class LessonText(msgspec.Struct):
    """The text of a lesson's page or task, for a browser that shows it in its own font."""

    paragraphs: list[Paragraph]
    is_task: bool


class ButtonBar(msgspec.Struct, tag="buttons"):
    """The buttons of a touch screen, for the present view.

    Args:
        buttons: those that are shown.
        more: those behind the button "more".
        field: where typed text goes, if anywhere.
        page: identifies the page of a lesson; empty elsewhere.
        text: that page, if the browser shows it in place of the console.
    """

    buttons: list[Button]
    more: list[Button] = []
    field: TextField | None = None
    page: str = ""
    text: LessonText | None = None


class Exiting(msgspec.Struct, tag="exit"):
    """Textual's own notice that the screen has closed."""


type ProgressEvent = Opened | Finished | Answered
type ConsoleEvent = ProgressEvent | Download | Reading | ButtonBar | Exiting
