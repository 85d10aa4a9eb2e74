"""`paxos-tui serve`: the course in a browser, with a console process for each visitor.

Only `server.py`, `address.py` and `visit.py` need the extra `web`.
"""
