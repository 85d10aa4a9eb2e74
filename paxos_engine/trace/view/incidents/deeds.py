"""The table of deeds: the events that a user or a script brings about on purpose.

A fault that lasts is found by `conditions.py`. Anything else that a key or an action does needs
only a row here, and is then named wherever a cause is given.
"""

from typing import Final, NamedTuple

from paxos_engine.roles import events as ev


class Deed(NamedTuple):
    """One row of the table.

    Args:
        words: completes "the votes were ..." for a message, and "L1 was replaced ..." for a claim.
        in_log: the reason in the row of a claim.
        sentence: the sentence that explains a claim.
        is_order: whether a leader claims without any timeout.
        may_last: whether a message that is sent again may fare no better.
    """

    words: str
    in_log: str = ""
    sentence: str = ""
    is_order: bool = False
    may_last: bool = False


HELD: Final = Deed("held back on purpose", may_last=True)

DEEDS: Final[dict[tuple[type[ev.Event], str], Deed]] = {
    (ev.Lost, ev.BY_USER): Deed("lost by the user"),
    (ev.Lost, "drop"): Deed("dropped on purpose", may_last=True),
    (ev.Delayed, "hold"): HELD,
    (ev.Delayed, "delay"): Deed("delayed on purpose"),
    (ev.Suspected, ev.BY_USER): Deed("by the user", "user's order", "told to lead", is_order=True),
    (ev.Suspected, ev.BY_SCRIPT): Deed(
        "by the scenario", "scenario's order", "scripted to lead", is_order=True
    ),
    (ev.Suspected, ev.BY_SETUP): Deed(
        "by the set-up", "there was no primary yet", "set up to lead", is_order=True
    ),
    (ev.Suspected, ev.BY_CLOCK): Deed(
        "because a clock was changed on purpose", "a clock was changed", "clock changed"
    ),
}
"""The deeds, by the type of their event and its reason."""


def deed_of(event: ev.Event, header: ev.Header | None, *, has_adversary: bool) -> Deed | None:
    """Return what was done on purpose in an event of the run with `header`, if anything."""
    reason = event.by if isinstance(event, ev.Delayed) else getattr(event, "reason", "")
    if header is None or header.is_foreign:
        return None
    if reason == "delay" and (has_adversary or not header.is_scripted):
        return None  # the adversary gives the same reason as a scenario
    return DEEDS.get((type(event), reason))
