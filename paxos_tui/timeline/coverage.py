"""Says which part of a run a filter or an export covers, when not all rows are in memory."""

from paxos_tui.timeline.timeline import Timeline


def coverage(timeline: Timeline) -> str:
    """Return a phrase such as "only the rows from 12 s on"; "" if all rows are in memory."""
    near = timeline.log.ladder()
    latest = timeline.latest_ladder
    if timeline.log.has_all_rows or not (near.rows and latest.rows):
        return ""
    start = f"from {near.rows[0].t:.1f} s"
    is_to_end = timeline.is_live or timeline.is_indexed
    end = "on" if is_to_end else f"to {latest.rows[-1].t:.1f} s"
    if near is latest:
        times = f"{start} {end}"
    elif not timeline.log.is_folded:
        times = f"{start} to {near.rows[-1].t:.1f} s"
    elif near.rows[-1].seq >= latest.rows[0].seq:
        times = f"{start} {end}"
    else:
        times = f"{start} to {near.rows[-1].t:.1f} s and {latest.rows[0].t:.1f} s {end}"
    if timeline.log.is_folded:
        return f"the main events, and all rows {times}"
    return f"only the rows {times}"
