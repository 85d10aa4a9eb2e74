"""The server's pages. All their addresses are relative, so that they work behind any proxy."""

from __future__ import annotations

from html import escape
from typing import Final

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
{head}
{body}
</html>
"""


def first_page(course: Course, error: str = "") -> str:
    """Return the page that asks for a name, and says what is recorded."""
    problem = f'<p class="error" role="alert">{escape(error)}</p>' if error else ""
    return _page(f"""<main class="card">
<h1>Learn Paxos</h1>
<p>You play the network, and try to break the protocol.
The course has {counted(len(course.lessons), "lesson")}, and needs a keyboard.</p>
{problem}
<form method="post" action="join">
<label for="name">Your name</label>
<input id="name" name="name" maxlength="{MAX_NAME_LENGTH}" autocomplete="name" required autofocus>
<button>Start</button>
</form>
<p class="note"><b>What is recorded.</b> {RECORDED}</p>
<form method="post" action="return">
<label for="code">Started in another browser? Enter your return code</label>
<input id="code" name="code" placeholder="xxxx-xxxx-xxxx" autocomplete="off" required>
<button class="quiet">Continue</button>
</form>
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


def console_page(visitor: Visitor, address: str) -> str:
    """Return the page with the console, for one of `VIEWS`."""
    links = "\n".join(
        f'<a href="./{each}"{" aria-current=page" * (each == address)}>{title}</a>'
        for each, (_, title) in VIEWS.items()
    )
    return _page(
        f"""<header>
<nav>{links}</nav>
<details>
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
<div id="terminal" class="textual-terminal" data-view="{VIEWS[address][0]}"
 data-max-bytes="{MAX_MESSAGE_BYTES}"></div>
<div id="notice"><div class="card">
<p role="status">Starting. If a whole class arrives at once, this can take a minute.</p>
<noscript><p>This page needs JavaScript.</p></noscript>
<button hidden>Continue</button>
</div></div>""",
        """<link rel="stylesheet" href="xterm.css">
<script src="textual.js" defer></script>
<script src="page.js" defer></script>""",
    )
