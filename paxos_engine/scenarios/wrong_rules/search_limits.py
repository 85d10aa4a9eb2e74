"""The wrong rules that the exhaustive search (one instance, no retries) misses by default."""

from typing import Final

NEED_A_CRASH: Final = ("forget-promises", "forget-votes", "answer-first", "reuse-numbers")
"""Wrong rules about durability, which show only after a crash."""

BEYOND: Final = {
    "compacted-is-empty": "it needs a snapshot, and many instances before one",
    "no-op-at-once": "it needs a gap, and a chosen instance above that",
    "apply-past-gaps": "it needs a gap, and a chosen instance above that",
    "apply-twice": "it needs a client's command in two instances",
    **dict.fromkeys(
        ("highest-sequence", "apply-early"),
        "it needs two commands of one session that overtake each other",
    ),
    "old-copy": "it needs a disk on which somebody puts back an older copy",
    **dict.fromkeys(
        ("local-read", "lease-read"), "it needs a client that reads after a write, and answers"
    ),
    **dict.fromkeys(
        ("count-old-promise", "admit-at-once", "no-floor"), "it needs a disk that is replaced"
    ),
    **dict.fromkeys(
        ("claim-at-once", "never-again", "beat-unheard", "quorum-of-nacks", "no-duplicates"),
        "it only costs progress, and this search checks safety",
    ),
}
"""Maps each wrong rule that the exhaustive search cannot expose to the reason."""
