"""Stable storage: each node's write-ahead log (WAL), on disk or in memory."""
