"""The text that a Textual application has put on a terminal."""

import re
from typing import Final

_TOKEN: Final = re.compile(
    r"\x1b\[(?P<row>\d+);(?P<column>\d+)H|(?P<newline>\n)|(?P<text>[^\x1b\r\n]+)"
    r"|\r|\x1b\[[0-?]*[ -/]*[@-~]|\x1b\][^\x07\x1b]*(?:\x07|\x1b\\)"
)
_COLOUR: Final = re.compile(r"\x1b\[[\d;]*m")


class ScreenText:
    """Follows cursor moves and text, which is all that Textual paints with.

    A full terminal emulator would take longer over a frame than the console does. Every character
    counts as one cell wide.
    """

    def __init__(self) -> None:
        self._lines: dict[int, str] = {}
        self._row = 0
        self._column = 0
        self._unfinished = ""  # the start of an escape sequence

    @property
    def lines(self) -> list[str]:
        """The lines, from the top."""
        return [self._lines.get(row, "") for row in range(max(self._lines, default=-1) + 1)]

    def __contains__(self, text: str) -> bool:
        return any(text in line for line in self._lines.values())

    def feed(self, output: str) -> None:
        """Apply more output, which may end anywhere."""
        output = _COLOUR.sub("", self._unfinished + output)
        end = 0
        while token := _TOKEN.match(output, end):
            end = token.end()
            if token["row"]:
                self._row = int(token["row"]) - 1
                self._column = int(token["column"]) - 1
            elif token["newline"]:
                self._row = self._row + 1
                self._column = 0
            elif text := token["text"]:
                line = self._lines.get(self._row, "")
                start = self._column
                self._column += len(text)
                self._lines[self._row] = line[:start].ljust(start) + text + line[self._column :]
        self._unfinished = output[end:]
