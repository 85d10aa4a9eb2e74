"""Reads the votes that a promise reports."""

from collections.abc import Iterable
from operator import attrgetter

from paxos_engine.roles.messages import AcceptedReport


def highest_reports(reported: Iterable[AcceptedReport]) -> dict[int, AcceptedReport]:
    """Return the highest-numbered vote of each instance, in the order of the instances.

    Our acceptors report no others, but those of another program may report all their votes.
    """
    ascending = sorted(reported, key=attrgetter("instance", "number"))
    return {report.instance: report for report in ascending}
