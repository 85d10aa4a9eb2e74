"""Splits terminal input into characters, escape sequences and pastes, and drops control strings.

A terminal sends its reports on the same line as the keys, possibly late and in pieces. They follow
ECMA-48, so their end can be found without knowing what they mean.

We find that end ourselves, because Textual turns unknown sequences into keys. The terminal, `serve`
and the site share this parser.
"""

import re
from collections.abc import Callable, Iterator
from enum import Enum, auto
from typing import Final, NamedTuple

from textual import constants

ESCAPE: Final = "\x1b"
PASTE_START: Final = "\x1b[200~"
PASTE_END: Final = "\x1b[201~"

ESCAPE_SECONDS: Final = constants.ESCAPE_DELAY
"""The silence after which an Escape is a key of its own: 0.1, unless `ESCDELAY` is set."""

SEQUENCE_SECONDS: Final = 1.0
"""The silence after which the rest of a sequence is no longer expected."""

MAX_SEQUENCE_LENGTH: Final = 256
"""Characters of a sequence that are kept. No key is that long, so the rest does not matter."""

_COMPLETE: Final = re.compile(
    r"""\x1b(
        \[\[[A-E]               # a function key on Linux's console
      | \[\d+\$                 # a shifted key in rxvt
      | \[M...                  # a mouse report of X10
      | \[(?![M\[])[ -?]*[@-~]
      | O[\d;]*[@-~]
    )""",
    re.VERBOSE | re.DOTALL,
)
_INCOMPLETE: Final = re.compile(r"\x1b(\[\[|\[M.{0,2}|\[[ -?]*|O[\d;]*|[]PX^_])", re.DOTALL)
_STRING_START: Final = re.compile(r"\x1b[]PX^_][^\x00-\x1f\x7f]")

_LATE_INTRODUCERS: Final = "[]OP_"
_LATE_START: Final = re.compile(r"\[[0-?A-DFHIMOZ]|\][\dlL]|O[A-DFHP-S]|P[\d>!$+=]|_G")
"""How the rest of a key or a report begins, if it was so late that its Escape counted as a key."""

_EIGHT_BIT_INTRODUCERS: Final = {
    chr(base + ord(introducer) + 0x40): ESCAPE + introducer
    for introducer in "[]PX^_"
    for base in (0, 0xDC00)  # as a character, or as a byte that is not UTF-8
}
_STRING_ENDS: Final = "\x07\x9c\udc9c"
_INTERRUPTS: Final = "\x03\x11\x18\x1a"
"""Ctrl-C, Ctrl-Q, Ctrl-X and Ctrl-Z, which also work within a string that never ends."""


class Kind(Enum):
    """What a token is."""

    CHARACTER = auto()
    SEQUENCE = auto()
    PASTE = auto()


class Token(NamedTuple):
    """A unit of input. It `is_escaped` if an Escape came right before it, which may be Alt."""

    kind: Kind
    text: str
    is_escaped: bool = False


class InputSplitter:
    """Turns text into tokens. Call `expire` once `timeout` has passed without further text.

    Args:
        clock: a monotonic clock in seconds.
    """

    def __init__(self, clock: Callable[[], float]) -> None:
        self._clock = clock
        self._fed_at = clock()
        self._sequence = ""  # the part that has arrived
        self._is_escaped = False  # another Escape came right before `_sequence`
        self._is_in_string = False
        self._pasted: list[str] | None = None
        self._escape_key_at = float("-inf")  # if Escape was the last input
        self._late_introducer = ""  # it came after that Escape, and may belong to it

    @property
    def timeout(self) -> float | None:
        """The seconds until incomplete input expires; None if there is none."""
        if self._late_introducer or (self._sequence == ESCAPE and not self._is_in_string):
            seconds = ESCAPE_SECONDS
        elif self._sequence or self._is_in_string:
            seconds = SEQUENCE_SECONDS
        else:
            return None
        return max(0.0, self._fed_at + seconds - self._clock())

    def feed(self, text: str) -> Iterator[Token]:
        """Yield the tokens that `text` completes."""
        self._fed_at = self._clock()
        for character in text:
            yield from self._take(character)

    def expire(self) -> Iterator[Token]:
        """Give up on incomplete input, if its time is over."""
        if self.timeout == 0:
            yield from self._give_up()

    def release_escape(self) -> Iterator[Token]:
        """Take a waiting Escape for a key, without waiting for its timeout."""
        if self._sequence == ESCAPE and not self._is_in_string:
            yield from self._give_up()

    def _take(self, character: str) -> Iterator[Token]:
        follows_escape_key = self._fed_at < self._escape_key_at + SEQUENCE_SECONDS
        self._escape_key_at = float("-inf")
        if self._pasted is not None:
            yield from self._continue_paste(self._pasted, character)
        elif self._is_in_string:
            yield from self._continue_string(character)
        elif self._late_introducer:
            yield from self._continue_late(character)
        elif self._sequence:
            yield from self._continue_sequence(character)
        elif character == ESCAPE:
            self._sequence = ESCAPE
        elif character in _EIGHT_BIT_INTRODUCERS:
            self._sequence = _EIGHT_BIT_INTRODUCERS[character]
        elif follows_escape_key and character in _LATE_INTRODUCERS:
            self._late_introducer = character
        else:
            yield Token(Kind.CHARACTER, character)

    def _continue_paste(self, pasted: list[str], character: str) -> Iterator[Token]:
        pasted.append(character)
        if character == PASTE_END[-1] and "".join(pasted[-len(PASTE_END) :]) == PASTE_END:
            self._pasted = None
            yield Token(Kind.PASTE, "".join(pasted).removesuffix(PASTE_END))

    def _continue_string(self, character: str) -> Iterator[Token]:
        if self._sequence == ESCAPE:
            self._is_in_string = False
            if character == "\\":
                self._sequence = ""
            else:  # the string was cut off, and something else begins
                yield from self._take(character)
        elif character == ESCAPE:
            self._sequence = ESCAPE
        elif character in _STRING_ENDS:
            self._is_in_string = False
        elif character in _INTERRUPTS:
            self._is_in_string = False
            yield Token(Kind.CHARACTER, character)

    def _continue_late(self, character: str) -> Iterator[Token]:
        if _LATE_START.fullmatch(self._late_introducer + character):
            self._sequence = ESCAPE + self._late_introducer
            self._late_introducer = ""
        else:
            yield from self._give_up()
        yield from self._take(character)

    def _continue_sequence(self, character: str) -> Iterator[Token]:
        sequence = self._sequence + character
        if sequence == ESCAPE + ESCAPE:
            yield from self._release_prefix()
            self._is_escaped = True
        elif sequence == PASTE_START or _STRING_START.fullmatch(sequence):
            yield from self._release_prefix()
            self._sequence = ""
            if sequence == PASTE_START:
                self._pasted = []
            else:
                self._is_in_string = True
        elif _COMPLETE.fullmatch(sequence):
            token = Token(Kind.SEQUENCE, sequence, self._is_escaped)
            self._sequence = ""
            self._is_escaped = False
            yield token
        elif _INCOMPLETE.fullmatch(sequence):
            self._sequence = sequence[:MAX_SEQUENCE_LENGTH]
        elif self._sequence == ESCAPE:
            yield from self._release_prefix()
            self._sequence = ""
            yield Token(Kind.CHARACTER, character, is_escaped=True)
        else:
            yield from self._give_up()
            yield from self._take(character)

    def _release_prefix(self) -> Iterator[Token]:
        """Yield the Escape before the sequence, which has turned out to be a key of its own."""
        if self._is_escaped:
            self._is_escaped = False
            yield Token(Kind.CHARACTER, ESCAPE)

    def _give_up(self) -> Iterator[Token]:
        """Yield the keys that incomplete input stands for. A sequence that was cut off is none."""
        yield from self._release_prefix()
        if self._late_introducer:
            yield Token(Kind.CHARACTER, self._late_introducer)
        elif self._sequence == ESCAPE and not self._is_in_string:
            self._escape_key_at = self._clock()
            yield Token(Kind.CHARACTER, ESCAPE)
        elif len(self._sequence) == 2:
            yield Token(Kind.CHARACTER, self._sequence[1], is_escaped=True)
        self._sequence = ""
        self._late_introducer = ""
        self._is_in_string = False
