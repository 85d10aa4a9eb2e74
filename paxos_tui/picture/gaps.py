"""The gap-filling pane of the main screen: the main gaps, what filled them, and why."""

from collections.abc import Sequence
from operator import attrgetter
from typing import Final, NamedTuple

from rich.cells import cell_len

from paxos_engine import ClusterView, words
from paxos_engine.trace.view.gap_causes import GapCause
from paxos_engine.trace.view.gap_ranges import PROPOSED, GapRange
from paxos_engine.trace.view.gaplog import FILLED
from paxos_tui.picture.headings import heading_room, pane_heading
from paxos_tui.picture.parts import Part, clipped, width_of
from paxos_tui.text import Quoted, fit, visible

TITLE: Final = "gap filling"

WHAT_A_GAP_IS: Final = "A gap is an open instance. Later ones cannot be applied until it is filled."

SHORT_VALUE = 12
LONG_VALUE = 24
"""Cells for a value in the heading, and in a row of its own."""

LONG_CATCH_UP: Final = 10
"""Gaps from which a catch-up tells of an outage, and not of a few lost messages."""

TAKEOVER_SECONDS: Final = 1.0
"""A no-op comes before the values that were found up to so much later, by the same takeover."""


class CauseWords(NamedTuple):
    """Why a leader missed instances: for a wide row, for a narrow one, and for a list's column."""

    long: str
    short: str
    column: str


_CAUSES: Final = {
    GapCause.DOWN: CauseWords("it was down", "it was down", "was down"),
    GapCause.LOST: CauseWords("messages were lost", "messages lost", "lost"),
    GapCause.LATE: CauseWords("messages were still under way", "messages late", "late"),
    GapCause.LOST | GapCause.LATE: CauseWords(
        "messages were lost or still under way", "messages lost or late", "lost/late"
    ),
}
_DOWN_AND_NETWORK: Final = CauseWords(
    "it was down, or messages did not arrive", "partly while down", "several"
)


def cause_words(gap: GapRange) -> CauseWords | None:
    """Return why a leader missed a gap; None if it has another reason, or the trace shows none."""
    if not (gap.is_missed and gap.cause):
        return None
    return _CAUSES.get(gap.cause, _DOWN_AND_NETWORK)


def gap_lines(view: ClusterView, width: int, height: int, key: str = "") -> list[list[Part]]:
    """Return the pane's lines. If it has only one, the heading lists the gaps.

    Args:
        view: the cluster.
        width: the total width, in cells.
        height: the number of lines, including the heading.
        key: the key that makes a gap; "" if none can be made.
    """
    gaps = _by_importance(view.gap_ranges)
    if not gaps:
        empty = [Part("  "), *_no_gaps(view, key)]
        lines = [pane_heading(TITLE, width, inline=empty)]
        return [*lines, clipped([Part(f"   {WHAT_A_GAP_IS}", "dim")], width - 1)][:height]
    if height == 1:
        return [_heading_with_gaps(view, gaps, width, key)]
    note = _note(view, view.open_gap_count, key, lists_all=len(gaps) < height)
    listed = [view.as_typed(gap) for gap in _by_time(gaps[: height - 1])]
    return [pane_heading(TITLE, width, note), *_rows(listed, width - 1)]


def _heading_with_gaps(
    view: ClusterView, all_gaps: Sequence[GapRange], width: int, key: str
) -> list[Part]:
    """Return a heading with as many of the first gaps as fit, and at least a part of one."""
    gaps = _without_repeats(all_gaps[:width])  # no more can fit, and wording them takes time
    gaps = [view.as_typed(gap) for gap in gaps]
    # "filled" counts each leader's gap, so it says "in all" if an entry may stand for several.
    hides_filled = len(gaps) < len(all_gaps) and view.filled_gap_count > 0
    open_count = view.open_gap_count

    def note(listed: int, key: str) -> str:
        lists_all = listed >= len(gaps) and not hides_filled
        return _note(view, open_count, key, lists_all=lists_all)

    def fits(listed: int, key: str) -> bool:
        return width_of(_inline(gaps[:listed])) <= heading_room(TITLE, width, note(listed, key))

    # One cause says more than a second catch-up, or than the note.
    if (cause := cause_words(gaps[0])) and all(gap.is_missed for gap in all_gaps):
        explained = [*_inline(gaps[:1]), Part(f": {cause.short}", "dim")]
        for shown in (note(1, key), note(1, ""), ""):
            if width_of(explained) <= heading_room(TITLE, width, shown):
                return pane_heading(TITLE, width, shown, explained)
    if not fits(2, key):
        key = ""
    listed = 1
    while listed < len(gaps) and fits(listed + 1, key):
        listed += 1
    shown = note(listed, key)
    inline = clipped(_inline(gaps[:listed]), heading_room(TITLE, width, shown))
    return pane_heading(TITLE, width, shown, inline)


def _without_repeats(gaps: Sequence[GapRange]) -> list[GapRange]:
    """Return the first of any gaps that read alike in a heading, as those of two leaders may."""
    distinct: dict[tuple[int, int, str], GapRange] = {}
    for gap in gaps:
        distinct.setdefault((gap.first, gap.last, _action(gap, is_short=True)), gap)
    return list(distinct.values())


def instances_text(gap: GapRange) -> str:
    """Return "#4" for one gap, or "#4 to #115" for a range."""
    return f"#{gap.first}" if gap.count == 1 else f"#{gap.first} to #{gap.last}"


def share_text(gap: GapRange) -> str:
    """Return how many instances of a range were gaps: "all 112" or "7 gaps, all"."""
    if gap.count < gap.length:
        return f"{gap.count:,} gaps, {'both' if gap.count == 2 else 'all'}"
    return "both" if gap.count == 2 else f"all {gap.count:,}"


def _by_importance(gaps: Sequence[GapRange]) -> list[GapRange]:
    """Return the gaps in the order in which they get room."""
    ranked = sorted(gaps, key=_importance, reverse=True)
    # Each takeover under load finds values, and their lines would hide every catch-up.
    position = next((at for at, gap in enumerate(ranked) if _is_long(gap)), 0)
    if position > 1:
        ranked.insert(1, ranked.pop(position))
    return ranked


def _importance(gap: GapRange) -> tuple[bool, bool, bool, float, int]:
    is_blocking = gap.outcome == "open" and (not gap.is_missed or _is_long(gap))
    t = gap.latest_t + (TAKEOVER_SECONDS if gap.outcome == "no-op" else 0.0)
    return is_blocking, gap.outcome in PROPOSED, _is_long(gap), t, gap.first


def _is_long(gap: GapRange) -> bool:
    return gap.count >= LONG_CATCH_UP


def _by_time(gaps: Sequence[GapRange]) -> list[GapRange]:
    return sorted(gaps, key=attrgetter("t", "first"))


def _no_gaps(view: ClusterView, key: str) -> list[Part]:
    if view.header is not None and view.header.level == "counters":
        return [Part("not recorded at this trace level", "dim")]
    none = "none seen" if view.skipped else "none so far"
    if not key:
        return [Part(none, "dim")]
    return [Part(f"{none}: press ", "dim"), Part(key, "key"), Part(" to make one", "dim")]


def _note(view: ClusterView, open_count: int, key: str, *, lists_all: bool) -> str:
    """Return the end of the heading: the counts, and the key that makes a gap."""
    more = "+" if view.skipped else ""
    counts = {"open": open_count, "filled": view.filled_gap_count}
    note = "  ".join(f"{count:,}{more} {name}" for name, count in counts.items() if count)
    if note and not lists_all:
        note += " in all"
    if key and not open_count:  # the footer has no room for this key at 80 columns
        note += f"  {key} makes one"
    return note.lstrip()


def _inline(gaps: Sequence[GapRange]) -> list[Part]:
    parts = []
    for gap in _by_time(gaps):
        parts.append(Part(f"  {instances_text(gap)} ", "strong"))
        parts.append(Part(Quoted(_action(gap, is_short=True)), _paint(gap)))
    return parts


def _rows(gaps: Sequence[GapRange], width: int) -> list[list[Part]]:
    instances_width = max(len(instances_text(gap)) for gap in gaps)
    actions = [_action(gap, is_short=False) for gap in gaps]
    longest = max(map(cell_len, actions))
    rows = []
    for gap, action in zip(gaps, actions, strict=True):
        row = [
            Part(f"{gap.t:9.3f}  ", "dim"),
            Part(f"{instances_text(gap):<{instances_width}}  ", "strong"),
            Part(Quoted(fit(action, longest)), _paint(gap)),
        ]
        wordings = _reason_wordings(gap)
        room = width - width_of(row) - 2
        reason = next((text for text in wordings if len(text) <= room), wordings[-1])
        rows.append(clipped([*row, Part(f"  {reason}", "dim")], width))
    return rows


def _paint(gap: GapRange) -> str:
    return "chosen" if gap.outcome in FILLED else "gap" if gap.outcome == "open" else "plain"


def _action(gap: GapRange, *, is_short: bool) -> str:
    if gap.count > 1:
        return _range_action(gap, is_short=is_short)
    width = SHORT_VALUE if is_short else LONG_VALUE
    value = "" if gap.value is None else visible(words(gap.value), width)
    match gap.outcome:
        case "no-op":
            return "no-op" if is_short else "filled with a no-op"
        case "found" | "learned":
            return f"{gap.outcome} {value}"
        case "own":
            return f"repeated {value}"
        case "catch-up":
            return f"fetched {value}"
    return gap.outcome


def _range_action(gap: GapRange, *, is_short: bool) -> str:
    if not is_short:
        return f"{share_text(gap)} {'fetched' if gap.outcome == 'catch-up' else gap.outcome}"
    verb = {
        "open": "lacks",
        "catch-up": "fetched",
        "covered by a snapshot": "fetched",
        "learned": "learned",
    }.get(gap.outcome, "missed")
    some = f" {gap.count:,}" if gap.count < gap.length else ""
    return f"{gap.node} {verb}{some}"


def _reason_wordings(gap: GapRange) -> list[str]:
    """Return the ways to say why a gap arose and how it ended, the longest first."""
    reason, response = _reason(gap)
    shorter = []
    if (cause := cause_words(gap)) and (gap.outcome == "open" or gap.outcome in FILLED):
        missed = f"{gap.node} missed {'it' if gap.count == 1 else 'them'}"
        reason = f"{missed}: {cause.long}"
        shorter = [f"{missed}: {cause.short}", f"{gap.node}: {cause.short}"]
    with_response = [f"{reason}, so {response}"] if response else []
    return [*with_response, reason, *shorter]


def _reason(gap: GapRange) -> tuple[str, str]:
    """Return the cause of what happened to a gap, and what the leader did about it, if anything."""
    leader = gap.node
    it = "it" if gap.count == 1 else "them"
    it_was = "it was" if gap.count == 1 else "they were"
    if gap.outcome == "open":
        if gap.reason == "missed":
            return f"{leader} missed {it}", "it asks another leader"
        return f"{leader} knows no chosen value for it", "it proposes one"
    return {
        "no-op": ("no promise reported a value", f"{leader} proposed a no-op"),
        "found": (f"a promise reported it under {gap.found_number}", f"{leader} proposed it again"),
        "own": ("no promise reported a value", f"{leader} proposed its own again"),
        "catch-up": (f"{leader} missed {it}", "it asked another leader"),
        "learned": (f"{leader} heard that {it_was} chosen", ""),
        "covered by a snapshot": (f"{leader} got {it} with a snapshot", ""),
        "left to the next primary": (f"{leader} stopped leading", ""),
        "forgotten in a crash": (f"{leader} lost its memory", ""),
    }.get(gap.outcome, ("events are missing", ""))
