"""Tests of `paxos_engine.trace`."""
