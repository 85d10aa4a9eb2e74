"""No message makes a node raise, allocate without bound or stop making progress.

Any message that the codec accepts is sent, from any sender, to every role in each of its states.
"""

from collections.abc import Callable

import pytest
from hypothesis import given
from hypothesis import strategies as st

from paxos_engine.roles.messages import Message
from paxos_engine.roles.network.watermark import MAX_INSTANCE_JUMP
from paxos_engine.wire.schema import SCHEMA
from tests.roles.any_message import STRATEGY_BY_TYPE, any_message, is_plausible_lie, names
from tests.roles.stage import Stage
from tests.wire.strategies import CODEC
from tests.work_budget import one_in


class UncheckedStage(Stage):
    """A stage without the agreement check: forged votes make leaders learn unchosen values."""

    def _check_agreement(self, node: str, event: object) -> None:
        pass


def fresh() -> Stage:
    """No leader has started phase 1 yet."""
    return UncheckedStage()


def preparing() -> Stage:
    """L2 has one promise of the two that it needs."""
    stage = UncheckedStage()
    stage.lead("L2")
    stage.deliver("prepare", to="A1")
    stage.deliver("promise")
    return stage


def leading() -> Stage:
    """L2 leads; one value is chosen, one proposed, one gap is open."""
    stage = UncheckedStage(snapshot_every=2)
    stage.lead("L2")
    stage.settle()
    stage.submit("a")
    stage.settle()
    stage.submit("b")
    stage.submit("c")
    stage.deliver("request")
    stage.drop("accept", instance=2)
    stage.deliver("accept", to="A1")
    return stage


def compacted() -> Stage:
    """Both leaders have a snapshot, and all nodes have compacted up to it."""
    stage = UncheckedStage(snapshot_every=2)
    stage.lead("L2")
    stage.settle()
    for value in "abcd":
        stage.submit(value)
        stage.settle()
    stage.run(0.5, step=0.1)
    assert stage.acceptor("A1").compacted == 4
    return stage


def classic() -> Stage:
    """L2 leads in classic mode and has prepared one instance."""
    stage = UncheckedStage(classic=True)
    stage.lead("L2")
    stage.settle()
    stage.submit("a")
    stage.deliver("request")
    stage.deliver("prepare", to="A1")
    stage.deliver("promise")
    return stage


STATES = (fresh, preparing, leading, compacted, classic)
ALL_NODES = ("A1", "A2", "A3", "L1", "L2", "C1")
forgeries = st.lists(
    st.tuples(names, st.sampled_from(ALL_NODES), any_message), min_size=1, max_size=12
)


def state_size(stage: Stage) -> int:
    """Return the total number of container entries in all roles."""
    return sum(_size(role, set()) for role in stage.roles.values())


def _size(thing: object, seen: set[int]) -> int:
    if id(thing) in seen or isinstance(thing, int | float | str | bytes | type | None):
        return 0
    seen.add(id(thing))
    match thing:
        case dict():
            return len(thing) + sum(_size(item, seen) for item in thing.values())
        case list() | tuple() | set() | frozenset():
            return len(thing) + sum(_size(item, seen) for item in thing)
        case _:
            inside = [*vars(thing).values()] if hasattr(thing, "__dict__") else []
            inside += [getattr(thing, n) for n in getattr(type(thing), "__slots__", ())
                       if hasattr(thing, n)]  # fmt: skip
            return sum(_size(item, seen) for item in inside)


def test_strategies_cover_every_message_type() -> None:
    assert set(STRATEGY_BY_TYPE) == {message for message, _ in SCHEMA}


@given(any_message)
def test_generated_messages_round_trip_through_the_codec(message: Message) -> None:
    assert CODEC.decode(CODEC.encode("L1", 1, ["A1"], [message])[0][0], "A1")[0].message == message


@pytest.mark.parametrize("state", STATES)
@given(forgeries)
def test_no_message_makes_a_role_raise_or_grow_without_bound(
    state: Callable[[], Stage], deliveries: list[tuple[str, str, Message]]
) -> None:
    stage = state()
    before = state_size(stage)
    for sender, to, message in deliveries:
        stage.inject(sender, to, message)
    for _ in range(3):
        stage.wait(0.1)
        stage.deliver()
    # A vote for an endless interval is noted for a window, in a few objects each.
    assert state_size(stage) - before < 500 + 12 * MAX_INSTANCE_JUMP * len(deliveries)


@pytest.mark.parametrize("state", one_in(2, STATES))
@given(forgeries)
def test_cluster_makes_progress_after_implausible_messages(
    state: Callable[[], Stage], deliveries: list[tuple[str, str, Message]]
) -> None:
    stage = state()
    for sender, to, message in deliveries:
        if not is_plausible_lie(message):
            stage.inject(sender, to, message)
    asked = len(stage.happened("submitted")) + 1
    stage.submit("after")

    def answers() -> int:
        return [e.sequence for e in stage.happened("answered")].count(asked)  # type: ignore[attr-defined]

    end = stage.now + 30.0
    while not answers() and stage.now < end:
        stage.run(0.1, step=0.1)
    stage.run(1.0, step=0.1)
    assert answers() == 1, "once, and not again"
