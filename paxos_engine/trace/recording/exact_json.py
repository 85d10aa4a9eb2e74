"""Turns JSON values into text that is the same for equal ones, without rounding any number."""

import json
import math
import re
from decimal import MAX_PREC, Context
from typing import Any, Final

_encode_sorted: Final = json.JSONEncoder(sort_keys=True, ensure_ascii=False).encode

_EXACT: Final = Context(prec=MAX_PREC, traps=[])
_EXPONENT: Final = re.compile(r"e(?<=\de)[+-]")  # a search is fastest if it begins with a letter
_SHORTEST_DECIMAL: Final = re.compile(r"-?(?!0\.0{6})\d+\.\d*[1-9]")


class WrittenFloat(float):
    """A float that keeps the digits with which it was written. Give this class to the decoder."""

    __slots__ = ("text",)

    def __init__(self, text: str) -> None:
        self.text = text


def canonical_json(raw: Any) -> str:
    """Return the same JSON text for equal values, whatever the order of their keys."""
    text = _encode_sorted(raw)
    may_have_floats = "." in text or _EXPONENT.search(text)
    return _with_exact_numbers(raw) if may_have_floats else text


def _with_exact_numbers(raw: Any) -> str:
    if type(raw) is dict:
        members = (f"{_encode_sorted(key)}: {_with_exact_numbers(raw[key])}" for key in sorted(raw))
        return f"{{{', '.join(members)}}}"
    if type(raw) is list:
        return f"[{', '.join(map(_with_exact_numbers, raw))}]"
    if isinstance(raw, float) and math.isfinite(raw):
        return _exact_number(raw.text if type(raw) is WrittenFloat else repr(raw))
    return str(raw) if type(raw) is int else _encode_sorted(raw)


def _exact_number(written: str) -> str:
    """Write 1.50 as 1.5, and 1.0 as 1, because some languages cannot tell them apart."""
    if _SHORTEST_DECIMAL.fullmatch(written):  # most are, and `Decimal` is slow
        return written
    number = _EXACT.create_decimal(written).normalize(_EXACT)
    is_whole = number == number.to_integral_value()
    return str(int(number)) if is_whole else str(number).lower()
