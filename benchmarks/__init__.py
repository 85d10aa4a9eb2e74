"""Performance benchmarks. Run them with `make bench`, or `paxos-tui bench` in a checkout."""
