"""`backup`: copies the history of a running cluster into a file."""

from paxos_engine.exports import keep_old_name

keep_old_name(__name__, "read_index", "target_instance")
