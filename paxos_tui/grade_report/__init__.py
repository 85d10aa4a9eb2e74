"""The report of `paxos-tui grade` for one file: its progress bar, its text and its JSON."""
