"""The verdict on another program's log, from the rules that hold in every Paxos.

They are those of Lamport's Voting specification. They speak only of promises, votes and decisions,
so it does not matter what a promise reports, who owns a ballot, or how a leader finds its value.

`rules.py` has the rules, and knows no file format. `full_form.py` feeds it the events of a trace,
and `plain_form.py` the lines of a plain log.
"""
