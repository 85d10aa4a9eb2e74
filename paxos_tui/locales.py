"""Tells whether the user's terminal can be expected to speak UTF-8."""

import locale
import sys


def is_utf8_locale() -> bool:
    """Return whether the locale's encoding is UTF-8.

    Python's UTF-8 mode is on by default. So it decides only in the C locale, which states nothing.
    """
    if locale.setlocale(locale.LC_CTYPE) in ("C", "POSIX"):
        return bool(sys.flags.utf8_mode)
    return locale.getencoding().lower().replace("-", "") == "utf8"
