"""The lab takes the names that its moves take, and refuses moves that would exhaust memory."""

import pytest

from paxos_engine import Lab, LabError


@pytest.mark.parametrize(
    ("name", "rule"), [("right", ""), ("Right", ""), (" Count-Messages ", "count-messages")]
)
def test_switch_rules_takes_the_names_of_the_move(name: str, rule: str) -> None:
    lab = Lab("own-value")
    assert lab.switch_rules(name) == []
    assert lab.wrong_rule == rule


def test_doubling_ends_at_a_limit(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("paxos_engine.scenarios.scripted_world.MAX_COPIES", 100)
    lab = Lab()
    before = lab.pending()
    with pytest.raises(LabError, match="127 copies of messages would be held; the limit is 100"):
        lab.do(*["double accept L1->A1"] * 40)
    assert lab.pending() == before
