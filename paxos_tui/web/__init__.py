"""`paxos-tui serve`: the course in a browser, with a console process for each visitor.

Only the server's side needs the extra `web`: the console, the roster and the report do not.
"""
