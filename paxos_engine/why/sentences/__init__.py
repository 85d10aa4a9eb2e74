"""The `str.format` templates of all explanation sentences, by kind."""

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
"""Short forms of some sentences, for status lines."""
