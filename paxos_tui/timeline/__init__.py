"""Seeking and playback in a run: a live cluster, a recording, a scenario or a lab.

In goes the trace of a run, which may still grow. Out comes the cluster as it was at any event: a
`ClusterView`, the rows of the message log, and the safety verdict. Nothing here acts on a cluster
or paints, so the screen treats every kind of run alike. `Timeline` holds four parts:

    source  ->  index  ->  cursor  ->  log
    sources.py  index.py   cursor.py   log.py

- The *source* reads entries on from any `Place`, which is an entry and its line. The header is
  line 1. Lines count what the source has, and `seq` what has happened, so they part at a hole.
- The *index* reads every entry once, in order. Its view is the present. On its way it leaves
  checkpoints, which are copies of its view and ladder, and it notes where things happened.
- The *cursor* is the moment on the screen. While it *follows*, it shows the index's own view.
  Otherwise it has a view of its own: it restores the nearest checkpoint before its target, and
  applies the entries from there on. Views only go forward, so a step back is a seek too.
- The *log* owns the selection, the filter and the opened folds. Selecting a line moves the cursor.

After a far jump in a file, the screen first shows a *preview* (`previewing.py`): another cursor,
with a source and an index of its own, which begin shortly before the target. A pane shows it only
as far as it declares (`Drawn.in_preview`), and an action waits unless `works_in_preview` says so.

What always holds:

1. The index never goes back. A lab that undoes a move makes a new index, and a new cursor.
2. The first checkpoint is at the header, and is never dropped. So every seek has a start.
3. The cursor is never past the index. So the verdict at the cursor is known.
4. The cursor's ladder is never behind its view. It may be ahead, since a row can be drawn as of any
   earlier event.
5. The view at an event is the same by whichever way the cursor came, unless entries are gone from
   the source. So a checkpoint never changes: whoever restores one copies it before applying to it.
6. A block of evicted instances has the one that was asked for.
7. Missing is never shown as absent. A hole reaches the views as `Skipped`, and an instance that was
   evicted while still open is marked as incomplete.
8. No key has to wait for a long run. Seeks and indexing go in slices (`Cursor.work`), and so does
   reading for an explanation (`rereading.py`).

The code asserts 1 to 4 and 6. `tests/tui/timeline/` compares seeks with reading straight through,
for 5 and 7.

An example: a live run has reached line 90,000, and the user goes to event 50,000.

1. `go_to_event` only sets a target, and returns. The screen says "going to event 50,000".
2. The first slice finds its line, 50,001. The cursor stops following, and restores the last
   checkpoint before that, say at line 49,153. That one is old, so it is unpacked from a file.
3. Further slices apply the other 848 entries, which the source reads from its archive. The cursor
   leaves a checkpoint of its own shortly before the target, so the next step back is quick.
   Meanwhile the index goes on with the running cluster.
4. The user selects instance 12 in the table, which this view evicted long ago. `rereading.py`
   continues the last checkpoint that still has it, up to that eviction, and caches the cells
   (`evicted.py`). The view corrects them by what each node has gained or lost since.
5. `End` makes the cursor follow again. Nothing is replayed, because the index has the present.
"""
