"""The Multi-Paxos protocol as pure state machines: no I/O, threads, clocks or global randomness.

Start with `acceptor.py` and `leader.py`, beside "Paxos Made Simple". In comments, "(2.5)" is a
section of that paper, and "(S12)" is a scenario: `paxos-tui play S12` shows it.
"""
