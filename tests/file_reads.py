"""Notes the reads of recordings, so that tests can count work instead of timing it."""

import os


def watch_reads(monkeypatch, note) -> None:
    """Call `note(offset, data)` after each read of a `PinnedFile`."""
    pread = os.pread

    def noting(descriptor: int, size: int, offset: int) -> bytes:
        data = pread(descriptor, size, offset)
        note(offset, data)
        return data

    monkeypatch.setattr(os, "pread", noting)
