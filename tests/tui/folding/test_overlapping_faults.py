"""What the console says about faults that overlap, from the keys to the words on the screen."""

import asyncio
import re

import pytest

from paxos_engine import ClusterConfig, why_waiting
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.trace.view.coverage import NO_OP
from paxos_engine.trace.view.incidents.headlines import headlines
from paxos_engine.trace.view.incidents.summary import tell
from paxos_tui.folding.fold import IncidentFold
from paxos_tui.picture.folds import fold_text
from paxos_tui.picture.incident_lines import incident_label
from paxos_tui.picture.parts import text_of
from paxos_tui.picture.stretch_remarks import outage_remark
from tests.runtime.driving import new_cluster
from tests.tui.driving import open_console
from tests.tui.folding.runs import fail_primary, indexed, loaded_run, page
from tests.tui.folding.stretches import stretch_texts, view_of
from tests.why.simulated import SimulatedCluster


def sentences(timeline) -> list[str]:
    lines: list[IncidentFold] = timeline.log.incident_lines()
    return [text_of(incident_label(line, 68)) for line in lines]


@pytest.mark.slow
async def test_g_is_told_as_a_gap_and_its_no_op_has_not_waited() -> None:
    async with open_console(config=ClusterConfig(leaders=1, acceptors=3, seed=1)) as console:
        await console.press("w")
        await console.wait_for_answers(5)
        await console.press("G")
        await console.wait_for_text("is open: the primary")
        await console.press("end")
        await asyncio.sleep(0.5)
        origins = console.view.matrix.coverage.origins
        (gap,) = [span.first for span in origins.spans if span.label == NO_OP]
        (sentence,) = sentences(console.app.viewer.home)
        assert f"with L1 cut off before: a gap at #{gap}" in sentence
        assert outage_remark(console.view, gap) == ""
        assert outage_remark(console.view, gap + 1) == "waited for a quorum"


def test_a_wait_in_the_table_names_its_cause_if_the_row_names_another_fault() -> None:
    actions = {1: lambda cluster: cluster.fail("A1"), 2: fail_primary}
    rows = stretch_texts(view_of(loaded_run(6, 10, actions)))
    (waiting,) = [row for row in rows if "wait" in row]
    assert re.search(r"A1 .*; commands waited 0\.\d s with L2 down$", waiting)


def test_a_fault_that_lasts_has_no_meanwhile() -> None:
    actions = {1: lambda cluster: cluster.fail("L1"), 3: lambda cluster: cluster.fail("A2")}
    timeline = indexed(loaded_run(4, 3, actions))
    timeline.cursor.follow()
    assert sentences(timeline) == ["L1 is down", "A2 is down"]


@pytest.mark.slow
def test_incidents_that_share_a_line_have_the_wait_that_ended_after_it() -> None:
    actions = {
        1: lambda cluster: cluster.fail("A1"),
        3: lambda cluster: cluster.fail("A2"),
        5: lambda cluster: cluster.fail("A3"),
        7: lambda cluster: [cluster.recover(name) for name in cluster.acceptors],
        8: lambda cluster: cluster.pause("A1"),
    }
    timeline = indexed(loaded_run(9, 3, actions))
    timeline.cursor.follow()
    assert re.fullmatch(
        r"2 earlier incidents, longest wait 3\.\d s", fold_text(page(timeline, 5)[0])
    )


@pytest.mark.slow
def test_a_leader_that_has_nobody_to_fetch_from_is_not_silent() -> None:
    actions = {
        1: lambda cluster: [cluster.fail("A3"), cluster.faults.set_disk_delay(1.9)],
        2: lambda cluster: cluster.faults.partition([["L2", "A1"]]),
    }
    entries = loaded_run(8, 20, actions)
    assert "silent" not in [incident.kind for incident in view_of(entries).incidents]


def test_full_logs_are_blamed_on_the_leader_that_they_wait_for() -> None:
    cluster = SimulatedCluster(ProtocolConfig(acceptors=3, snapshot_every=4, retain=12))
    cluster.run(1.0)
    cluster.inject("fail", "L1")
    cluster.network(loss=0.06)
    for number in range(40):
        cluster.submit(f"v{number}")
        cluster.run(0.2)
    told = [tell(incident) for incident in headlines(cluster.view.incidents)]
    assert re.fullmatch(r"L1 is down: commands waited [3-7]\.\d s", told[0])
    assert not re.search(r"waited [1-9]", told[1])


async def test_classic_mode_needs_the_larger_quorum() -> None:
    config = ClusterConfig(mode="classic", phase1=4, phase2=2)
    async with open_console(config=config) as console:
        await console.press("1", "2")
        await console.wait_for_status("A2 failed. 3 of 5 acceptors are up, 4 needed.")
        assert why_waiting(console.cluster) == "3 of 5 acceptors up, 4 needed"


def test_a_run_without_a_trace_names_the_same_causes() -> None:
    with new_cluster(ClusterConfig(acceptors=3)) as cluster:
        cluster.submit("first").result()
        cluster.fail("A1")
        cluster.faults.set_disk_delay(5.0, ["A2"])
        assert why_waiting(cluster) == ""
        cluster.submit("second")
        assert why_waiting(cluster) == "slow disks, 5 s for each sync, with A1 down"
