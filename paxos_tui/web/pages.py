"""The server's pages. All their addresses are relative, so that they work behind any proxy."""

from html import escape
from typing import Final
from urllib.parse import urlencode

from paxos_engine.lessons.catalog import Course
from paxos_tui.text import counted
from paxos_tui.web.limits import MAX_MESSAGE_BYTES, MAX_NAME_LENGTH
from paxos_tui.web.protocol import View
from paxos_tui.web.roster import Visitor

RETRY_SECONDS: Final = 15

VIEWS: Final[dict[str, tuple[View, str]]] = {
    "": ("course", "Course"),
    "lab": ("lab", "Lab"),
    "single": ("single", "Lab with one decision"),
}
"""The pages with a console: their address, what they open, and their name."""

RECORDED: Final = (
    "Your lecturer can see your name, which lessons you opened, solved or watched and when, and"
    " your first answer to each question. Your moves and keys are not recorded. A cookie lets this"
    " browser continue where you left."
)


def _page(body: str, head: str = "") -> str:
    return f"""<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Learn Paxos</title>
<link rel="icon" href="data:,">
<link rel="stylesheet" href="page.css">
<link rel="stylesheet" href="touch.css">
{head}
{body}
</html>
"""


def lesson_query(lesson: str, **fields: str) -> str:
    """Return the end of an address that keeps the id of a linked lesson, if there is one."""
    query = urlencode(fields | {"lesson": lesson} if lesson else fields)
    return f"?{query}" if query else ""


def first_page(course: Course, lesson: str, error: str = "") -> str:
    """Return the page that asks for a name, and says what is recorded."""
    problem = f'<p class="error" role="alert">{escape(error)}</p>' if error else ""
    size = counted(len(course.required), "lesson")
    if optional := len(course.lessons) - len(course.required):
        size += f" plus {counted(optional, 'optional one')}"
    return _page(f"""<main class="card">
<h1>Learn Paxos</h1>
<p>You play the network, and try to break the protocol.
The course has {size}.</p>
{problem}
<form method="post" action="join{lesson_query(lesson)}">
<label for="name">Your name</label>
<input id="name" name="name" maxlength="{MAX_NAME_LENGTH}" autocomplete="name" required autofocus>
<button>Start</button>
</form>
<p class="note"><b>What is recorded.</b> {RECORDED}</p>
{_return_form(lesson, "Started in another browser? Enter your return code")}
</main>""")


def _return_form(lesson: str, label: str) -> str:
    return f"""<form method="post" action="return{lesson_query(lesson)}">
<label for="code">{label}</label>
<input id="code" name="code" placeholder="xxxx-xxxx-xxxx" autocomplete="off" required>
<button class="quiet">Continue</button>
</form>"""


def name_taken_page(name: str, lesson: str) -> str:
    """Return the page that asks whether a visitor is the one who already has their name."""
    return _page(f"""<main class="card">
<h1>This name is already taken</h1>
<p>Somebody has joined as <b><bdi>{escape(name)}</bdi></b>. If that was you, your return code
brings back your progress. To see it, click your name in the browser that you used before, or ask
your lecturer.</p>
{_return_form(lesson, "Your return code")}
<form method="post" action="join{lesson_query(lesson)}">
<input type="hidden" name="namesake" value="yes">
<label for="name">Or start from the beginning, under this name or another</label>
<input id="name" name="name" maxlength="{MAX_NAME_LENGTH}" value="{escape(name)}" required>
<button class="quiet">Start</button>
</form>
</main>""")


def no_lesson_page(course: Course, name: str) -> str:
    """Return the page for a link to a lesson that the course does not have."""
    scenarios = [lesson.scenario for lesson in course.lessons]
    links = "\n".join(
        f'<li><a href="./{lesson_query(scenario.id)}">{escape(scenario.title)}</a></li>'
        for scenario in scenarios
    )
    return _page(f"""<main class="card">
<h1>There is no such lesson</h1>
<p>The link names <b><bdi>{escape(name)}</bdi></b>. The course has these lessons:</p>
<ol>{links}</ol>
</main>""")


def full_page(max_visitors: int) -> str:
    """Return the page for a visitor who has to wait for a place."""
    return _page(
        f"""<main class="card">
<h1>The class is full</h1>
<p>This server takes {counted(max_visitors, "visitor")} at once. Your progress is kept.</p>
<p class="note">Leave this page open. It looks for a free place every {RETRY_SECONDS} seconds.</p>
</main>""",
        f'<meta http-equiv="refresh" content="{RETRY_SECONDS}">',
    )


def console_page(visitor: Visitor, address: str, lesson: str) -> str:
    """Return the page with the console, for one of `VIEWS` and perhaps a linked lesson."""
    links = "\n".join(
        f'<a href="./{link}"{" aria-current=page" if link == address else ""}>{title}</a>'
        for link, (_, title) in VIEWS.items()
    )
    return _page(
        f"""<header>
<nav>{links}</nav>
<details name="menu" id="text">
<summary>Show as text</summary>
<div class="card" id="reading" tabindex="0"></div>
</details>
<details name="menu" id="account">
<summary><bdi>{escape(visitor.name)}</bdi>: your return code</summary>
<div class="card">
<p>Your return code is <code>{escape(visitor.code)}</code>.
Write it down, to continue in another browser or after clearing your cookies.</p>
<p class="note">{RECORDED}</p>
<form method="post" action="leave"><button class="quiet">Sign out</button></form>
</div>
</details>
</header>
<p id="warning" role="alert" hidden></p>
<div id="view"><main id="terminal" data-view="{VIEWS[address][0]}" data-lesson="{escape(lesson)}"
 data-max-bytes="{MAX_MESSAGE_BYTES}"></main></div>
<div id="announcer" class="unseen" aria-live="polite"></div>
<section id="mirror" class="unseen" aria-label="The screen as text"></section>
<div id="notice"><div class="card">
<p role="status">Starting. If a whole class arrives at once, this can take a minute.</p>
<noscript><p>This page needs JavaScript.</p></noscript>
<button hidden>Continue</button>
</div></div>""",
        """<link rel="stylesheet" href="xterm.css">
<script src="xterm.js" defer></script>
<script src="page.js" type="module"></script>""",
    )
