"""The process that runs one node and serves programs."""
