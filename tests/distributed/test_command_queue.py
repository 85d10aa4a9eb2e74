"""A connection's queue holds exactly the commands that would overtake, and does little work."""

import itertools
import random

import pytest

from paxos_engine.distributed.client.command_queue import Callers, Command, CommandQueue

ALL = 10**9


def command(position, thread="main", task=None):
    return Command(b"x", id, 0.0, position, thread, task)


def are_ordered(one, other):
    tasks = {one.task, other.task}
    return one.thread == other.thread and (len(tasks) == 1 or None in tasks)


@pytest.mark.parametrize(
    ("first", "second", "is_included"),
    [("a", "a", True), ("a", "b", False), ("a", None, True), (None, "a", True), (None, None, True)],
)
def test_a_task_keeps_its_order_with_its_thread_but_not_with_other_tasks(
    first, second, is_included
):
    callers = Callers([command(0, task=first)])
    assert callers.include(command(1, task=second)) == is_included
    assert not callers.include(command(1, "other thread", second))


def free_commands(queued, elsewhere):
    """Return those of `queued` that overtake nothing."""
    free = []
    blocking = list(elsewhere)
    for it in sorted(queued, key=lambda it: it.position):
        is_held = any(are_ordered(it, other) for other in blocking)
        (blocking if is_held else free).append(it)
    return free


@pytest.mark.parametrize("tasks", [[None], ["a", "b", "c"], [None, *"aabbcc"]], ids=str)
@pytest.mark.parametrize("seed", range(8))
def test_random_moves_declines_and_answers_keep_each_callers_order(seed, tasks):
    rng = random.Random(seed)
    queue = CommandQueue()
    nodes = [[], []]  # each applies its commands in order, or declines its newest
    current = 0
    applied = []
    submitted = []
    for step in range(2000):
        node = rng.choice(nodes)
        action = rng.choice(["submit", "submit", "move", "decline", "apply", "apply", "apply"])
        if action == "submit" and step < 600:
            submitted.append(command(step, rng.randrange(3), rng.choice(tasks)))
            queue.waiting.append(submitted[-1])
        elif action == "move" and rng.random() < 0.2:
            current = 1 - current
        elif action == "decline" and node is not nodes[current]:
            kept = rng.randint(0, len(node))
            queue.put_back(node[kept:])
            del node[kept:]
        elif action == "apply" and node:
            applied.append(node.pop(0))
        queue.wait_for(list(nodes[1 - current]))
        assert len(queue) == len(queue.commands())
        count = rng.randint(0, 3)
        expected = free_commands(queue.commands(), nodes[1 - current])[:count]
        assert queue.take(count, ALL) == expected
        nodes[current] += expected
    assert len(applied) == len(submitted)
    pairs = itertools.combinations(applied, 2)
    assert all(one.position < other.position for one, other in pairs if are_ordered(one, other))


CALLERS = {
    "one thread": lambda position: ("main", None),
    "many threads": lambda position: (position % 100, None),
    "many tasks": lambda position: ("main", position % 100),
    "tasks and their thread": lambda position: ("main", position % 100 if position % 150 else None),
}


@pytest.mark.parametrize("is_declining", [False, True], ids=["answers", "declines"])
@pytest.mark.parametrize("caller_of", CALLERS.values(), ids=list(CALLERS))
def test_a_message_of_the_old_node_does_not_pass_over_the_backlog(caller_of, is_declining):
    reads = itertools.count()

    class Watched:
        value = b"x"

        def __init__(self, position):
            self.position = position
            self._thread, self.task = caller_of(position)

        @property
        def thread(self):
            next(reads)
            return self._thread

    backlog = 20_000
    queue = CommandQueue()
    queue.waiting.extend(map(Watched, range(backlog)))
    old_node = queue.take(100, ALL)
    while old_node:
        queue.wait_for(list(old_node))
        queue.take(ALL, ALL)
        if is_declining:
            queue.put_back([old_node.pop()])
        else:
            del old_node[0]
    assert next(reads) < 10 * backlog
