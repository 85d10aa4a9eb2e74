"""How much a trace records."""

from enum import StrEnum


class TraceLevel(StrEnum):
    """Which events a cluster's trace has, and therefore what is recorded, shown and checked.

    Fewer events cost less, and most of a trace is messages. `everything` has all events of
    `roles/events.py`. `protocol` leaves out messages, that is `sent`, `delivered`, `lost`,
    `duplicated`, `delayed` and `refused`, so that the rules about messages cannot be checked.
    `counters` has no events: they are only counted, and no rule is checked.
    """

    EVERYTHING = "everything"
    PROTOCOL = "protocol"
    COUNTERS = "counters"
