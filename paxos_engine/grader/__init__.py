"""Grades a user's own Paxos, and plays it in the lab."""
