"""Reads every TOML file, within limits and with hints for common mistakes.

Scenarios, lessons, themes and cluster.toml all come through `read_text_file` and `parse_toml`.
"""

import difflib
import errno
import json
import re
import stat
import tomllib
from collections.abc import Iterable
from pathlib import Path
from typing import Any, Final

MAX_FILE_BYTES: Final = 4 << 20

MAX_DEPTH: Final = 16
"""Parts of a dotted key, and levels of brackets. `tomllib` needs quadratic memory for the parts."""

MAX_KEYS: Final = 200_000
"""Keys in a file, counting each part. `tomllib` needs up to a kilobyte for each."""

MAX_WORD_LENGTH: Final = 200
"""Characters of a number or an unquoted key. Python cannot print a very long number."""

_TOKEN: Final = re.compile(
    r"""(?P<comment>\#[^\n]*+)
    | (?P<string>"{3}(?:[^"\\]++|\\.|"(?!""))*+(?:"{3,5})? | '{3}(?:[^']++|'(?!''))*+(?:'{3,5})?
        | "(?:[^"\\\n]++|\\.)*+"? | '[^'\n]*+'?)
    | (?P<word>[\w+:-]++)
    | [^ \t]""",
    re.VERBOSE | re.DOTALL,
)

_HINTS: Final = (
    (r"^```", "remove the Markdown fence"),
    (r"^\s*\[\[?(step|aside)\]", r"begin every \1 with [[\1]]"),
    ("\N{NO-BREAK SPACE}", "replace the no-break space with a plain one"),
    ("[\u2018-\u201e]", 'replace the curly quotes with "'),
    (r"=\s*(?!true|false)(?i:true|false|yes|no|on|off)\s*(?:$|[,}#])", "write true or false"),
    (r"=\s*((?i:none|null|nil))\s*(?:$|[,}#])", r"TOML has no \1: leave the key out"),
    (r"=\s*-?[1-9]\d{0,2}(?:[, ]\d{3})+\b", "write the number without separators, such as 1000"),
    (r"=\s*-?\d+,\d", "write a decimal point, such as 0.5, or a list in [ ]"),
    (r"=\s*[\d.]+\s*(?:m?s|sec|seconds?|[KMG]i?B|%)\s*(?:$|#)", "write the number without a unit"),
    (r"^\s*[\w-]+\s*:", "write = after the key, not a colon"),
    (r"=\s*(?:\[\s*)?(?:(?!true\b|false\b)[^\W\d]|#\w|[\d.]+:\d)", "put the text in quotes"),
)
"""Patterns for a line without its strings, and the advice for each."""


class TomlError(ValueError):
    """Text that is not TOML, or exceeds a limit. The message begins with the file and the line."""


def read_text_file(path: Path, max_bytes: int = MAX_FILE_BYTES, *, pipes: bool = True) -> str:
    """Return the text of a UTF-8 or UTF-16 file, without a byte order mark and with Unix line ends.

    Args:
        path: the file.
        max_bytes: its largest size.
        pipes: whether it may be a pipe or a device, which can block for ever.

    Raises:
        OSError: it cannot be read, is too large, or has another encoding; see `strerror`.
    """
    if not pipes and not stat.S_ISREG(path.stat().st_mode):
        raise OSError(errno.EINVAL, "it is not a regular file")
    with path.open("rb") as file:
        data = file.read(max_bytes + 1)
    if len(data) > max_bytes:
        limit = f"{max_bytes >> 20} MiB" if max_bytes >> 20 else f"{max_bytes >> 10} KiB"
        raise OSError(errno.EFBIG, f"it is larger than the limit of {limit}")
    try:
        return re.sub(r"\r\n?", "\n", data.decode(json.detect_encoding(data)))
    except UnicodeDecodeError as error:
        line = error.object.count(b"\n", 0, error.start) + 1
        reason = f"it is not UTF-8 at byte {error.start + 1}, in line {line}: save it as UTF-8"
        raise OSError(errno.EILSEQ, reason) from error


def parse_toml(text: str, file: str) -> dict[str, Any]:
    """Parse the text of the file called `file`. Raises TomlError."""
    text = text.removeprefix("\ufeff")
    _check_limits(text, file)
    try:
        return tomllib.loads(text)
    except tomllib.TOMLDecodeError as error:
        raise TomlError(_syntax_error_text(text, file, error)) from error


def suggestion(word: str, words: Iterable[str]) -> str:
    """Return a "did you mean" suffix for an error, or else a list of all `words`."""
    known = sorted(words)
    close = difflib.get_close_matches(word, known, 1, 0.6)
    close = [candidate for candidate in known if candidate.lower() == word.lower()] or close
    return f": did you mean {close[0]!r}?" if close else f": choose from {', '.join(known)}"


def _check_limits(text: str, file: str) -> None:
    """Refuse what would exhaust `tomllib`, in one pass over the tokens."""
    depth = 0
    keys = 0
    parts = 1  # of the dotted key that is being read
    is_header = False
    previous = "\n"
    for token in _TOKEN.finditer(text):
        symbol = token.lastgroup or token[0]
        parts = parts + (symbol == ".") if symbol in ("word", "string", ".") else 1
        is_header = previous == "\n" if symbol == "[" and not depth else is_header
        depth = max(0, depth + (symbol in ("[", "{")) - (symbol in ("]", "}")))
        keys += symbol in ("=", ".") or (symbol == "]" and is_header and not depth)
        previous = symbol
        if parts > MAX_DEPTH:
            problem = f"a key has more than {MAX_DEPTH} parts"
        elif depth > MAX_DEPTH:
            problem = f"brackets are nested more than {MAX_DEPTH} deep"
        elif keys > MAX_KEYS:
            problem = f"there are more than {MAX_KEYS:,} keys"
        elif symbol == "word" and len(token[0]) > MAX_WORD_LENGTH:
            problem = f"a number or key has more than {MAX_WORD_LENGTH} characters"
        else:
            continue
        line = text.count("\n", 0, token.start()) + 1
        raise TomlError(f"{file}:{line}: {problem}, which is the limit")


def _syntax_error_text(text: str, file: str, error: tomllib.TOMLDecodeError) -> str:
    lines = text.removesuffix("\n").split("\n")
    line = min(error.lineno, len(lines))
    column = f", column {error.colno}" if error.pos < len(error.doc) else ""
    hint = _hint(lines[line - 1], error.msg)
    return f"{file}:{line}: not valid TOML: {error.msg:.200}{column}{f' ({hint})' if hint else ''}"


def _hint(line: str, reason: str) -> str:
    """Name the likely cause of a syntax error in `line`, or return ""."""
    if reason.startswith(("Unescaped '\\'", "Invalid hex value")):
        return "put text with a backslash in 'single quotes'"

    def blank(token: re.Match[str]) -> str:
        return {"string": '""', "comment": token[0][:2]}.get(token.lastgroup or "", token[0])

    unquoted = _TOKEN.sub(blank, line[:1000])
    for pattern, advice in _HINTS:
        if found := re.search(pattern, unquoted):
            return found.expand(advice)
    return "this key is given twice" if reason.startswith("Cannot overwrite") else ""
