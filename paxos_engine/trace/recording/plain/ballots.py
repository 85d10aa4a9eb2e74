"""`BallotOrder`: whether the ballots of a plain log have one clear order."""

import re
from collections import defaultdict
from collections.abc import Iterator
from itertools import pairwise
from typing import Final

from paxos_engine.trace.recording.exact_json import WrittenFloat, canonical_json
from paxos_engine.trace.recording.forms import quoted
from paxos_engine.trace.recording.plain.lines import BallotParts, PlainLine, PlainLocation

_DIGITS: Final = re.compile(r"[0-9]+")


class BallotOrder:
    """Takes the ballots of a log, and finds those that programs could order in either way.

    One program sorts "n9" and "n10" as text, and another by their numbers. The same holds for
    whatever follows the round in "1@10.0.0.9" and "1@10.0.0.10".
    """

    def __init__(self) -> None:
        self._first: tuple[PlainLine, PlainLocation] | None = None
        self._shape: list[bool] = []
        self._names: dict[str, PlainLocation] = {}
        self._texts: dict[str, tuple[BallotParts, PlainLocation]] = {}
        self._decimals: dict[float, WrittenFloat] = {}  # the first that is rounded to each float

    def fits(self, ballot: BallotParts) -> bool:
        """Return whether a ballot can be compared with the first one."""
        return _shape(ballot) == self._shape

    def add(self, line: PlainLine, place: PlainLocation) -> str:
        """Take a promise or vote. Return why its ballot does not fit the others, or ""."""
        written = line.written_ballot
        if self._first is None:
            self._first = (line, place)
            self._shape = _shape(line.ballot)
        if not self.fits(line.ballot):
            first, first_place = self._first
            other = f"{quoted(first.written_ballot)} ({first_place})"
            problem = f"the ballot {quoted(written)} cannot be compared with {other}"
            return f"{problem}: write all ballots in the same form"
        for part in line.ballot:
            if type(part) is str:
                self._names.setdefault(part, place)
        if type(written) is str and _has_compound_rank(written, line.ballot):
            self._texts.setdefault(written, (line.ballot, place))
        for part in written if type(written) is list else (written,):
            if type(part) is WrittenFloat and self._is_rounded_to_another(part):
                problem = f"{part.text:.60} has too many decimals to tell it from another ballot"
                return f"{problem}: write whole numbers, as in [3, 10]"
        return ""

    def doubts(self) -> Iterator[tuple[PlainLocation, str]]:
        """Yield the place of each ballot whose order is unclear, and the problem in words."""
        for low, high in self._unclear_names():
            problem = f"it is unclear whether {quoted(low)} is above {quoted(high)} in a ballot"
            yield self._names[low], f"{problem}: write a number, as in [3, 10]"
        for low, high in self._unclear_texts():
            problem = f"it is unclear whether the ballot {quoted(low)} is above {quoted(high)}"
            yield self._texts[low][1], f"{problem}: write a list of numbers, as in [3, 10]"

    def _is_rounded_to_another(self, part: WrittenFloat) -> bool:
        first = self._decimals.setdefault(part, part)
        return first.text != part.text and canonical_json(first) != canonical_json(part)

    def _unclear_names(self) -> Iterator[tuple[str, str]]:
        """Yield names that differ only in their numbers, and whose text sorts the other way."""
        by_pattern = defaultdict(list)
        for name in sorted(self._names):
            by_pattern[_DIGITS.sub("0", name)].append(name)
        for names in by_pattern.values():
            yield from (pair for pair in pairwise(names) if _numbers(pair[0]) > _numbers(pair[1]))

    def _unclear_texts(self) -> Iterator[tuple[str, str]]:
        """Yield ballots of one round whose parts sort one way, and whose text the other."""
        ballots = sorted((parts[0], text, parts) for text, (parts, _) in self._texts.items())
        for (_, low, low_parts), (_, high, high_parts) in pairwise(ballots):
            if low_parts > high_parts:
                yield low, high


def _shape(ballot: BallotParts) -> list[bool]:
    """Return for each part of a ballot whether it is a name. Only equal shapes can be compared."""
    return [type(part) is str for part in ballot]


def _has_compound_rank(text: str, ballot: BallotParts) -> bool:
    """Return whether several parts follow the round, and may be one name such as an address."""
    after_round = len(ballot) - 1
    is_list = text.count(",") == after_round
    return after_round > 1 and not is_list


def _numbers(name: str) -> list[tuple[int, str]]:
    """Return a key that sorts names by the numbers in them, however long those are."""
    numbers = (digits.lstrip("0") for digits in _DIGITS.findall(name))
    return [(len(number), number) for number in numbers]
