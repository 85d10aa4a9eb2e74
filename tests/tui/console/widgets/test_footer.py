"""The footer has the same keys in the same places, and shows which are switched on."""

import random

import pytest

from paxos_engine import Cluster, ClusterConfig
from paxos_engine.lab import Lab
from paxos_tui.console.screens.footer_actions import footer_actions
from paxos_tui.console.settings import Settings
from paxos_tui.console.widgets.footer import fit_entries, footer_parts
from paxos_tui.picture.parts import text_of
from paxos_tui.timeline.lab import LabTimeline
from paxos_tui.timeline.live import LiveTimeline
from paxos_tui.timeline.timeline import RecordedTimeline, Timeline
from tests.runtime.driving import new_cluster
from tests.tui.driving import ConsoleDriver, new_console, timeline_of
from tests.tui.lessons import at_task
from tests.tui.slow_driving import is_flying, slow_console, submit_until_flying

LIVE = " s submit  1-5 fail node  p primary  - slow  a adversary  w load  ? help  q quit"
SLOW = " s submit  p primary  . step  L lose  % duel  - slow  1-5 fail  ? help  q quit"


def footer(timeline: Timeline, width: int = 80) -> str:
    return text_of(footer_parts(fit_entries(footer_actions(timeline), width)))


def indexed(trace: str) -> Timeline:
    timeline = timeline_of(trace)
    while timeline.work_once():
        pass
    return timeline


@pytest.mark.parametrize(("acceptors", "keys"), [(1, "1"), (3, "1-3"), (9, "1-9"), (15, "1-9")])
def test_the_footer_names_the_keys_of_the_acceptors_that_exist(acceptors: int, keys: str) -> None:
    cluster = Cluster(ClusterConfig(acceptors=acceptors))
    try:
        assert footer(LiveTimeline(cluster)) == LIVE.replace("1-5", keys)
    finally:
        cluster.stop()


@pytest.mark.parametrize(
    ("trace", "switched_on"),
    [
        ("fresh", []),
        ("adversarial", ["ADVERSARY"]),
        ("no_quorum", ["FAIL", "ACCEPTOR"]),
        ("two_primaries", ["PARTITION"]),
    ],
)
def test_a_fault_capitalises_its_key_and_moves_none(trace, switched_on, monkeypatch) -> None:
    monkeypatch.setattr(RecordedTimeline, "is_live", True)
    timeline = indexed(trace)
    fresh = indexed("fresh")
    assert timeline.position == 0, "keys act on the present, wherever the cursor is"
    assert footer(fresh) == LIVE
    # In a narrower footer, a partition makes room for h.
    for width in (150, 200) if "PARTITION" in switched_on else (60, 80, 120, 200):
        assert footer(timeline, width).lower() == footer(fresh, width).lower()
    words = footer(timeline, 200).split()
    assert [word for word in words if len(word) > 1 and word.isupper()] == switched_on


def test_a_partition_offers_h_at_every_width_in_place_of_the_last_keys(monkeypatch) -> None:
    assert "heal" not in footer(indexed("two_primaries"), 200), "a recording cannot be healed"
    monkeypatch.setattr(RecordedTimeline, "is_live", True)
    lab = Lab()
    lab.do("partition L1,A1 | L2,A2,A3")
    pairs = [(indexed("two_primaries"), indexed("fresh")), (LabTimeline(lab), LabTimeline(Lab()))]
    for split, whole in pairs:
        for width in range(40, 200):
            text = footer(split, width).lower()
            before, _ = text.split("  h heal  ")
            assert len(text) <= width
            unlit = before.removesuffix("  x partition")
            assert footer(whole, width).lower().startswith(unlit)


def test_h_displaces_no_lit_key_and_never_submit_help_or_quit(monkeypatch) -> None:
    monkeypatch.setattr(RecordedTimeline, "is_live", True)
    split = footer_actions(indexed("two_primaries"))
    rng = random.Random(1)
    for width in [80] * 30 + [*range(60, 140)]:
        lit = {"x", *rng.sample(["w", "1-5", "p", "a"], rng.randint(0, 4))}
        entries = [entry._replace(is_on=entry.key in lit) for entry in split]
        without_h = fit_entries([entry for entry in entries if entry.key != "h"], width)
        shown = fit_entries(entries, width)
        keys = {entry.key for entry in shown}
        assert keys >= {"s", "?", "q", *(entry.key for entry in without_h if entry.is_on)}
        assert "h" in keys or keys <= {"s", "?", "q", *lit}
        assert len(text_of(footer_parts(shown))) <= width


def test_every_footer_fits_and_ends_with_help_and_quit() -> None:
    for timeline in (indexed("fresh"), LabTimeline(Lab())):
        for width in range(60, 200):
            text = footer(timeline, width)
            assert len(text) <= width
            assert text.endswith("  ? help  q quit")
            assert "   " not in text


def test_the_footer_of_a_lesson_has_only_the_keys_that_are_introduced() -> None:
    expected = " . deliver  H hint  home restart  V solution  U all lessons  ? help  q quit"
    assert footer(at_task("1").timeline) == expected


def keys_in(text: str) -> list[str]:
    return [entry.split()[0] for entry in text.split("  ")]


def test_w_gives_way_first_and_a_wide_footer_has_the_full_words() -> None:
    cluster = Cluster(ClusterConfig())
    try:
        timeline = LiveTimeline(cluster)
        assert keys_in(footer(timeline, 79)) == ["s", "1-5", "p", "-", "a", "?", "q"]
        assert keys_in(footer(timeline, 60)) == ["s", "1-5", "p", "-", "?", "q"]
        assert "  1-5 fail acceptor  p primary  - slower  " in footer(timeline, 100)
    finally:
        cluster.stop()


async def test_slow_motion_offers_its_keys_and_dims_those_that_do_not_apply() -> None:
    async with slow_console() as console:
        line = console.app.main.footer

        async def dims(*keys):
            await console.until(lambda: [*keys] == [it.key for it in line.entries if it.is_refused])
            assert line.text.lower() == SLOW.lower()

        await submit_until_flying(console, "accept #3")
        await dims(".")
        await console.press("space")
        await dims()
        assert keys_in(footer(console.app.timeline, 60)) == [*"sp.L%?q"]
        await console.press("up")
        await dims("L")
        await console.press("end", "left_square_bracket")
        await dims("%")
        await console.press("plus")
        await console.until(lambda: line.text == LIVE)


@pytest.mark.slow
async def test_a_click_on_the_keys_of_slow_motion_does_what_they_do() -> None:
    async with slow_console() as console:
        line = console.app.main.footer
        await submit_until_flying(console, "accept #3")
        await console.press("space")
        await console.pilot.click(line, offset=(line.text.index("step"), 0))
        await console.until(lambda: is_flying(console, "accepted #3"))
        await console.pilot.click(line, offset=(line.text.index("duel"), 0))
        await console.until(lambda: is_flying(console, "prepare 2.L1"))


def test_a_recording_offers_a_step_only_in_slow_motion() -> None:
    timeline = indexed("fresh")
    assert {".", "L", "%"}.isdisjoint(keys_in(footer(timeline, 200)))
    timeline.player.set_slow_motion(1.0)
    assert keys_in(footer(timeline)) == [">", "<", "space", ".", "enter", "O", "?", "q"]


async def test_a_key_that_the_settings_have_taken_is_not_offered(tmp_path) -> None:
    path = tmp_path / "settings.toml"
    path.write_text('[keys]\nsubmit = "%"\n')
    app = new_console(new_cluster(ClusterConfig()), settings=Settings(path))
    async with app.run_test(size=(80, 24)) as pilot:
        console = ConsoleDriver(app, pilot)
        await console.until(lambda: app.main.is_fully_mounted)
        await console.press("minus")
        await console.until(lambda: "L lose" in app.main.footer.text)
        assert "%" not in keys_in(app.main.footer.text)
