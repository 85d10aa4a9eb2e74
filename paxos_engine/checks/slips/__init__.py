"""Tells slips in the log of another program from violations of Paxos.

It finds lines that the checks would skip, and votes that were never counted.
"""
