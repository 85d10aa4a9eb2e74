"""Everything that explanations say, by kind; what a sentence speaks of stands in braces."""

from __future__ import annotations

from typing import Final

from paxos_engine.why.sentences import commands, instances, nodes, unseen, waits

SENTENCES: Final = {
    **instances.SENTENCES,
    **nodes.SENTENCES,
    **commands.SENTENCES,
    **unseen.SENTENCES,
    **waits.SENTENCES,
}

IN_SHORT: Final = {**waits.IN_SHORT, **unseen.IN_SHORT}
"""The same in a few words, where a line has no room for a sentence."""
