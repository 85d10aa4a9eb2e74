"""In slow motion an election can be watched: the followers' timers, and each heartbeat."""

import asyncio
import re
from itertools import groupby, pairwise

import pytest

from paxos_engine import ClusterConfig, read_trace
from paxos_engine.roles import events as ev
from paxos_tui.console.screens.help_pages import help_pages
from paxos_tui.picture.parts import GLYPHS
from tests.tui.driving import open_console, open_run, painted
from tests.tui.slow_driving import recorded_round, slow_console
from tests.tui.timer_oracle import LABEL, Timers, filled

SLOW = ("minus",) * 4


def timer_line(console):
    return next((it for it in painted(console).splitlines() if re.match(" ?timers ", it)), "")


async def film(console, seconds=0.0, until=""):
    """Return the timers' line ten times a second, for so long or until the screen has a text."""
    lines = []
    while len(lines) < 10 * seconds or until not in console.screen():
        assert len(lines) < 400, painted(console)
        lines.append(timer_line(console))
        await asyncio.sleep(0.1)
    return lines


def actions(lines, leader):
    """Return what a leader is said to do next, once for each change."""
    said = (action for line in lines for name, action, _ in LABEL.findall(line) if name == leader)
    return [action for action, _ in groupby(said)]


async def test_a_timer_runs_down_and_each_heartbeat_winds_it_up(monkeypatch):
    async with slow_console() as console:
        timers = Timers(console, monkeypatch)
        rows = console.ladder()
        lines = await film(console, seconds=4.2)
        rises = [now for before, now in pairwise(lines) if filled(now) > filled(before)]
        assert len(rises) == 2
        assert all(re.search("◀─●(─+▶){5} +L1: pre-vote in 0.3", line) for line in rises)
        assert len(set(map(filled, lines))) > 8
        assert any("●" not in line for line in lines)
        assert console.ladder() == rows
        await timers.verify()


async def test_without_heartbeats_the_timer_leads_to_the_pre_vote_and_the_claim(monkeypatch):
    async with slow_console() as console:
        timers = Timers(console, monkeypatch)
        await console.press("p")
        lines = await film(console, until="L1 tries to lead")
        assert actions(lines, "L1") == ["pre-vote", "asks again", "claim"]
        bars = [filled(line) for line in lines]
        assert bars == sorted(bars, reverse=True)
        assert bars[-1] <= 0.25
        assert "no follower: L1 claims" in timer_line(console)
        await console.wait_for_text("L1 leads")
        assert timer_line(console).rstrip().endswith("no follower is up")
        await timers.verify()


async def test_at_full_speed_there_are_no_timers():
    async with slow_console() as console:
        assert timer_line(console)
        await console.press("plus")
        assert not timer_line(console)
        await console.press("at")
        assert " timer " not in painted(console)


async def test_a_follower_that_is_cut_off_gets_no_arrow_and_only_asks_again(monkeypatch):
    async with slow_console() as console:
        timers = Timers(console, monkeypatch)
        console.cluster.faults.partition([["L1", "A1", "A2"], ["L2", "A3", "A4", "A5"]])
        lines = (await film(console, seconds=9))[10:]
        arrows = {found[0] for line in lines if (found := re.search("◀?─*●[─▶]*", line))}
        assert arrows <= {"●", "●──────────────▶────▶────▶"}
        assert max(map(len, arrows)) > 1
        assert actions(lines, "L1") == ["pre-vote", "asks again"]
        await timers.verify()


async def test_the_loser_of_a_duel_waits_for_a_new_try(monkeypatch):
    async with slow_console() as console:
        timers = Timers(console, monkeypatch)
        console.cluster.faults.cut("L1", "L2")
        await console.press("percent_sign")
        await console.wait_for_text("L2 gives way")
        await console.next_frame()
        assert "L2: new try in" in timer_line(console)
        await timers.verify()


@pytest.mark.slow
async def test_the_heartbeats_of_two_primaries_say_whose_they_are(monkeypatch):
    async with slow_console() as console:
        timers = Timers(console, monkeypatch)
        await console.until(lambda: "◀─●" in timer_line(console))
        console.cluster.faults.partition([["L2", "A1", "A2"], ["L1", "A3", "A4", "A5"]])
        await console.press("percent_sign")  # now, so that both beat at about the same time
        await console.wait_for_text("L1 leads")
        await console.until(lambda: re.search("●─+●(─+▶2){2}(─+▶1){3}", timer_line(console)))
        assert "no follower: L1 and L2 lead" in timer_line(console)
        await console.press("h")
        await console.until(lambda: "▶1+2" in timer_line(console))
        await timers.verify()


@pytest.mark.quick_one_in(3)
@pytest.mark.parametrize("leaders", [3, 2])
@pytest.mark.parametrize("size", [(60, 16), (80, 24), (200, 60)])
async def test_every_follower_has_its_timer_at_any_size_and_in_its_pane(size, leaders, monkeypatch):
    async with open_console(size, ClusterConfig(leaders=leaders, past_bytes=1 << 24)) as console:
        timers = Timers(console, monkeypatch)
        await console.press("minus")
        await console.until(lambda: "▶" not in timer_line(console))
        await console.until(lambda: timer_line(console).count("▶") == 5)
        await console.press("space")
        line = timer_line(console)
        assert len(re.findall("█+[▉-▏]?_*◀", line)) == leaders - 1
        assert LABEL.search(line)[1] == f"L{leaders - 1}"
        assert "…" not in line
        assert f"L{leaders} leads" in painted(console)
        await timers.verify()
        await console.press("at")
        screen = painted(console)
        assert len(re.findall(r" timer █\S* pre-vote in \d\.\d\d s", screen)) == leaders - 1
        assert len(re.findall(f"◀─+● L{leaders}", screen)) == 5 + leaders - 1
        assert screen.count("●───▶") == 1
        await console.press("space")
        await console.until(lambda: "●─" not in painted(console) and "─●" not in painted(console))


async def test_the_past_of_an_election_at_full_speed_has_the_timers(monkeypatch):
    async with slow_console() as console:
        timers = Timers(console, monkeypatch)
        await console.press("plus", "p")
        await console.wait_for_text("L1 leads")
        await console.go_up_to("L2 fails")
        await console.press(*SLOW, "space")
        await console.until(lambda: "L1 leads" not in console.screen())
        lines = await film(console, until="L1 tries to lead")
        assert actions(lines, "L1") == ["pre-vote", "asks again", "claim"]
        await timers.verify()
        assert timers.checked["past"] > 20


async def test_a_replay_of_the_consoles_recording_has_the_timers(tmp_path):
    path = tmp_path / "run.jsonl"
    async with slow_console(record=path) as console:
        await console.press("plus", "p")
        await console.wait_for_text("L1 leads")
    async with open_run(list(read_trace(path)), (80, 24)) as console:
        await console.press("end")
        await console.go_up_to("L2 fails")
        await console.press(*SLOW, "space")
        await console.until(lambda: "L1 leads" not in console.screen())
        lines = await film(console, until="L1 leads")
        assert actions(lines, "L1") == ["pre-vote", "asks again", "claim"]


async def test_a_recording_without_timers_gets_no_line_for_them():
    entries = recorded_round()
    assert not any(isinstance(entry.event, ev.TimerSet) for entry in entries)
    async with open_run(entries, (80, 24)) as console:
        await console.press("end", *SLOW)
        assert not timer_line(console)


async def test_the_help_explains_the_signs_of_the_timers():
    async with slow_console() as console:
        pages = help_pages(console.app.timeline, GLYPHS)
    (section,) = [it for it in pages["signs"] if "timers" in it.title]
    signs = {part.text for part, _ in section.rows}
    assert signs >= {"██▌_", "?", "●──▶", "▶2", "pre-vote", "asks again", "claim", "new try"}
