"""Earlier revisions of the protocol, for the recordings and scenarios that depend on them.

A recording holds inputs, and a saved step names messages, so both need the roles to act exactly as
they did. Like a wrong rule, each earlier behaviour is a subclass that undoes one change.
`selection.py` lists them, and alone chooses among them. A reader of the protocol can skip it all.
"""
