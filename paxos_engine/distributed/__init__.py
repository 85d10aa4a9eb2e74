"""The driver that runs each node as a process of its own, on one machine or several."""

from paxos_engine.exports import keep_old_name

keep_old_name(__name__, "reachability", "unreachable_nodes")
