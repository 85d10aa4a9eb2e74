"""Turns typed text into the value that the user meant.

`KeyValueStore.apply` takes values literally and must stay that way, because stored logs are applied
again. So letter case, spaces and quotes are handled here, before a value is submitted.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import Final

from paxos_engine.roles.clients.client import check_value
from paxos_engine.roles.history.store_commands import ABSENT, USAGE, read_command, write_command

_QUOTES: Final = {
    '"': '"',
    "'": "'",
    "`": "`",
    "\u201c": "\u201d",
    "\u2018": "\u2019",
    "\u201e": "\u201c",
}
"""Opening quote -> closing quote, including the curly quotes of word processors."""

_PADDING: Final = re.compile(r"[\s\ufeff\u200b\u2060]*")
"""White space, and the invisible characters that come along with copied text."""

_SECOND_COMMAND: Final = re.compile(rf"[;\r\n][^\S\r\n]*(?:{'|'.join(USAGE)})\s", re.IGNORECASE)

_COMMENT: Final = re.compile(r"\s#|^#+(?:\s|$)|\s//(?:\s|$)")
"""Matches the start of a comment in CONTENT, but not a colour such as #fff, or a URL."""

_VERB: Final = re.compile(rf"{_PADDING.pattern}({'|'.join(USAGE)})(?!\S)", re.IGNORECASE)

_BEFORE_CONTENT: Final = re.compile(r"\s*(?:set\s+\S+|cas\s+\S+\s+\S+)\s")


def parse_value(text: str) -> str:
    """Return the value to submit for one typed line.

    Surrounding white space is removed. A command of the key-value store also gets a lower-case
    verb and loses the quotes around its arguments. Any other text stays as it is.

    Raises:
        ValueError: the text is empty or too long, or the store would misread it. The message is
            one line, and does not repeat the text.
    """
    value = _strip(text)
    if not value:
        raise ValueError("the value is empty")
    verb, rest = _first_word(_strip(_unquote(value)))
    if (verb := verb.lower()) in USAGE:
        value = " ".join([verb, *_arguments(verb, rest)])
    check_value(value)
    return value


def parse_words(words: Sequence[str]) -> str:
    """Return the value for words that a shell has separated; see `parse_value`.

    The first word is read as typed, and may hold several, as in `"set colour" blue`. Each further
    one is kept exactly. As the old value of `cas`, `(none)` means that the key is missing.
    """
    verb, typed = _first_word(_strip(words[0]))
    if len(words) > 1 and verb.lower() in USAGE:
        verb = verb.lower()
        arguments: list[str | None] = [*_shell_arguments(verb, typed, words[1:])]
    else:
        value = parse_value(" ".join(words))
        verb, *arguments = read_command(value) or [""]
        if verb not in USAGE:
            return value
    if verb == "cas" and arguments[2] == ABSENT:  # a lock would look free, and never be taken again
        raise ValueError(f"NEW cannot be {ABSENT}, because cas removes no key: write del KEY")
    if verb == "cas" and arguments[1] == ABSENT:
        arguments[1] = None
    value = write_command(verb, arguments)
    check_value(value)
    return value


def prefix_to_list(words: Sequence[str]) -> str | None:
    """Return PREFIX if the words for `parse_words` are `keys [PREFIX]`, and otherwise None."""
    verb, typed = _first_word(_strip(words[0]))
    if verb.lower() != "keys":
        return None
    prefixes = [*filter(None, _argument("PREFIX", typed) if typed else ()), *words[1:]]
    if len(prefixes) > 1:
        raise ValueError("there are too many words: write keys [PREFIX]")
    return prefixes[0] if prefixes else ""


def misreading(value: str) -> str:
    """Return why the store would not do what the plain command `value` says; empty if it would."""
    verb = _VERB.match(value)
    if verb is None:
        return ""
    if verb[0].lstrip() not in USAGE:
        return f"write {verb[1].lower()} in lower case, with no invisible character before it"
    before = _BEFORE_CONTENT.match(value)
    content = value[before.end() :] if before else ""
    if content[:1].isspace():
        return "the store would drop the white space at the start of the content"
    if (content if verb[1] == "set" else content.rstrip()) == ABSENT:
        return f"the content {ABSENT} would look like a missing key"
    return ""


def has_open_quote(text: str) -> bool:
    """Return whether the content in a typed line opens a quote, and does not close it."""
    content = _typed_content(text)
    closing = _QUOTES.get(content[:1])
    if closing is None or _unquote(content) != content:
        return False
    if content.startswith(closing * 3):  # as in Python, TOML and Markdown
        closing *= 3
    return closing not in content[len(closing) :].replace(f"\\{closing}", "")


def stores_comment(text: str) -> bool:
    """Return whether a typed line would store what looks like a comment. Quotes show intent."""
    content = _typed_content(text)
    return bool(content) and _unquote(content) == content and bool(_COMMENT.search(content))


def _typed_content(text: str) -> str:
    """Return the CONTENT in a typed line, with its quotes; empty unless the verb is `set`."""
    line = _strip(text)
    verb, rest = _first_word(_strip(_unquote(line)) if line else "")
    _, content = _first_word(rest)
    return content if verb.lower() == "set" else ""


def _shell_arguments(verb: str, typed: str, words: Sequence[str]) -> list[str]:
    """Return the arguments of `verb`: those in the text `typed`, and then `words` as they are."""
    form = USAGE[verb]
    names = form.split()[1:]
    arguments = []
    for name in names:
        if typed and name != "CONTENT":
            argument, typed = _argument(name, typed)
            arguments.append(argument)
    arguments += [typed, *words] if typed else words
    if len(arguments) < len(names):
        raise ValueError(f"{names[len(arguments)]} is missing: write {form}")
    if len(arguments) == len(names):
        return arguments
    if verb != "set":
        raise ValueError(f"there are too many words: write {form}")
    content = " ".join(arguments[1:])
    _check_unquoted(content)
    return [arguments[0], content]


def _arguments(verb: str, rest: str) -> list[str]:
    """Split the text after `verb` into the arguments that `USAGE` lists for it."""
    form = USAGE[verb]
    arguments = []
    for name in form.split()[1:]:
        if not rest:
            raise ValueError(f"{name} is missing: write {form}")
        if name == "CONTENT":
            argument = _content(rest)
            rest = ""
        else:
            argument, rest = _argument(name, rest)
        if not argument:
            raise ValueError(f"{name} cannot be empty: write {form}")
        arguments.append(argument)
    if rest.startswith("#"):
        raise ValueError(f"# starts no comment: write {form}")
    if rest:
        raise ValueError(f"there are too many words: write {form}")
    return arguments


def _argument(name: str, text: str) -> tuple[str, str]:
    """Return the first word of `text` without its quotes, and the remaining text."""
    if text[0] not in _QUOTES:
        return _first_word(text)
    word, closing, rest = text[1:].partition(_QUOTES[text[0]])
    if not closing:
        raise ValueError(f"the quote before {name} is not closed")
    if any(map(str.isspace, word)):
        raise ValueError(f"{name} cannot contain spaces, even in quotes: use _ or - instead")
    if rest and not rest[0].isspace():
        raise ValueError(f"a space must follow the closing quote of {name}")
    return word, rest.lstrip()


def _content(text: str) -> str:
    """Return the content for `set`, which may have several words."""
    content = _unquote(text)
    if content[:1].isspace():
        raise ValueError("CONTENT cannot begin with a space, even in quotes")
    if content == text:
        _check_unquoted(text)
    return content


def _check_unquoted(content: str) -> None:
    """Raise ValueError if CONTENT without quotes looks like a mistake."""
    if content.startswith(("=", ":=")):
        raise ValueError("leave out the =, or put CONTENT in quotes to store it")
    if _SECOND_COMMAND.search(content):
        raise ValueError("submit one command at a time, or put CONTENT in quotes")


def _unquote(text: str) -> str:
    """Remove one pair of quotes, if it encloses all of `text`."""
    closing = _QUOTES.get(text[0])
    if closing is not None and text.find(closing, 1) == len(text) - 1:
        return text[1:-1]
    return text


def _first_word(text: str) -> tuple[str, str]:
    """Return the first word of `text` and the rest; either may be empty."""
    match text.split(None, 1):
        case [word, rest]:
            return word, rest
        case [word]:
            return word, ""
        case _:
            return "", ""


def _strip(text: str) -> str:
    # A pattern anchored at the end would take quadratic time on a long run of spaces.
    backwards = _PADDING.sub("", text, count=1)[::-1]
    return _PADDING.sub("", backwards, count=1)[::-1]
