"""`paxos-tui serve`: the course in a browser, with a console process for each visitor.

Only the server's side needs the extra `web`: the console, the roster and the report do not.

A visit owns a console's process, and outlives its connections. Touch screens get their buttons from
the console (`buttons.py`). On an upright phone, a lesson's text comes with them, and the page shows
it in place of the console.
"""
