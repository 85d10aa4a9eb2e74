"""What the screen says about the primary and the quorum while the network is split."""

import pytest

from paxos_engine.roles import events as ev
from paxos_engine.roles.values import ProposalNumber
from paxos_engine.trace.view.reachability import newest_primary
from paxos_tui.picture.columns import lay_out_overview
from paxos_tui.picture.heads import heads
from paxos_tui.picture.parts import text_of
from paxos_tui.picture.status import cluster_summaries, failed_primary, status_sentences
from tests.tui.scripted_views import HEADER, view_of


def split(old, new, failed=()):
    """Return a view in which `new` has taken over from `old`, which is cut off with A1."""
    return view_of(
        (0, "", HEADER),
        (1, old, ev.BecamePrimary(ProposalNumber(1, int(old[1])), "")),
        (2, "network", ev.FaultsChanged(reason="", plan={"groups": [[old, "A1"]]})),
        (3, new, ev.BecamePrimary(ProposalNumber(2, int(new[1])), "")),
        *((4, name, ev.Failed("fail")) for name in failed),
    )


@pytest.mark.parametrize(("old", "new"), [("L1", "L2"), ("L2", "L1")])
def test_the_primary_is_the_one_with_the_highest_number(old, new):
    assert newest_primary(split(old, new).leaders) == new
    assert failed_primary(split(old, new, failed=[old, new])) == new
    assert next(status_sentences(split(old, new, failed=[old]))).text == f"{new} is primary."


def test_a_deposed_leader_is_not_called_primary_when_its_successor_fails():
    summaries = cluster_summaries(split("L2", "L1", failed=["L1"]))
    openings = ["L2 believes that it is primary.", "L2 deposed.", "No quorum."]
    assert [it[0].text for it in summaries] == openings


@pytest.mark.parametrize(("failed", "count"), [([], 2), (["A2"], 0), (["A2", "L1", "L2"], 0)])
def test_a_lone_acceptor_is_no_quorum(failed, count):
    columns = lay_out_overview([*HEADER.leaders, *HEADER.acceptors], 160)
    _, states = heads(split("L2", "L1", failed), columns, rows=2)
    assert text_of(states).count("quorum") == count
