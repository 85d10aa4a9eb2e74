"""Helpers for the tests of a program's mistakes."""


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
