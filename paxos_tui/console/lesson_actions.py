"""The keys of a lesson. Where they apply, they take precedence over those of the lab."""

from typing import Final

from paxos_tui.console.actions import Action

# A presenter's clicker sends Page Down and Page Up.
PROCEED: Final = Action("lesson.proceed", "enter,space,pagedown", "continue", "Go to the next page")
BACK: Final = Action("lesson.back", "backspace,pageup", "back", "Go to the previous page")
RESTART: Final = Action("lesson.restart", "home", "restart task", "Take back all moves of the task")
FURTHER: Final = Action("lesson.scenarios", "o", "", "")

LESSON_ACTIONS: Final = (
    PROCEED,
    BACK,
    RESTART,
    FURTHER,
    *(Action("lesson.answer", str(n), "", "", (n,)) for n in range(1, 10)),
    Action("lesson.mark", "up,k", "", "", (-1,)),
    Action("lesson.mark", "down,j", "", "", (1,)),
    Action("lesson.skip", "J", "next lesson", "Jump to the next lesson"),
)
