"""The `str.format` templates of all explanation sentences, by kind.

Brackets mark a place or a time, which the textbook case leaves out. `$name` is one of the `TERMS`
of `wrong_rule` or `user_code`.
"""

from typing import Final

from paxos_engine.why.sentences import (
    admissions,
    breaches,
    commands,
    foreign,
    instances,
    nodes,
    openings,
    stretches,
    unseen,
    waits,
)

SENTENCES: Final = {
    **admissions.SENTENCES,
    **breaches.SENTENCES,
    **foreign.SENTENCES,
    **instances.SENTENCES,
    **nodes.SENTENCES,
    **commands.SENTENCES,
    **openings.SENTENCES,
    **stretches.SENTENCES,
    **unseen.SENTENCES,
    **waits.SENTENCES,
}

IN_SHORT: Final = {**admissions.IN_SHORT, **waits.IN_SHORT, **unseen.IN_SHORT}
"""Short forms of some sentences, for status lines."""
