"""The message log as plain lines, for "Show as text"."""

from typing import Final

from paxos_engine.ladder.labels import row_label
from paxos_engine.trace.wording import listed
from paxos_tui.folding.fold import Fold, RowOrFold
from paxos_tui.folding.lines import row_at
from paxos_tui.picture.folds import fold_text
from paxos_tui.picture.rows import fit_label
from paxos_tui.timeline.timeline import Timeline

MAX_LINES: Final = 500
MAX_LABEL_WIDTH: Final = 300

EARLIER_LINES: Final = "Earlier lines are left out. Go back in the message log to read them."


def log_text(timeline: Timeline) -> list[str]:
    """Return a cluster's or a recording's log up to the cursor. Other views have their own text."""
    if timeline.narrated is not None or timeline.takes_moves:
        return []
    lines = timeline.log.shown_lines()
    end = row_at(lines, timeline.log.seq) + 1
    start = max(0, end - MAX_LINES)
    texts = [f"{line.t:.3f} s: {_describe(line, timeline)}" for line in lines[start:end]]
    is_cut = start > 0 or (not timeline.log.is_folded and timeline.log.ladder().dropped > 0)
    return [EARLIER_LINES, *texts] if is_cut else texts


def _describe(line: RowOrFold, timeline: Timeline) -> str:
    """Return a line's label, and the senders, which the screen shows only by arrows."""
    if isinstance(line, Fold):
        return fold_text(line)
    seq = timeline.log.seq
    label = row_label(line, len(timeline.view.acceptors), seq)
    parts = fit_label(label, MAX_LABEL_WIDTH, "plain")
    # Two spaces set phrases apart, but a screen reader pauses only at punctuation.
    text = "".join(", " if part.text == "  " else part.text for part in parts)
    senders = sorted({message.sender for message in line.messages if message.seq <= seq})
    return f"{text} (from {listed(senders)})" if senders else text
