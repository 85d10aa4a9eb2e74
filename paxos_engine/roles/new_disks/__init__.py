"""New disks: how a node that has lost its disk may take part again.

`paxos-tui help progress` gives the idea, and `docs/model/new_disk.pml` checks the rules below. No
votes are copied, and nothing new enters the log. Names such as S25 are scenarios.

The disks of a node are numbered 1, 2, 3 and so on. Each node keeps a *table* of the highest disk
number that it knows for each node, such as "A1 has disk 2". Nodes that still have their first disk
are left out.

1. A new disk has a higher number than any earlier disk of its node, and waits to be admitted. Its
   first record says so. Otherwise a restart would turn it into an ordinary empty disk.
2. A waiting node does not promise, vote or claim, because it has forgotten its promises, its votes
   and its rounds. It answers heartbeats with `rejoin`. A waiting acceptor does nothing else. A
   waiting leader also learns values and takes snapshots.
3. The primary runs phase 1 under a new number `n`, with a prepare that names the new disk. Each
   acceptor adds that disk to its table, and syncs the table together with its promise. Every
   promise carries the table. This phase 1 is needed because a vote from the old disk may still
   complete a quorum. For each proposal below `n`, it either finds the value or keeps it from being
   chosen (S25b).
4. This phase 1 needs the larger of the two quorums, and counts only promises whose table names the
   new disk. The larger quorum shares an acceptor with every quorum of either phase. The table
   proves that the promise was made after the loss. The number `n` cannot prove that, because a
   leader that has lost its own disk may use a number twice.
5. In every phase 1, a leader discards an acceptor's promise if another promise shows a newer disk
   of that acceptor. Suppose that L1 has a promise from A1's old disk, and that A2's promise says
   "A1 has disk 2". If A1's promise is for a number above `n`, its new disk will not keep it. So L1
   discards A1's promise, also if only some of its datagrams have arrived, and asks A1 again. L1
   always finds out in time, because its quorum shares an acceptor with the quorum of rule 4 (S25).
6. The primary admits an acceptor once the snapshots of a majority of leaders cover the floor. The
   *floor* is the last instance that phase 1 reported or that the primary knows of. The acceptor
   will answer "compacted" for all instances up to the floor, so a later primary must find them in a
   snapshot. The primary takes one itself, and sends `take-snapshot` to the other leaders.
7. `admit` carries `n`, the floor, and the tables of the promises merged into one. A node takes it
   only if that table names its present disk. An admission that was meant for disk 2 knows nothing
   of disk 2's later votes, so disk 3 must not take it. For the same reason, the primary sends no
   `admit` if its prepare named disk 2 and a promise shows disk 3.
8. The acceptor records its admission in one sync. It has now dropped the instances up to the floor,
   has promised `n` for all later ones, has the table, and no longer waits. So it never says
   "nothing accepted" where its old disk may have voted (S25c). It needs the promise and the table
   because an earlier admission of another node may rest on what its old disk promised and knew.
9. A leader takes its `admit` only once it has fetched the history up to the floor. Otherwise
   another leader could lose its disk next, and with it the last copy of what the acceptors have
   dropped. The leader also records the round of `n` as used, because `n` is above every number
   under which its old disk can have proposed. It is `up` when all of that is synced.

If the primary changes in the middle, the new one gets `rejoin` in answer to its heartbeats, and
starts again at rule 3.

Three other designs do not fit:

- Give the node a new identity, and vote it in through the log, as etcd does. A primary would then
  have to know who votes in an instance before it proposes there, so a change of members could take
  effect only a fixed number of instances later. Here a primary has no such window, and one promise
  covers all later instances.
- Stop the log, and go on in a new epoch with other members, as in Stoppable Paxos. That is the
  right way to change the size of a cluster, and a successor does it by hand. It cannot happen
  within a run, because a trace has only one set of members and quorums.
- Copy the votes of the other acceptors. That is not safe, because they may not know all that the
  lost disk has sent.
"""
