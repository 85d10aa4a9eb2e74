"""The state hash: a chain over every applied command and its result.

A history begins with the *old* chain, which was the only one up to 2.2.0. It covers `repr`, which
escapes the characters that the running Python does not know. The first session with the flag
`PORTABLE_HASH` begins the *portable* chain, which is the same on every Python.

An old hash is *unknown* from the first new character on, because nobody can tell which Python has
hashed that one. Each kind has its own form, so a hash shows what it may be compared with.
"""

import re
from hashlib import blake2b
from typing import Final

OLD_BYTES: Final = 8
PORTABLE_BYTES: Final = 9

_UNKNOWN_PREFIX: Final = b"\xff" * 4

_ADDED: Final = """
88F 897 C5C CDC CF3 ECE 1ACF-1ADD 1AE0-1AEB 1B4E-1B4F 1B7F 1C89-1C8A 20C1 2427-2429 2B96 2FFC-2FFF
31E4-31E5 31EF A7CB-A7CF A7D2 A7D4 A7DA-A7DC A7F1 FBC3-FBD2 FD90-FD91 FDC8-FDCE 105C0-105F3
10940-10959 10D40-10D65 10D69-10D85 10D8E-10D8F 10EC2-10EC7 10ED0-10ED8 10EFA-10EFF 1123F-11241
11380-11389 1138B 1138E 11390-113B5 113B7-113C0 113C2 113C5 113C7-113CA 113CC-113D5 113D7-113D8
113E1-113E2 116D0-116E3 11B00-11B09 11B60-11B67 11BC0-11BE1 11BF0-11BF9 11DB0-11DDB 11DE0-11DE9
11F00-11F10 11F12-11F3A 11F3E-11F5A 1342F 13440-13455 13460-143FA 16100-16139 16D40-16D79
16EA0-16EB8 16EBB-16ED3 16FF2-16FF6 187F8-187FF 18CFF 18D09-18D1E 18D80-18DF2 1B132 1B155
1CC00-1CCFC 1CD00-1CEB3 1CEBA-1CED0 1CEE0-1CEF0 1D2C0-1D2D3 1DF25-1DF2A 1E030-1E06D 1E08F
1E4D0-1E4F9 1E5D0-1E5FA 1E5FF 1E6C0-1E6DE 1E6E0-1E6F5 1E6FE-1E6FF 1F6D8 1F6DC 1F774-1F77F 1F7D9
1F8B2-1F8BB 1F8C0-1F8C1 1F8D0-1F8D8 1FA54-1FA57 1FA75-1FA77 1FA87-1FA8A 1FA8E-1FA8F 1FAAD-1FAAF
1FABB-1FABF 1FAC6 1FAC8 1FACD-1FACF 1FADA-1FADC 1FADF 1FAE8-1FAEA 1FAEF 1FAF7-1FAF8 1FBCB-1FBEF
1FBFA 2B739-2B73F 2CEA2-2CEAD 2EBF0-2EE5D 31350-33479
"""
"""What Unicode 15 to 17 have added: `repr` escapes it in Python 3.11, but not in 3.15."""

_NEW_CHARACTER: Final = re.compile(
    "[" + re.sub(r"(\w+)\s?", lambda code: chr(int(code[1], 16)), _ADDED.lstrip()) + "]"
)


def has_new_character(text: object) -> bool:
    """Return whether `text` is a str whose `repr` differs among Python 3.11 to 3.15."""
    return isinstance(text, str) and not text.isascii() and bool(_NEW_CHARACTER.search(text))


def is_portable(state: str) -> bool:
    """Return whether the hash `state` belongs to the portable chain."""
    return len(state) == 2 * PORTABLE_BYTES


def is_unknown(state: str) -> bool:
    """Return whether `state` is an unknown old hash, which only its own leader gets again."""
    return len(state) == 2 * OLD_BYTES and state.startswith(_UNKNOWN_PREFIX.hex())


def extend(digest: bytes, row: tuple[object, ...]) -> bytes:
    """Return the hash that follows `digest` after a command's `row`, which is empty for a no-op."""
    if len(digest) == PORTABLE_BYTES:
        return blake2b(digest + ascii(row).encode(), digest_size=PORTABLE_BYTES).digest()
    if digest.startswith(_UNKNOWN_PREFIX) or any(map(has_new_character, row)):
        size = OLD_BYTES - len(_UNKNOWN_PREFIX)
        return _UNKNOWN_PREFIX + blake2b(digest + ascii(row).encode(), digest_size=size).digest()
    text = repr(row) if row else "no-op"
    return blake2b(digest + text.encode(), digest_size=OLD_BYTES).digest()
