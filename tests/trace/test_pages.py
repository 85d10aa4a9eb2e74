"""`PagedMap` and its copies behave like fully copied dictionaries."""

import random
from itertools import pairwise

from hypothesis import given
from hypothesis import strategies as st

from paxos_engine.trace.view.pages import PagedMap

INSTANCES = st.integers(1, 5_000)
STEPS = st.lists(
    st.one_of(
        st.tuples(st.just("put"), INSTANCES),
        st.tuples(st.just("drop"), INSTANCES),
        st.tuples(st.just("drop before"), INSTANCES),
        st.tuples(st.just("copy"), st.just(0)),
        st.tuples(st.just("go back"), st.just(0)),
    ),
    max_size=60,
)


@given(STEPS)
def test_copies_are_independent(steps) -> None:
    plain = {}
    pages = PagedMap()
    copies = [({}, PagedMap())]
    for number, (what, instance) in enumerate(steps):
        match what:
            case "put":
                plain[instance] = number
                pages.put(instance, number)
            case "drop":
                plain.pop(instance, None)
                pages.drop(instance)
            case "drop before":
                plain = {at: value for at, value in plain.items() if at >= instance}
                pages.drop_before(instance)
            case "copy":
                copies.append((plain.copy(), pages.copy()))
            case "go back":
                copies.append((plain, pages))
                plain, pages = copies.pop(0)
    for plainly, paged in [*copies, (plain, pages)]:
        assert dict(paged.items()) == plainly
        assert [paged.get(at) for at in (1, 600, 5_000)] == [
            plainly.get(at) for at in (1, 600, 5_000)
        ]
        assert all(at in paged for at in plainly)
        assert 6_000 not in paged


def test_the_spans_of_a_map_and_of_its_copies_follow_every_change() -> None:
    rng = random.Random(1)
    pairs: list[tuple[PagedMap[int], dict[int, int]]] = [(PagedMap(), {})]
    for step in range(300):
        paged, plain = rng.choice(pairs)
        start = rng.randrange(1, 1_500)
        if step % 100 == 99:
            pairs.append((paged.copy(), plain.copy()))
        for instance in range(start, start + rng.choice((1, 3, 200))):
            if step % 4:
                paged.put(instance, step % 2)
                plain[instance] = step % 2
            else:
                paged.drop(instance)
                plain.pop(instance, None)
        first = rng.randrange(1, 1_500)
        spans = list(paged.spans(first, abs))
        found = [(at, it.label) for it in spans for at in range(it.last, it.first - 1, -1)]
        assert found == sorted((item for item in plain.items() if item[0] >= first), reverse=True)
        assert all((a.first, a.label) != (b.last + 1, b.label) for a, b in pairwise(spans))
