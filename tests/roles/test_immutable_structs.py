"""Messages are immutable, both for the type checker and at run time."""

import pickle
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest

from paxos_engine.roles.messages import CatchUpRequest, Nack, SnapshotRequest
from paxos_engine.roles.values import ProposalNumber

MUTATING_PROGRAM = """
from paxos_engine.roles.messages import Nack
from paxos_engine.roles.values import ProposalNumber

nack = Nack(ProposalNumber(1, 1), 7, ProposalNumber(2, 2))
nack.instance = 8
"""


@pytest.mark.slow
def test_the_type_checker_rejects_assignment_to_a_message(tmp_path: Path) -> None:
    source = tmp_path / "changes.py"
    source.write_text(MUTATING_PROGRAM)
    checked = subprocess.run(
        [sys.executable, "-m", "mypy", "--strict", str(source)],  # with what `make lint` found
        capture_output=True,
        text=True,
        check=False,
    )
    assert 'Property "instance" defined in "Nack" is read-only' in checked.stdout


def test_assignment_to_a_message_fails_at_run_time() -> None:
    nack: Any = Nack(ProposalNumber(1, 1), 7, ProposalNumber(2, 2))
    with pytest.raises(AttributeError, match="immutable"):
        nack.instance = 8
    assert nack.instance == 7


def test_messages_with_equal_fields_are_equal_and_hash_alike() -> None:
    messages = [Nack(ProposalNumber(1, 1), 7, ProposalNumber(2, 2)) for _ in range(2)]
    assert len(set(messages)) == 1
    assert not hasattr(messages[0], "__dict__")


def test_messages_with_other_fields_or_types_are_unequal() -> None:
    nack = Nack(ProposalNumber(1, 1), 7, ProposalNumber(2, 2))
    assert nack != Nack(ProposalNumber(1, 1), 8, ProposalNumber(2, 2))
    assert CatchUpRequest(1, 2) != SnapshotRequest(1, 2)
    assert CatchUpRequest(1, 2) != (1, 2)


def test_the_repr_of_a_message_is_its_constructor_call() -> None:
    request = CatchUpRequest(1, 2)
    assert repr(request) == "CatchUpRequest(first=1, last=2)"
    assert eval(repr(request)) == request


def test_a_message_survives_pickling() -> None:
    nack = Nack(ProposalNumber(1, 1), 7, ProposalNumber(2, 2))
    assert pickle.loads(pickle.dumps(nack)) == nack
