"""Grades a user's own Paxos, and plays it in the lab.

`Run` (`counterexample.py`) judges the outcomes: validity, agreement, and what is learned or
applied. In the lab, `checks/outcomes.py` does the same. A proposer's value counts as requested only
from its first message on, or all proposers could agree on X in advance. For the same reason, the
clients of a log vary the order of their commands.

Doing nothing is always safe, so `vacuity.py` first checks that the file does something. `blame/`
begins its guess at the first breach of a rule.
"""
