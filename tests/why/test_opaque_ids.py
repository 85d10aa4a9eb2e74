"""The ids of messages are opaque: explanations are the same under any other ids."""

import json
import re

import pytest

from paxos_engine import (
    ClusterView,
    Evidence,
    Recording,
    explain_event,
    explain_instance,
    explain_node,
)
from paxos_engine.roles import events as ev
from paxos_engine.trace.recording.json_codec import to_line
from tests.bundled_scenarios import BUNDLED_SCENARIOS, played
from tests.checks.malformed_logs import setting
from tests.trace.other_program import encoded, run
from tests.work_budget import one_in

NEW_IDS = {
    "plain": lambda found: f'"m{found[2]}{found[1].lower()}"',
    "misleading": lambda found: f'"A1.{int.from_bytes(found[1].encode())}{found[2]}"',
}


def sentences(lines):
    """Return all that is said about the instances, nodes and proposals of a trace."""
    entries = list(Recording(lines))
    view = ClusterView()
    for entry in entries:
        view.apply(entry)
    evidence = Evidence(view, entries)
    proposals = [entry for entry in entries if isinstance(entry.event, ev.Proposed)]
    explanations = [
        *(explain_instance(evidence, instance) for instance in range(1, 5)),
        *(explain_node(evidence, node) for node in view.nodes),
        *(explain_event(evidence, entry) for entry in proposals),
    ]
    return [(line.text, line.events) for found in explanations for line in found.lines]


@pytest.mark.parametrize("new_id", NEW_IDS)
@pytest.mark.parametrize("scenario", one_in(12, BUNDLED_SCENARIOS.values()), ids=BUNDLED_SCENARIOS)
def test_other_ids_change_no_sentence(scenario, new_id):
    lines = [to_line(entry) for entry in played(scenario.id, scenario.wrong is not None).entries]
    own_id = re.compile(r'"([ACL]\d+)\.(\d+)"')
    renamed = [own_id.sub(NEW_IDS[new_id], line.decode()).encode() for line in lines]
    assert json.loads(renamed[-1])["seq"] == json.loads(lines[-1])["seq"]
    assert renamed != lines
    assert sentences(renamed) == sentences(lines)


@pytest.mark.parametrize("level", ["everything", "protocol"])
@pytest.mark.parametrize("cited", [lambda ids: ids, [], ["A1", "A2"]])
def test_an_innocent_leader_is_not_blamed_for_how_it_cites_its_promises(level, cited):
    lines = setting("proposed", "promises", cited)(run(level=level))
    said = " ".join(text for text, _ in sentences(encoded(lines)))
    assert "#3 holds 'set k 3'" in said
    assert "WRONG" not in said
    assert not re.search(r"\bm\d", said)


def test_a_leader_that_ignores_a_report_is_still_blamed():
    said = " ".join(text for text, _ in sentences(encoded(run(bug="ignores reports"))))
    assert re.search(r"WRONG: L\d proposed .*? A\d", said)
