"""The lines of a released recording, from which tests make incomplete ones."""

import gzip
from pathlib import Path

RECORDING = Path(__file__).parent.parent / "released/0.1.0/trace.jsonl.gz"
LINES = gzip.decompress(RECORDING.read_bytes()).splitlines(keepends=True)


def saved(folder: Path, lines: list[bytes]) -> Path:
    path = folder / "run.jsonl"
    path.write_bytes(b"".join(lines))
    return path
