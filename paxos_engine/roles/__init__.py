"""The Multi-Paxos protocol as pure state machines: no I/O, threads, clocks or global randomness.

The modules at the top are Paxos itself. Start with `acceptor_protocol.py` and `leader_protocol.py`,
or with `paxos-tui help reading`. The folders hold what a running system needs around it.

In comments, "paper 2.5" is a section of "Paxos Made Simple". `new_disks/__init__.py` has
"new-disk rule 4", and `paxos-tui play S12` shows "scenario S12".
"""

from typing import TYPE_CHECKING, Final

from paxos_engine.exports import keep_old_paths

MOVED: Final = {
    "election": "leading",
    "gaps": "leading",
    "heartbeat": "leading",
    "pre_vote": "leading",
    "proposer": "leading",
    "quorum_probe": "leading",
    "retransmit": "leading",
    "catch_up": "history",
    "compaction": "history",
    "log": "history",
    "machine": "history",
    "snapshot": "history",
    "transfer": "history",
    "window": "history",
    "client": "clients",
    "flow": "clients",
    "requests": "clients",
    "sessions": "clients",
    "typed": "clients",
    "disks": "new_disks",
    "recovery": "new_disks",
    "rejoin": "new_disks",
    "coalesce": "network",
    "rtt": "network",
    "validation": "network",
    "watermark": "network",
    "attributes": "assembly",
    "clone": "assembly",
    "config": "assembly",
    "parameters": "assembly",
    "rule_set": "assembly",
}
"""The folder of each module that was released directly in `roles`. Its old path still imports."""

if not TYPE_CHECKING:  # or type checkers would accept any name in this package
    __getattr__ = keep_old_paths(__name__, MOVED)
