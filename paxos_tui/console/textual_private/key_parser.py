"""A parser of terminal input that does not lose an Escape to the key behind it."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from textual._xterm_parser import XTermParser  # there is no public parser
from textual.events import Paste
from textual.message import Message

ESCAPE: Final = "\x1b"
PASTE_START: Final = "\x1b[200~"
PASTE_END: Final = "\x1b[201~"

SEQUENCE_STARTS: Final = "[O\tbf\x7f"
"""What follows Escape within one key: sequences, Linux's Shift-Tab, and Alt's editing of words."""


class KeyParser(XTermParser):
    """Reads Escape and a character as two keys, even if they arrive together.

    Textual takes them for Alt and that character, which no action uses. It also turns an Escape
    within pasted text into keys.
    """

    _recent = ""
    _pasted: list[str] | None = None

    def feed(self, data: str) -> Iterator[Message]:
        """Yield the events that `data` completes."""
        for character in data:
            follows_escape = self._recent.endswith(ESCAPE)
            self._recent = (self._recent + character)[-len(PASTE_START) :]
            if self._pasted is not None:
                self._pasted.append(character)
                if self._recent == PASTE_END:
                    text, self._pasted = "".join(self._pasted).removesuffix(PASTE_END), None
                    list(super().feed(PASTE_END))  # Textual has seen an empty paste
                    yield Paste(text.replace("\0", ""))
                continue
            if follows_escape and character not in SEQUENCE_STARTS and self._timeout_time:
                self._timeout_time = float("-inf")  # as if the pause had been long
                yield from self.tick()
            yield from super().feed(character)
            if self._recent == PASTE_START:
                self._pasted = []
