"""The client library: `connect`, commands and subscriptions.

A client node is ready for commands only while it gets beacons, which a primary sends while a quorum
answers it. Beacons are no part of the protocol or the trace.

A connection belongs to one process, and builds its parts again after a fork. Under gevent its
threads are greenlets, which survive a fork, so each checks its process id after every wait
(`greenlets.py`).

A reader finds the end of the history without a command (`read_index.py`). A backup asks the primary
and a quorum. If the primary is out of reach, it takes the acceptors' last votes, as a subscription
from "now" then does. Pages follow the speed of the link (`page_sizer.py`).
"""
