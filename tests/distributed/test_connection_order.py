"""A connection keeps each caller's order when it changes nodes, and holds up nobody else."""

import asyncio
import logging
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing

import pytest

from paxos_engine import NotSent, OutcomeUnknown
from paxos_engine.distributed.client import submitter
from paxos_engine.distributed.client.connection import Connection
from paxos_engine.distributed.init.create import plan_cluster
from paxos_engine.distributed.keys import ClusterKey
from paxos_engine.distributed.process.services import (
    CommandOutcome,
    Outcomes,
    Submit,
    pack_value,
    unpack_value,
)
from paxos_engine.distributed.rpc import RpcServer
from paxos_engine.distributed.transport import Listeners
from tests.distributed.harness import TIMEOUT, wait_for


class Node:
    """A client node that keeps commands until the test answers or declines them."""

    def __init__(self, server):
        self.server = server
        self.is_ready = False
        self.is_frozen = False
        self.numbers = {}  # by value, in the order of arrival
        self._caller = None

    def serve(self):
        if not self.is_frozen:
            self.server.serve(self._handle)

    def answer(self, *values):
        outcomes = [CommandOutcome(self.numbers[it], pack_value("ok"), 1, 1) for it in values]
        self.server.reply(self._caller, self._reply(outcomes))

    def decline(self, *values):
        declined = tuple(self.numbers[value] for value in values)
        self.server.reply(self._caller, self._reply([], declined))

    def _handle(self, caller, request):
        self._caller = caller
        for number, value in enumerate(request.values, request.first):
            self.numbers[unpack_value(value)] = number
        return self._reply([])

    def _reply(self, outcomes, declined=()):
        return Outcomes(b"token", "C", self.is_ready, outcomes, not self.is_ready, False, declined)


class Stage:
    """A connection that begins at the node `old`, while `new` is not ready."""

    def __init__(self, directory, stack):
        spec = plan_cluster(directory, clients=2)
        key = ClusterKey.generate()
        listeners = stack.enter_context(closing(Listeners(key)))
        servers = [RpcServer(listeners, spec, name, "service", Submit) for name in spec.clients]
        for server in servers:
            stack.callback(server.socket.close)
        self.old, self.new = map(Node, servers)
        self.old.is_ready = True
        self.connection = Connection(spec, key, TIMEOUT)
        stack.callback(self.connection.close, wait=False)
        self.pool = stack.enter_context(ThreadPoolExecutor(1))

    def until(self, holds):
        wait_for(lambda: self.old.serve() or self.new.serve() or holds())

    def send(self, value, node):
        future = self.connection.submit(value)
        self.until(lambda: value in node.numbers)
        return future

    def send_from_another_thread(self, value):
        self.pool.submit(self.connection.submit, value).result()
        self.until(lambda: value in self.new.numbers)

    def move(self):
        self.old.is_ready = False
        self.new.is_ready = True
        self.until(lambda: self.connection._submitter._current.rpc.node == "C2")


@pytest.fixture
def stage(tmp_path, monkeypatch):
    monkeypatch.setattr(submitter, "CHECK_SECONDS", 0.005)
    monkeypatch.setattr(submitter, "PING_SECONDS", 0.01)
    monkeypatch.setattr(submitter, "LOST_SECONDS", 1e6)
    monkeypatch.setattr(submitter, "STALLED_SECONDS", 1e6)
    with ExitStack() as stack:
        yield Stage(tmp_path, stack)


def test_only_a_thread_with_commands_at_the_old_node_waits(stage):
    stage.send("first", stage.old)
    stage.move()
    stage.connection.submit("second")
    stage.send_from_another_thread("other")
    assert stage.connection.unanswered == 3
    assert list(stage.new.numbers) == ["other"]
    stage.old.answer("first")
    stage.until(lambda: "second" in stage.new.numbers)


def test_a_thread_that_has_its_replies_moves_while_others_have_none(stage):
    stage.pool.submit(stage.connection.submit, "other").result()
    first = stage.send("first", stage.old)
    stage.old.answer("first")
    first.result(TIMEOUT)
    stage.move()
    stage.send("second", stage.new)


async def test_tasks_wait_only_for_their_own_commands(stage):
    async def submit(value):
        stage.connection.submit(value)

    stage.send("first", stage.old)
    stage.move()
    stage.connection.submit("second")
    await asyncio.create_task(submit("other"))
    stage.until(lambda: "other" in stage.new.numbers)
    assert list(stage.new.numbers) == ["other"]


def test_declined_batches_keep_their_order(stage):
    for value in "abc":
        stage.send(value, stage.old)
    stage.move()
    stage.connection.submit("d")
    stage.old.decline("b")
    stage.old.decline("c")
    stage.send_from_another_thread("other")
    stage.old.answer("a")
    stage.until(lambda: "d" in stage.new.numbers)
    assert list(stage.new.numbers) == ["other", "b", "c", "d"]


def test_declined_commands_go_before_those_that_were_never_sent(stage):
    stage.send("first", stage.old)
    stage.old.is_ready = False
    stage.until(lambda: not stage.connection._submitter._current.ready)
    stage.connection.submit("second")
    stage.old.decline("first")
    stage.until(lambda: not stage.connection._submitter._links[0].pending)
    stage.move()
    stage.until(lambda: len(stage.new.numbers) == 2)
    assert list(stage.new.numbers) == ["first", "second"]


def test_a_frozen_node_holds_up_no_other_thread(stage, monkeypatch):
    stage.send("first", stage.old)
    stage.old.is_frozen = True
    stage.new.is_ready = True
    monkeypatch.setattr(submitter, "STALLED_SECONDS", 0.05)
    stage.until(lambda: stage.connection._submitter._current.rpc.node == "C2")
    monkeypatch.setattr(submitter, "STALLED_SECONDS", 1e6)
    stage.connection.submit("second")
    stage.send_from_another_thread("other")
    assert list(stage.new.numbers) == ["other"]


def test_after_the_timeout_only_the_commands_that_hold_up_a_caller_are_given_up(stage):
    other = stage.pool.submit(stage.connection.submit, "other").result()
    first = stage.send("first", stage.old)
    stage.move()
    stage.old.is_frozen = True
    stage.until(lambda: stage.connection._submitter._links[0].pinged_at)
    stage.connection._submitter._timeout = 0.1
    stage.send("second", stage.new)
    assert type(first.exception(0)) is OutcomeUnknown
    assert not other.done()


def test_a_held_command_can_be_cancelled(stage):
    stage.send("first", stage.old)
    stage.move()
    second = stage.connection.submit("second")
    stage.connection.submit("third")
    stage.send_from_another_thread("other")
    assert second.cancel()
    stage.old.answer("first")
    stage.until(lambda: "third" in stage.new.numbers)
    assert "second" not in stage.new.numbers


def test_a_close_waits_for_held_commands_and_refuses_new_ones(stage, caplog):
    stage.send("first", stage.old)
    stage.move()
    second = stage.connection.submit("second")
    closed = stage.pool.submit(stage.connection.close)
    stage.until(lambda: stage.connection._submitter._closed)
    assert isinstance(stage.connection.submit("late").exception(0), NotSent)
    stage.old.answer("first")
    stage.until(lambda: "second" in stage.new.numbers)
    stage.new.answer("second")
    closed.result(TIMEOUT)
    assert (second.exception(0), caplog.messages) == (None, [])


def test_commands_that_fail_while_a_close_waits_are_logged(stage, monkeypatch, caplog):
    stage.send("first", stage.old)
    stage.old.is_frozen = True
    closed = stage.pool.submit(stage.connection.close)
    stage.until(lambda: stage.connection._submitter._closed)
    monkeypatch.setattr(submitter, "LOST_SECONDS", 0.0)
    closed.result(TIMEOUT)
    line = "the connection closes with 1 unanswered command (never sent: 0, outcome unknown: 1)"
    assert [record[1:] for record in caplog.record_tuples] == [(logging.WARNING, line)]


def test_a_block_that_closes_without_waiting_sends_nothing_more(stage):
    stage.old.is_ready = False
    with stage.connection:
        future = stage.connection.submit("pay")
        stage.connection.close(wait=False)
    assert isinstance(future.exception(0), NotSent)
