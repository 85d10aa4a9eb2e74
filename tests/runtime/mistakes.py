"""Helpers for the tests of a program's mistakes."""

from __future__ import annotations

import contextlib
from collections.abc import Iterator
from pathlib import Path

import pytest


@contextlib.contextmanager
def warns_once(pattern: str) -> Iterator[None]:
    """Expect one warning, at a line of the tests and not of the engine."""
    with pytest.warns(RuntimeWarning, match=pattern) as warned:
        yield
    (warning,) = warned
    assert Path(warning.filename).is_relative_to(Path(__file__).parents[1])


class Total:
    """A machine that adds up numbers. The key-value store could read its snapshots."""

    total = 0

    def apply(self, value: str | bytes) -> str:
        self.total += int(value)
        return str(self.total)

    def snapshot(self) -> bytes:
        return b'{"total": "%d"}' % self.total

    def restore(self, snapshot: bytes) -> None:
        self.total = int(snapshot.split(b'"')[3])
