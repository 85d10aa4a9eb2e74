"""The supervisor behind `paxos-tui up`, which starts and watches node processes.

Its loop never waits for a disk, or for a killed process. Each node's files have their own threads
(`distributed/disk_worker.py`), and a request that needs them is a generator (`deferred.py`). A node
reports its own hanging writes, because a cache may answer reads.

The supervisor carries out a restart itself, so an interrupted command leaves no node down. A
`restart` holds a lease at every node that answers, so two cannot rely on each other's nodes.
"""
