"""Checks each node alone against the rules from which Paxos is proved safe."""
