"""An acceptor votes only once in an instance.

This stalls. No two values are chosen, but once the votes are split between proposals, none of them
may ever get a quorum.

    paxos-tui explore --rule votes_once.py
"""

from dataclasses import replace

from paxos_engine import RIGHT


class VotesOnce(RIGHT.acceptor_protocol):
    """Keeps its first vote for ever."""

    def may_accept(self, number):
        """Refuse every proposal but the one that it has accepted."""
        return self.accepted_number in (None, number) and super().may_accept(number)


RULES = replace(RIGHT, acceptor_protocol=VotesOnce)
