"""The ids of our own messages, such as `A1.7`. Those of other programs are opaque."""

import re
from typing import Final

_OWN_ID: Final = re.compile(r"([ACL][0-9]+)\.[0-9]+")


def sender_in_id(message: str) -> str:
    """Return the node in an id of our own form, or "" for any other id."""
    found = _OWN_ID.fullmatch(message)
    return found[1] if found else ""
