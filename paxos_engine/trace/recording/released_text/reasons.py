"""Translates the reasons and notes in the released events of nodes and drivers."""

import re
from typing import Final

from msgspec.structs import replace

from paxos_engine.roles import events as ev

EVENTS: Final = (ev.Header, ev.Retried, ev.Yielded, ev.Crashed, ev.WrittenOff, ev.Skipped)

_PROCESS_LOST: Final = "its memory and its unsynced records (its process ended: "


def disk_failure_in(defect: str) -> str:
    """Return the disk's error in the reason why a node broke; "" if the cause was another."""
    return defect.removeprefix("disk: ") if defect.startswith("disk: ") else ""


def translate(event: ev.Event) -> ev.Event:
    """Set the fields that the text of an event implies, and correct a text that may be false."""
    match event:
        case ev.Header(command=command) if command.startswith(("paxos-tui play ", "paxos-tui lab")):
            is_wrong = command.startswith("paxos-tui play ") and command.endswith(" --wrong")
            return replace(event, is_scripted=True, has_wrong_rule=event.has_wrong_rule or is_wrong)
        case ev.Retried(reason=reason) if reason.startswith("redirected"):
            return replace(event, redirected=True)
        case ev.Yielded(reason="a heartbeat of a higher number"):
            return replace(event, heard_higher=True)
        case ev.Yielded(number, reason) if reason.endswith(" sent a nack"):
            # Until 3.1.0, that was said of a heartbeat reply too.
            return ev.Yielded.outbid(number, reason.removesuffix(" sent a nack"))
        case ev.Crashed(forgotten=forgotten, exit_reason="") if _PROCESS_LOST in forgotten:
            return replace(event, exit_reason=forgotten.partition(_PROCESS_LOST)[2][:-1])
        case ev.Crashed("power cut", forgotten) if forgotten.endswith("not yet on disk"):
            return replace(event, had_unsynced=True)
        case ev.Crashed(kind) if disk_failure_in(kind):
            return replace(event, disk_failed=True)
        case ev.WrittenOff(reason=reason) if reason.endswith(" was wiped"):
            return replace(event, by_wipe=True)
        case ev.Skipped(reason=reason, nodes=()):
            return replace(event, nodes=tuple(re.findall(r"\b[ACL]\d+\b", reason)))
    return event
