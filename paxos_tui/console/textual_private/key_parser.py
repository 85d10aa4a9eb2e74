"""The parser of terminal input: keys, the mouse and pastes. Other reports are dropped."""

import re
import time
from collections.abc import Callable, Iterable, Iterator
from typing import Final

from textual._xterm_parser import XTermParser  # there is no public parser
from textual.events import Key, Paste
from textual.message import Message

from paxos_tui.console.alt_keys import AmbiguousKey, EscapePrefix
from paxos_tui.console.input_splitter import ESCAPE, InputSplitter, Kind, Token

ALT_CHARACTERS: Final = "\tbf\x7f"
"""What forms one key with Escape: Linux's Shift-Tab, and Alt's editing of words."""

MAX_KNOWN_LENGTH: Final = 32
"""Textual would turn a longer sequence into one key for each character."""

_POSITION_REPORT: Final = re.compile(r"\x1b\[[\d;]+R")
"""Textual takes the form with a page number for a key."""

_UNDECODED_BYTES: Final = re.compile("[\ud800-\udfff]")


class KeyParser:
    """Turns input into events. Textual only gets whole sequences, and says what they mean.

    Its own parser turns a report that it does not know, or an Escape within pasted text, into keys.

    Args:
        debug: whether Textual logs the input.
        clock: a monotonic clock in seconds.
    """

    def __init__(self, debug: bool = False, clock: Callable[[], float] = time.monotonic) -> None:
        self._splitter = InputSplitter(clock)
        self._decoder = _SequenceDecoder(debug)
        self._last_text = ""

    @property
    def timeout(self) -> float | None:
        """The seconds without input after which `tick` is due; None if it is not needed."""
        return self._splitter.timeout

    def feed(self, data: str) -> Iterator[Message]:
        """Yield the events that `data` completes."""
        return self._events(self._splitter.feed(data))

    def feed_from_browser(self, data: str) -> Iterator[Message]:
        """Like `feed`. A browser sends Alt and its key at once, so a last Escape need not wait."""
        yield from self.feed(data)
        yield from self._events(self._splitter.release_escape())

    def tick(self) -> Iterator[Message]:
        """Yield the keys that have waited in vain for the rest of a sequence."""
        return self._events(self._splitter.expire())

    def _events(self, tokens: Iterable[Token]) -> Iterator[Message]:
        for token in tokens:
            text = _UNDECODED_BYTES.sub("\ufffd", token.text)
            follows_return = self._last_text == "\r"
            self._last_text = text
            if token.kind is Kind.PASTE:
                yield Paste(text.replace("\0", ""))
            elif text == "\n" and not token.is_escaped:
                # Until the console has started, the terminal turns Enter into a line feed.
                yield from () if follows_return else self._decode("\r")
            elif not token.is_escaped:
                yield from self._decode(text)
            elif token.kind is Kind.CHARACTER and text in ALT_CHARACTERS:
                yield from map(AmbiguousKey.of, _keys(self._decode(ESCAPE + text)))
            else:
                yield from self._escaped_events(text)

    def _escaped_events(self, text: str) -> Iterator[Message]:
        messages = self._decode(text)
        if keys := _keys(messages):
            yield EscapePrefix(keys[0])
            yield from map(AmbiguousKey.of, keys)
        else:
            yield Key("escape", ESCAPE)
            yield from messages

    def _decode(self, text: str) -> list[Message]:
        if text == ESCAPE:
            return [Key("escape", ESCAPE)]
        if len(text) > MAX_KNOWN_LENGTH or _POSITION_REPORT.fullmatch(text):
            return []
        try:
            return self._decoder.decode(text)
        except ValueError, ArithmeticError:  # such as a key code beyond Unicode
            self._decoder = _SequenceDecoder()
            return []


class _SequenceDecoder(XTermParser):
    def decode(self, text: str) -> list[Message]:
        """Return the events of one character or sequence; none if Textual does not know it."""
        messages = list(self.feed(text))
        if self._timeout_time is not None:  # it waits for more
            self._timeout_time = float("-inf")
            list(self.tick())
        return messages


def _keys(messages: Iterable[Message]) -> list[Key]:
    return [message for message in messages if isinstance(message, Key)]
