"""The bandwidth is a fault rule: plans and recordings hold it, and every driver obeys it."""

import json
from dataclasses import replace

import pytest
from hypothesis import given
from hypothesis import strategies as st

from paxos_engine import ClusterConfig, ClusterView, FaultPlan
from paxos_engine.faults.bandwidth import Bandwidth
from paxos_engine.faults.rules import CALM, FaultRules
from paxos_engine.lab import Lab
from paxos_engine.ladder.network import describe_change
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.events import Answered, Delayed, Lost
from paxos_engine.scenarios import perform, read_scenario
from paxos_engine.scenarios.actions import LimitBandwidth, parse_action
from paxos_engine.scenarios.patterns import PatternError
from paxos_engine.simulation.plan import PlannedCommand, SimulationPlan
from paxos_engine.simulation.world import World
from tests.runtime.driving import new_cluster, submit_all, until

RATE = 100_000
VALUE = "x" * 10_000

TRANSFER_SECONDS = len(VALUE) / RATE


def events(entries, kind):
    return [entry.event for entry in entries if isinstance(entry.event, kind)]


def test_a_plan_and_its_recording_hold_the_bandwidth():
    plan = FaultPlan()
    plan.set_bandwidth(250_000, max_queued=32)
    recorded = json.loads(json.dumps(plan.to_dict()))
    assert plan.rules.bandwidth == Bandwidth(250_000, 32)
    assert FaultPlan.from_dict(recorded).rules == FaultRules.from_trace(recorded) == plan.rules
    assert plan.describe() == plan.rules.summary() == "calm, bandwidth 2 Mbit/s"
    assert describe_change(CALM, plan.rules, (), "") == "links are limited to 2 Mbit/s"
    assert describe_change(plan.rules, CALM, (), "") == "links are fast again"


def test_only_its_own_call_and_clear_end_the_limit():
    plan = FaultPlan()
    plan.set_bandwidth(RATE)
    plan.set_profile("lossy")
    plan.heal()
    plan.clear_all_but_bandwidth()
    assert plan.rules == replace(CALM, bandwidth=Bandwidth(RATE))
    plan.set_bandwidth(None)
    assert plan.rules is CALM
    plan.set_bandwidth(RATE)
    plan.clear()
    assert plan.to_dict() == FaultPlan().to_dict()


@pytest.mark.parametrize("rate", [0, -1, float("nan"), float("inf"), True, "2 Mbit/s"])
def test_an_impossible_rate_is_refused(rate):
    with pytest.raises(ValueError, match="bytes a second: give 1 to"):
        FaultPlan().set_bandwidth(rate)
    damaged = {**FaultPlan().to_dict(), "bandwidth": {"bytes_per_second": rate}}
    with pytest.raises(ValueError, match="bytes a second"):
        FaultPlan.from_dict(damaged)
    assert FaultRules.from_trace(damaged).profile == "unknown"


@pytest.mark.parametrize(
    ("text", "action"),
    [
        ("2 Mbit/s", LimitBandwidth(250_000)),
        ("0.5MBIT", LimitBandwidth(62_500)),
        ("64 kbps  queue 8", LimitBandwidth(8_000, 8)),
        ("Off", LimitBandwidth(None)),
    ],
)
def test_a_scenario_names_a_rate_with_its_unit(text, action):
    assert parse_action(f"bandwidth {text}") == action


@pytest.mark.parametrize("text", ["", "2", "2 MB/s", "2 MBps", "0 kbit/s", "1 Mbit/s queue 0"])
def test_a_scenario_refuses_an_unclear_rate(text):
    with pytest.raises(PatternError):
        parse_action(f"bandwidth {text}")


@given(st.floats(1, 1e11))
def test_a_described_rate_is_read_back(rate):
    action = parse_action(f"bandwidth {Bandwidth(rate).describe()}")
    assert action.bytes_per_second == pytest.approx(rate, rel=1e-5)


def run_cluster(bandwidth, tmp_path):
    with new_cluster(ClusterConfig(leaders=2, acceptors=3)) as cluster:
        reader = cluster.trace.reader()
        submit_all(cluster, ["warm"])
        cluster.faults.set_bandwidth(bandwidth)
        submit_all(cluster, [VALUE])
    return reader.drain()


def run_simulation(bandwidth, tmp_path):
    asks = (PlannedCommand(1.0, "C1", "warm"), PlannedCommand(2.0, "C1", VALUE))
    entries = []
    plan = SimulationPlan(1, ProtocolConfig(leaders=2, acceptors=3), asks=asks)
    world = World(plan, [entries.append])
    world.run(1.9)
    world.faults.set_bandwidth(bandwidth)
    world.run(4.0)
    return entries


def run_scenario(bandwidth, tmp_path):
    limit = f"{8 * bandwidth} bit/s" if bandwidth else "off"
    path = tmp_path / "narrow.toml"
    path.write_text(
        'id = "narrow"\ntitle = "Narrow"\nquestion = "Slow?"\nanswer = "Yes."\n'
        '[start]\nacceptors = 3\nleaders = 2\nprimary = "L2"\n'
        f'[[step]]\ndo = ["bandwidth {limit}", "submit {VALUE} at L2"]\n'
        '[[step]]\nwhen = "C1 answered"\nsay = "Done."\n'
    )
    return perform(read_scenario(path)).entries


def run_lab(bandwidth, tmp_path):
    lab = Lab()
    lab.do(f"bandwidth {8 * bandwidth} bit/s" if bandwidth else "bandwidth off")
    lab.do(f"submit {VALUE} at {lab.primary}")
    lab.do("run-on")
    return lab.entries


@pytest.mark.parametrize("run", [run_cluster, run_simulation, run_scenario, run_lab])
def test_a_command_waits_for_its_bytes_to_pass(run, tmp_path):
    wide = run(None, tmp_path)
    assert events(wide, Answered)[-1].seconds < TRANSFER_SECONDS / 2
    narrow = run(RATE, tmp_path)
    # The value goes to the primary, and from there to at most seven nodes at once.
    assert 2 * TRANSFER_SECONDS < events(narrow, Answered)[-1].seconds < 12 * TRANSFER_SECONDS
    assert max(it.seconds for it in events(narrow, Delayed) if it.by == "queue") > TRANSFER_SECONDS
    view = ClusterView()
    view.apply_all(narrow)
    assert view.fault_rules.bandwidth == Bandwidth(RATE)


def test_a_running_cluster_loses_what_overflows_and_goes_on_when_the_limit_ends(virtual_time):
    with new_cluster() as cluster:
        reader = cluster.trace.reader()
        submit_all(cluster, ["warm"])
        cluster.faults.set_bandwidth(10, max_queued=2)
        answer = cluster.submit(VALUE)
        virtual_time.sleep(3)
        assert not answer.done()
        cluster.faults.set_bandwidth(None)
        until(answer.done)
    assert {lost.reason for lost in events(reader.drain(), Lost)} == {"queue full"}


def test_the_bandwidth_of_a_simulation_plan_is_recorded_and_outlasts_healing():
    view = ClusterView()
    plan = SimulationPlan(1, ProtocolConfig(), bandwidth=Bandwidth(RATE, 32))
    world = World(plan, [view.apply])
    world.heal()
    assert view.fault_rules.bandwidth == plan.bandwidth
