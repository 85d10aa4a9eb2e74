"""Where the recorded traces are, which `tests/tui/record_traces.py` writes."""

from pathlib import Path

TRACES = Path(__file__).parent / "tui" / "traces"
