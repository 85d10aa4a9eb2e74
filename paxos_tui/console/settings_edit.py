"""Changes a setting in the text of `settings.toml`, and keeps its comments and layout."""

import tomlkit
from tomlkit import TOMLDocument
from tomlkit.exceptions import TOMLKitError
from tomlkit.items import Comment, Whitespace

from paxos_engine.system.tomlfile import TomlError


def with_theme(text: str, theme: str) -> str:
    """Return `text` with another theme.

    Raises:
        TomlError: the text is not valid TOML, or its theme is not a single string.
    """
    if "\r" in text and "\n" not in text:  # TOML does not allow these line ends, but we read them
        return with_theme(text.replace("\r", "\n"), theme).replace("\n", "\r")
    try:
        document = tomlkit.parse(text)
    except TOMLKitError as error:
        raise TomlError(str(error)) from error
    keys = [key for key in document if key.lower() == "theme"]
    if not keys:
        newline = "\r\n" if "\r\n" in text else "\n"
        title_end = _title_length(document)
        line = f"theme = {tomlkit.string(theme).as_string()}{newline}"
        return text[:title_end] + line + text[title_end:]
    if len(keys) > 1 or not isinstance(document[keys[0]], str):
        raise TomlError("the theme is not a single name")
    # For a plain str, the style of the quotes depends on the version of tomlkit.
    document[keys[0]] = tomlkit.string(theme)
    return document.as_string()


def _title_length(document: TOMLDocument) -> int:
    """Return the length of the comments that open a file, if an empty line sets them apart."""
    length = 0
    for _, item in document.body:
        if not isinstance(item, Comment | Whitespace):
            break
        length += len(item.as_string())
        if isinstance(item, Whitespace):
            return length
    return 0
