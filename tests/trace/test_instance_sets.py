"""The compact collections of instances agree with a plain set and a plain dict."""

import random
from itertools import pairwise

from paxos_engine import Command, ProposalNumber
from paxos_engine.trace.view import instance_sets
from paxos_engine.trace.view.coverage import MAX_SPANS, Coverage
from paxos_engine.trace.view.instance_sets import InstanceBitmap, SpanMap


def test_a_bitmap_counts_like_a_set(monkeypatch) -> None:
    monkeypatch.setattr(instance_sets, "PAGE_SIZE", 4)
    rng = random.Random(1)
    bitmap = InstanceBitmap()
    plain: set[int] = set()
    for step in range(3_000):
        instance = rng.randrange(60)
        bitmap.copy().add_range(0, 60)
        if step % 100 == 0:
            bitmap.add_range(instance, instance + 9)
            plain.update(range(instance, instance + 10))
        elif step % 4 == 0:
            bitmap.add(instance)
            plain.add(instance)
        else:
            bitmap.discard(instance)
            plain.discard(instance)
        first, last = rng.choices(range(75), k=2)
        inside = plain.intersection(range(first, last + 1))
        assert (first in bitmap) == (first in plain)
        assert bitmap.count(first, last) == len(inside)
        assert bitmap.bounds(first, last) == ((min(inside), max(inside)) if inside else None)


def test_spans_join_in_any_order_and_keep_the_first_label() -> None:
    rng = random.Random(1)
    spans: SpanMap[bool] = SpanMap()
    plain: dict[int, bool] = {}
    for instance in rng.choices(range(80), k=300):
        label = rng.random() < 0.2
        spans.add(instance, label)
        plain.setdefault(instance, label)
        first, last = rng.choices(range(80), k=2)
        found = spans.between(first, last)
        labels = {at: span.label for span in found for at in range(span.first, span.last + 1)}
        assert labels == {at: plain[at] for at in plain if first <= at <= last}
        assert all(a.last + 1 < b.first or a.label != b.label for a, b in pairwise(spans.spans))


def test_endless_takeovers_cost_old_numbers_but_no_counts() -> None:
    coverage = Coverage()
    for instance in range(1, 1_001):
        coverage.choose(instance, ProposalNumber(instance, 1), Command("C1", instance, "x"))
    assert len(coverage.chosen.spans) == MAX_SPANS
    assert coverage.chosen.count(1, 2_000) == 1_000
    assert coverage.chosen.spans[0].label is None
