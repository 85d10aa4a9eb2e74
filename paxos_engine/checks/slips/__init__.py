"""Tells slips in the log of another program from violations of Paxos."""
