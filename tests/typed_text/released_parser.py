"""The parser of typed text in release 2.0.0, unchanged. Scenarios must still be read like this."""

import re
from typing import Final

from paxos_engine.roles.clients.client import check_value
from paxos_engine.roles.history.store_commands import USAGE

_QUOTES: Final = {
    '"': '"',
    "'": "'",
    "`": "`",
    "\u201c": "\u201d",
    "\u2018": "\u2019",
    "\u201e": "\u201c",
}

_PADDING: Final = re.compile(r"[\s\ufeff\u200b\u2060]*")

_SECOND_COMMAND: Final = re.compile(rf"[;\r\n][^\S\r\n]*(?:{'|'.join(USAGE)})\s", re.IGNORECASE)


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
