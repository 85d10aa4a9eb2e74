"""A running cluster of processes, as `paxos-tui attach` sees it."""
