"""Runs with small pages split their promises, are safe, and leave the other runs as they were."""

import json
from dataclasses import replace
from pathlib import Path

import pytest
from msgspec import structs

from paxos_engine import Rules, read_trace
from paxos_engine.journal import past
from paxos_engine.roles.acceptor import PAGE_BYTES, PaxosAcceptor
from paxos_engine.simulation import play_seeds, record_run
from paxos_engine.simulation.swarm import PAGE_SIZES, generate_plan
from tests.simulation.replaying import first_difference
from tests.trace.verdicts import agreed_verdict
from tests.tui.command import call

PAGED_SEED = 5
"""A run in which a new primary proposes values from later pages."""


def test_only_the_page_size_differs_from_the_plain_plan_of_a_seed() -> None:
    plans = [generate_plan(seed, small_pages=True) for seed in range(30)]
    assert {plan.shape.page_bytes for plan in plans} == set(PAGE_SIZES)
    for plan in plans:
        plain = replace(plan, shape=replace(plan.shape, page_bytes=PAGE_BYTES))
        assert plain == generate_plan(plan.seed)


@pytest.mark.slow
@pytest.mark.parametrize("small_pages", [False, True])
def test_a_recording_names_only_a_small_page_size_and_replays(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, small_pages: bool
) -> None:
    monkeypatch.setattr(past, "CACHED_ENTRIES", 0)
    path = tmp_path / "run.jsonl"
    patterns = record_run(PAGED_SEED, path, small_pages=small_pages).coverage.patterns
    assert bool(patterns["a promise is split into pages"]) == small_pages
    assert bool(patterns["a value is proposed from a later page"]) == small_pages
    *_, turns = read_trace(path)
    assert ("page_bytes" in turns.event.setting["shape"]) == small_pages
    assert first_difference(path) == ""
    assert agreed_verdict(path.read_bytes().splitlines(keepends=True))[0] == "safe"


class SendsOnlyTheFirstPage(PaxosAcceptor):
    """Calls its first page the whole promise."""

    def _page(self, prepare):
        page = super()._page(prepare)
        return structs.replace(page, final=True, covers_to=prepare.last)


def test_only_small_pages_find_a_bug_in_paging() -> None:
    seeds = range(PAGED_SEED, PAGED_SEED + 1)
    rules = Rules(acceptor=SendsOnlyTheFirstPage)
    assert not play_seeds(seeds, rules).failures
    assert play_seeds(seeds, rules, small_pages=True).failures


def test_explore_counts_the_pages_and_its_command_repeats_the_run(tmp_path: Path) -> None:
    path = tmp_path / "run.jsonl"
    words = ("explore", "--runs", "1", "--seed", str(PAGED_SEED), "--small-pages")
    report = json.loads(call(*words, "--json", "--record", str(path)).stdout)
    assert report["small_pages"]
    assert report["coverage"]["patterns"]["a promise is split into pages"]
    assert next(iter(read_trace(path))).event.command == " ".join(("paxos-tui", *words))
