"""Tests of `paxos_engine.why`."""
