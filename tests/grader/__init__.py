"""Tests of the grader for a user's own Paxos."""
