"""The `str.format` templates of all explanation sentences, by kind."""

from __future__ import annotations

from typing import Final

from paxos_engine.why.sentences import admissions, commands, instances, nodes, unseen, waits

SENTENCES: Final = {
    **admissions.SENTENCES,
    **instances.SENTENCES,
    **nodes.SENTENCES,
    **commands.SENTENCES,
    **unseen.SENTENCES,
    **waits.SENTENCES,
}

IN_SHORT: Final = {**admissions.IN_SHORT, **waits.IN_SHORT, **unseen.IN_SHORT}
"""Short forms of some sentences, for status lines."""
