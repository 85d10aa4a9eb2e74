"""The addresses of views, which follow the `#` of a link. Anybody may have written one."""

import base64
import time
import zlib
from typing import Final
from urllib.parse import quote

from paxos_engine.lab import Lab, LabError
from paxos_engine.system.tomlfile import MAX_FILE_BYTES
from paxos_tui.course.detect import as_lesson
from paxos_tui.timeline.lab import as_lab
from paxos_tui.timeline.timeline import Timeline

MAX_SECONDS: Final = 20
"""The time for the moves of a link, which need not make events to be slow."""


def address_of(timeline: Timeline) -> str:
    """Return the address that opens what `timeline` shows; "" if it needs a file or code."""
    if lesson := as_lesson(timeline):
        return f"lesson={quote(lesson.session.lesson.scenario.id, safe='')}"
    if lab := as_lab(timeline):
        return _branch_address(lab.lab)
    narrated = timeline.narrated
    if narrated and narrated.scenario.file == narrated.scenario.id:  # a built-in one
        return f"{'wrong' if narrated.performance.wrong else 'scenario'}={narrated.scenario.id}"
    return "live" if timeline.is_live else ""


def _branch_address(lab: Lab) -> str:
    if lab.has_past or any(rules.is_user_code for rules in lab.rule_sets.values()):
        return ""
    text, needed_file = lab.export("link")
    packed = base64.urlsafe_b64encode(zlib.compress(text.encode(), 9)).decode().rstrip("=")
    return "" if needed_file else f"lab={packed}"


def linked_lab(packed: str) -> Lab:
    """Return the lab after the moves of a link. Raises LabError."""
    inflater = zlib.decompressobj()
    deadline = time.monotonic() + MAX_SECONDS

    def check_time(*_: int) -> None:
        if time.monotonic() > deadline:
            raise LabError(f"the moves of the link take more than {MAX_SECONDS} seconds")

    try:
        data = inflater.decompress(base64.urlsafe_b64decode(f"{packed}=="), MAX_FILE_BYTES + 1)
        text = data.decode() if inflater.eof else None
    except ValueError, zlib.error:
        data = b""
        text = None
    if len(data) > MAX_FILE_BYTES:
        raise LabError(f"the link holds more than the limit of {MAX_FILE_BYTES >> 20} MiB")
    if text is None:
        raise LabError("the link is damaged, or was cut short")
    return Lab.from_export(text, "the link", check_time)
