"""The supervisor behind `paxos-tui up`, which starts and watches node processes."""
