"""Renaming an attribute of a role cannot silently change the state of the exhaustive search."""

import pytest

from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.scenarios import WRONG_RULES
from paxos_engine.simulation.exhaustive.rolestate import frozen


@pytest.mark.parametrize("name", ["messages", "primary", "attempts", "_target"])
def test_a_name_that_is_ignored_in_another_class_is_state(name: str) -> None:
    acceptor = ProtocolConfig().make("A1", 1)
    setattr(acceptor, name, 1)
    before = frozen(acceptor)
    setattr(acceptor, name, 2)
    assert frozen(acceptor) != before


def test_renaming_an_ignored_attribute_is_an_error() -> None:
    acceptor = ProtocolConfig().make("A1", 1)
    acceptor._position = vars(acceptor).pop("_mark")
    with pytest.raises(AttributeError, match="PaxosAcceptor has no _mark"):
        frozen(acceptor)


def test_a_subclass_ignores_the_attributes_listed_for_its_base() -> None:
    acceptor = ProtocolConfig(rules=WRONG_RULES["forget-votes"].rules).make("A1", 1)
    before = frozen(acceptor)
    acceptor._mark += 1
    assert frozen(acceptor) == before
