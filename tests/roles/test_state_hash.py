"""No state hash depends on the Python, and the old chain is the one that 2.x has stored."""

import sys
from zlib import crc32

import pytest

from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.history.log import ReplicatedLog
from paxos_engine.roles.history.machine import KeyValueStore
from paxos_engine.roles.history.state_hash import has_new_character, is_portable, is_unknown
from paxos_engine.roles.values import (
    NOOP,
    ORDERED_SESSION,
    PORTABLE_HASH,
    Command,
    ProposalNumber,
    opening_command,
)
from paxos_engine.storage.result_hash import ResultHash
from tests.released.new_characters import NEW, ORDINARY, Shop

OLD_OPENING = opening_command("C1", 0)
OPENING = opening_command("C1", PORTABLE_HASH)


def log_after(*values, machine=KeyValueStore):
    """Apply `values`. Texts are commands of the session that instance 1 opens."""
    log = ReplicatedLog(machine)
    for instance, value in enumerate(values, 1):
        chosen = Command("C1", instance, value, 0, 1) if isinstance(value, str) else value
        log.learn(instance, ProposalNumber(1, 1), chosen)
    list(log.apply_ready())
    return log


def test_the_other_characters_are_escaped_as_by_python_3_11():
    """A Python with a later Unicode fails here: add its new characters to the table."""
    characters = map(chr, range(sys.maxunicode + 1))
    printable = bytes(it.isprintable() and not has_new_character(it) for it in characters)
    assert crc32(printable) == 559_749_699


@pytest.mark.parametrize(
    ("opening", "text", "state"),
    [
        (OLD_OPENING, ORDINARY, "1bb98207c8fea77f"),  # as 2.2.0 has computed it
        (OLD_OPENING, NEW, "ffffffff82631a14"),
        (OPENING, NEW, "e5087ccea6195f8556"),
    ],
)
def test_a_stored_hash_stays_the_same(opening, text, state):
    assert log_after(opening, f"set k {text} \ud800", NOOP, "get k").state == state


@pytest.mark.parametrize(
    ("text", "expected"),
    [(NEW, True), (ORDINARY, False), ("\U000e0fff", False), (NEW * 512, False)],
    ids=["new", "ordinary", "in no Unicode", "hashed as bytes"],
)
def test_an_old_hash_is_unknown_only_if_the_pythons_disagree(text, expected):
    assert is_unknown(log_after(OLD_OPENING, f"set k {text}", "set k 1").state) is expected


def test_the_first_flagged_session_begins_a_chain_without_the_past():
    one, other = (log_after(OLD_OPENING, text, OPENING, "get k") for text in ("a", NEW))
    assert one.state == other.state
    assert is_portable(one.state)


def test_a_later_flagged_session_hides_no_difference():
    assert log_after(OPENING, "a", OPENING).state != log_after(OPENING, "b", OPENING).state


@pytest.mark.parametrize(("machine", "is_kept"), [(Shop, True), (KeyValueStore, False)])
def test_a_snapshot_keeps_the_last_old_hash_of_an_own_machine(machine, is_kept):
    old = log_after(OLD_OPENING, "buy", machine=machine).state
    peer = ReplicatedLog(machine)
    assert peer.install(log_after(OLD_OPENING, "buy", OPENING, machine=machine).take_snapshot())
    assert peer.old_hash == (old if is_kept else "")


@pytest.mark.parametrize(("revision", "flag"), [(8, PORTABLE_HASH), (7, 0), (1, 0)])
def test_only_revision_8_flags_its_sessions(revision, flag):
    client = ProtocolConfig(revision=revision).classes.client
    assert client.session_flags(in_order=False) == flag
    assert client.session_flags(in_order=True) == flag | ORDERED_SESSION


def test_a_successor_inherits_no_unknown_hash():
    known, unknown, portable = b"\1" * 8, b"\xff" * 8, b"\2" * 9
    assert ResultHash(5, unknown).for_any_leader() == ResultHash()
    assert ResultHash(5, portable, 0, unknown).for_any_leader() == ResultHash(5, portable)
    assert ResultHash(5, portable, 0, known).for_any_leader().old_hash == known


def test_each_flag_is_read_alone():
    assert not OPENING.opens_ordered_session
    assert not opening_command("C1", ORDERED_SESSION).asks_for_portable_hash
    assert not Command("C1", 3, "x", oldest=PORTABLE_HASH).asks_for_portable_hash
