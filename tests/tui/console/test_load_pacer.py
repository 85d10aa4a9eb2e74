"""The steady load slows down until the console has room, and blames only what is the limit."""

import asyncio
import re
from dataclasses import dataclass

import pytest

from paxos_tui.console import load_pacer
from paxos_tui.console.load_pacer import (
    MAX_BACKLOG,
    MAX_CPU_SHARE,
    START_RATE,
    USUAL_MIN_RATE,
    Bottleneck,
    LoadPacer,
    Reading,
)
from tests.tui.driving import open_console
from tests.virtual_time import current_runner

FRAME = 0.1


@dataclass
class Machine:
    """A model of a console and its cluster."""

    pacer: LoadPacer
    cpu_per_command: float = 0.001
    cpu_share: float = 1.0  # what other programs leave
    node_rate: float = 1e9  # the commands a second that the nodes can take
    is_down: bool = False
    has_faults: bool = False
    has_node_down: bool = False
    is_seeking: bool = False
    reading: Reading = Reading(0.0)  # noqa: RUF009
    lag: float = 0.0

    def run(self, seconds):
        """Return the highest number of unanswered commands."""
        peak = 0
        for _ in range(round(seconds / FRAME)):
            last = self.reading
            waiting = last.unanswered + self.pacer.limit_to_backlog(self.pacer.rate * FRAME)
            rate = min(self.node_rate, self.cpu_share / self.cpu_per_command)
            done = 0 if self.is_down else min(waiting, rate * FRAME)
            cpu = done * self.cpu_per_command
            self.reading = Reading(
                at=last.at + FRAME,
                cpu_seconds=last.cpu_seconds + cpu,
                indexing_seconds=last.indexing_seconds + 0.35 * cpu / self.cpu_share,
                lag=self.lag,
                completed=last.completed + done,
                unanswered=waiting - done,
                has_outage_cause=self.is_down or self.has_faults,
                has_faults=self.has_faults,
                has_node_down=self.has_node_down,
                is_seeking=self.is_seeking,
            )
            self.pacer.observe(self.reading)
            peak = max(peak, self.reading.unanswered)
        return peak


@pytest.mark.parametrize("wanted", [0.1, 20, 500, 5_000])
def test_a_machine_with_room_runs_the_rate_that_was_asked_for(wanted):
    machine = Machine(LoadPacer(wanted), cpu_per_command=0.0001)
    for _ in range(8):
        machine.run(0.5)
        assert machine.pacer.bottleneck is None
    assert machine.pacer.rate == wanted


def test_too_high_a_rate_leaves_part_of_a_core_and_piles_nothing_up():
    machine = Machine(LoadPacer(5_000))
    assert machine.run(10) == 0
    assert machine.pacer.rate == pytest.approx(1_000 * MAX_CPU_SHARE, rel=0.05)
    assert machine.pacer.bottleneck is Bottleneck.CONSOLE


def test_the_load_gives_way_to_other_programs_and_comes_back():
    machine = Machine(LoadPacer(500))
    machine.run(5)
    machine.cpu_share = 0.2
    machine.run(15)
    assert machine.reading.unanswered == 0
    assert 100 < machine.pacer.rate < 180
    assert machine.pacer.bottleneck is Bottleneck.CONSOLE
    machine.cpu_share = 1.0
    machine.run(5)
    assert (machine.pacer.rate, machine.pacer.bottleneck) == (500, None)


def test_nodes_that_cannot_keep_up_slow_the_load_of_an_idle_console():
    machine = Machine(LoadPacer(5_000), cpu_per_command=1e-6, node_rate=300)
    assert machine.run(60) < 3 * 300
    assert machine.pacer.bottleneck is Bottleneck.NODES
    assert machine.reading.completed > 0.8 * 60 * 300


def test_the_default_rate_falls_only_if_the_screen_stays_behind():
    machine = Machine(LoadPacer(20), cpu_per_command=0.045)
    machine.run(5)
    machine.lag = 3.0
    machine.run(1)
    assert (machine.pacer.rate, machine.pacer.bottleneck) == (20, None)
    machine.run(3)
    assert machine.pacer.rate < 10


@pytest.mark.parametrize("wanted", [20, 100, 5_000])
def test_an_outage_keeps_the_rate_and_is_not_blamed_on_the_machine(wanted):
    machine = Machine(LoadPacer(wanted))
    machine.run(10.2)
    rate = machine.pacer.rate
    machine.is_down = True
    machine.run(10)
    assert machine.pacer.rate == pytest.approx(rate, rel=0.3)
    assert machine.reading.unanswered > 9 * rate
    assert machine.pacer.bottleneck is None


def test_a_fault_that_makes_commands_wait_does_not_slow_the_load():
    machine = Machine(LoadPacer(100), node_rate=30, has_faults=True)
    machine.run(10)
    assert (machine.pacer.rate, machine.pacer.bottleneck) == (100, None)


@pytest.mark.parametrize("fault", ["has_faults", "has_node_down"])
def test_under_a_fault_the_rate_returns_to_where_it_was_and_no_further(fault):
    machine = Machine(LoadPacer(5_000))
    machine.run(10)
    before = machine.pacer.rate
    setattr(machine, fault, True)
    machine.cpu_per_command *= 10
    machine.run(5)
    assert machine.pacer.rate < before / 2
    machine.cpu_per_command /= 100
    machine.run(20)
    assert machine.pacer.rate == before
    setattr(machine, fault, False)
    machine.run(10)
    assert machine.pacer.rate == 5_000


@pytest.mark.parametrize("silence", [0, 0.5, 5])
@pytest.mark.parametrize("wanted", [20, 5_000])
def test_the_backlog_is_bounded_while_the_nodes_answer_even_in_waves(wanted, silence):
    machine = Machine(LoadPacer(wanted), node_rate=5, has_faults=True)
    machine.run(60)
    for _ in range(100):
        machine.is_down = True
        assert machine.run(silence) <= MAX_BACKLOG
        machine.is_down = False
        assert machine.run(0.5) <= MAX_BACKLOG


@pytest.mark.parametrize("wanted", [2, 20, 5_000])
def test_a_high_load_gives_way_to_a_jump_and_does_not_climb_meanwhile(wanted):
    machine = Machine(LoadPacer(wanted))
    machine.run(10)
    before = machine.pacer.rate
    machine.is_seeking = True
    machine.run(FRAME)
    assert (machine.pacer.rate, machine.pacer.bottleneck) == (min(wanted, USUAL_MIN_RATE), None)
    machine.run(3)
    machine.is_seeking = False
    machine.run(FRAME)
    assert machine.pacer.rate == pytest.approx(before)


def test_a_pause_does_not_slow_the_load():
    pacer = LoadPacer(START_RATE)
    pacer.observe(Reading(0.0))
    pacer.observe(Reading(60.0, lag=60.0))
    assert (pacer.rate, pacer.bottleneck) == (START_RATE, None)


def running_rate(console):
    found = re.search(
        r"load 5000/s, slowed to (\d+)/s by the console's budget; paxos-tui run has none\.",
        console.status(),
    )
    return found and int(found[1])


@pytest.mark.slow
async def test_the_status_line_names_both_rates_and_the_limit_but_not_in_an_outage(monkeypatch):
    monkeypatch.setattr(load_pacer, "START_RATE", 70)
    async with open_console(size=(80, 24)) as console:
        current_runner().process_cpu_clock = lambda: console.view.answered * MAX_CPU_SHARE / 50
        await console.press("W")
        await console.type("5000")
        await console.until(lambda: 40 <= (running_rate(console) or 0) <= 60)
        submitted = console.app.submit._workload_count
        await asyncio.sleep(1)
        assert 35 <= console.app.submit._workload_count - submitted <= 65
        await console.press("1", "2", "3")
        await console.wait_for_text("s: 2 of 5 acceptors up, 3 needed.")
        assert "slowed" not in console.app.submit.notes()[0]
        assert console.cluster.unanswered > 100


@pytest.mark.slow
async def test_slow_indexing_slows_the_load_though_the_process_gets_little_cpu(monkeypatch):
    async with open_console(size=(80, 24)) as console:
        index_until = console.app.timeline.index_until

        def slowly(is_over):
            index_until(is_over)
            current_runner().now += 0.06

        monkeypatch.setattr(console.app.timeline, "index_until", slowly)
        await console.press("W")
        await console.type("5000")
        await console.until(lambda: running_rate(console))
        assert running_rate(console) < START_RATE


@pytest.mark.slow
async def test_slow_disks_hold_a_high_load_back_and_the_status_line_keeps_saying_so(monkeypatch):
    monkeypatch.setattr(load_pacer, "MAX_BACKLOG", 60)
    async with open_console(size=(80, 24)) as console:
        await console.press("d", "W")
        await console.type("5000")
        await console.until(lambda: console.view.answered)
        for _ in range(15):
            await asyncio.sleep(0.1)
            assert console.cluster.unanswered <= 60
            assert "held back" in console.app.submit.notes()[0]


@pytest.mark.slow
async def test_the_console_submits_little_while_it_jumps(monkeypatch):
    async with open_console(size=(80, 24)) as console:
        monkeypatch.setattr(type(console.app.timeline), "is_seeking", True)
        monkeypatch.setattr(console.app.time, "tick", lambda elapsed: None)
        console.app.submit.start_workload(5_000)
        await asyncio.sleep(1)
        assert 15 <= console.app.submit._workload_count <= 20
        assert "load 5000/s, 20/s for now" in console.app.submit.notes()[0]
