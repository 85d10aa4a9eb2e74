"""The Multi-Paxos protocol as pure state machines: no I/O, threads, clocks or global randomness.

Start with `acceptor.py` and `leader.py`, beside "Paxos Made Simple".
"""
