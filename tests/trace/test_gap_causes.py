"""The gap pane names the one fault that a test has put between a backup and the other nodes."""

import pytest

from paxos_engine import ClusterConfig, TraceLevel
from paxos_engine.faults.profiles import LinkFaults
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Accept, Accepted
from paxos_engine.trace.view.gap_causes import GapCause
from paxos_tui.console.widgets.gap_pane import GapPane
from paxos_tui.picture.gaps import gap_lines
from paxos_tui.picture.parts import text_of
from tests.runtime.driving import new_cluster, until
from tests.trace.gap_events import trace, view_of
from tests.trace.view_feeder import N1, X


def view_after_a_miss(link, **config):
    """Keep one command from L1: by the faults of its link from L2, or with None by failing it."""
    cluster = new_cluster(ClusterConfig(seed=1, acceptors=3, **config))
    reader = cluster.trace.reader(limit=100_000)
    with cluster:
        cluster.submit("first").result()
        cluster.runner.sleep(0.01)
        if link is None:
            cluster.fail("L1")
        else:
            cluster.faults.set_link("L2", "L1", link)
        cluster.submit("missed").result()
        cluster.runner.sleep(0.01)
        cluster.recover("L1")
        cluster.faults.set_link("L2", "L1", LinkFaults())
        cluster.submit("last").result()
        until(lambda: cluster.applied("L1") == cluster.applied("L2"))
        return view_of(reader.drain(100_000))


@pytest.mark.parametrize(
    ("link", "long", "short", "column"),
    [
        (LinkFaults(loss=1), "messages were lost", "messages lost", "lost"),
        (LinkFaults(delay=5), "messages were still under way", "messages late", "late"),
        (None, "it was down", "it was down", "was down"),
    ],
)
def test_the_pane_and_the_list_say_why_a_leader_missed_an_instance(link, long, short, column):
    view = view_after_a_miss(link)
    _, row = gap_lines(view, 120, 2, "G")
    assert text_of(row).endswith(f"L1 missed it: {long}, so it asked another leader")
    (heading,) = gap_lines(view, 80, 1, "G")
    assert f"#3 fetched missed: {short} " in text_of(heading)
    table = GapPane("gaps")
    table.load(view)
    assert f" {column} " in text_of(table.row(0, 80))


def test_a_trace_without_messages_gives_no_cause():
    view = view_after_a_miss(LinkFaults(loss=1), trace_level=TraceLevel.PROTOCOL)
    _, row = gap_lines(view, 120, 2)
    assert text_of(row).endswith("L1 missed it, so it asked another leader")


ACCEPT = ev.Sent("accept", "L1", Accept(instance=1, number=N1, value=X, chosen_up_to=0), 0)
VOTE = ev.Sent("vote", "L1", Accepted(number=N1, intervals=((1, 2),)), 0)
DELAYED = ev.Delayed("accept", "L2", "delay", 1.0)
LOST = ev.Lost("vote", "A1", "loss")


@pytest.mark.parametrize(
    ("fates", "instance", "cause"),
    [
        ([DELAYED, LOST], 1, GapCause.LOST | GapCause.LATE),
        ([DELAYED, LOST], 2, GapCause.LOST),
        ([DELAYED, LOST], 3, GapCause.UNKNOWN),
        ([DELAYED, ev.Delivered("accept", "L2")], 1, GapCause.UNKNOWN),
        ([DELAYED, ev.Lost("accept", "L2", "partition")], 1, GapCause.LOST),
        ([DELAYED, ev.Skipped(1)], 1, GapCause.UNKNOWN),
        ([LOST, ev.Crashed("power cut", "")], 1, GapCause.UNKNOWN),
    ],
)
def test_only_messages_that_are_known_to_be_missing_are_a_cause(fates, instance, cause):
    (gap,) = view_of(trace(ACCEPT, VOTE, *fates, ev.GapFound(instance, "missed"))).gap_ranges
    assert gap.cause == cause
