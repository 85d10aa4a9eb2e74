"""Derives kinds and fields from the sentences in the recordings and event files of old releases.

No other code may parse an event's text. The patterns here match what was released, so they stay
as they are when a message is reworded.
"""

from collections.abc import Callable
from typing import Any, Final

from paxos_engine.roles import events as ev
from paxos_engine.trace.recording.released_text import reasons, violations

TRANSLATORS: Final[dict[type[ev.Event], Callable[[Any], ev.Event]]] = {
    **dict.fromkeys(reasons.EVENTS, reasons.translate),
    ev.Violation: violations.translate,
}
"""Each returns its event unchanged if it has the fields already, or if the text is unknown."""


def translate(event: ev.Event) -> ev.Event:
    """Return an event that was read from a file, with the fields that its text implies."""
    translator = TRANSLATORS.get(type(event))
    return translator(event) if translator else event
