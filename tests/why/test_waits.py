"""The explanation of a waiting command names the true cause.

Each cause is produced in a simulated cluster. The command must stay unanswered until the suggested
remedy is applied, and then be answered. The oracle also checks each sentence.
"""

from collections.abc import Callable
from importlib import resources
from typing import NamedTuple

import pytest

from paxos_engine.roles import events as ev
from paxos_engine.roles.assembly.config import ProtocolConfig, Rules
from paxos_engine.roles.events import Failed
from paxos_engine.roles.leading.election import Timing
from paxos_engine.scenarios.parser import parse_scenario
from paxos_engine.scenarios.runner import perform
from paxos_engine.scenarios.wrong_rules.progress import NeverSendsAgain
from paxos_engine.trace.view.cluster import ClusterView
from paxos_engine.why.command import explain_command
from paxos_engine.why.evidence import Evidence
from paxos_engine.why.sentences.waits import CAUSES
from paxos_engine.why.waits import explain_wait, why_pending
from tests.tui.activity_runs import RunBuilder, series_of
from tests.why.oracle import unconfirmed
from tests.why.simulated import SimulatedCluster
from tests.why.trace_prefix import TracePrefix

ANSWER_TIMEOUT = 10.0
"""Seconds within which an unblocked command must be answered."""

USUAL = ProtocolConfig()
SHORT_LOGS = ProtocolConfig(leaders=2, acceptors=3, snapshot_every=4, retain=12)
"""A cluster whose logs are full soon."""
TRIPLE = ProtocolConfig(leaders=3, acceptors=3, snapshot_every=4)
NO_RETRANSMIT = ProtocolConfig(
    rules=Rules(leader=NeverSendsAgain), timing=Timing(gap_fill_after=1000.0)
)
"""A cluster that closes no gap by itself."""


class Case(NamedTuple):
    """A way to make a command wait.

    Args:
        kind: the cause.
        remedy: what helps.
        trouble: what happens before the command is submitted.
        shape: the cluster.
        has_history: whether somebody leads, and a first command is answered, before that.
    """

    kind: str
    remedy: tuple[str, ...]
    trouble: Callable[[SimulatedCluster], None]
    shape: ProtocolConfig = USUAL
    has_history: bool = True

    def begin(self, seconds: float = 1.5) -> SimulatedCluster:
        """Return a cluster in which a command has waited for `seconds`."""
        cluster = SimulatedCluster(self.shape)
        if self.has_history:
            cluster.submit("first")
            assert cluster.is_answered(ANSWER_TIMEOUT)
            cluster.run(1.0)
        self.trouble(cluster)
        cluster.submit("second")
        assert not cluster.is_answered(seconds)
        return cluster


def acts(*given: tuple[str, ...]) -> Callable[[SimulatedCluster], None]:
    """Return a setup function that injects the given faults."""

    def happen(cluster: SimulatedCluster) -> None:
        for kind, *nodes in given:
            cluster.inject(kind, *nodes)

    return happen


def cuts(senders: str, receivers: str) -> list[tuple[str, ...]]:
    """Return faults that cut every link from `senders` to `receivers`."""
    return [("cut", sender, to) for sender in senders.split() for to in receivers.split()]


def lose(senders: str, receivers: str) -> Callable[[SimulatedCluster], None]:
    """Return a setup function that submits a command while these links lose its messages."""

    def happen(cluster: SimulatedCluster) -> None:
        acts(*cuts(senders, receivers))(cluster)
        cluster.submit("early")
        cluster.run(0.05)
        cluster.inject("heal")

    return happen


def submit_many_during(
    *before: tuple[str, ...], then: tuple[tuple[str, ...], ...] = ()
) -> Callable[[SimulatedCluster], None]:
    """Return a setup function that submits many commands between the first and last faults."""

    def happen(cluster: SimulatedCluster) -> None:
        acts(*before)(cluster)
        for number in range(20):
            cluster.submit(f"v{number}")
            cluster.run(0.01)
        cluster.run(1.0)
        acts(*then)(cluster)

    return happen


def flood_narrow_links(cluster: SimulatedCluster) -> None:
    cluster.world.faults.set_bandwidth(4_000)
    for number in range(40):
        cluster.submit(f"{number:<1000}")


CASES = [
    Case("few acceptors", ("recover", "A1"), acts(("fail", "A1", "A2", "A3"))),
    Case("few acceptors", ("recover", "A1", "A2"), acts(("power cut", "A1", "A2", "A3", "A4"))),
    Case("few acceptors", ("resume", "A2"), acts(("pause", "A2", "A4", "A5"))),
    Case("no leader", ("recover", "L1"), acts(("crash", "L1", "L2"))),
    Case("no leader", ("resume", "L1"), acts(("pause", "L1", "L2"))),
    Case("full logs", ("recover", "L1"), submit_many_during(("fail", "L1")), SHORT_LOGS),
    Case("full logs", ("write off", "L1"), submit_many_during(("disk failure", "L1")), SHORT_LOGS),
    Case("full and cut off", ("heal",), submit_many_during(("partition", "L1")), SHORT_LOGS),
    Case(
        *("one may have", ("recover", "L2")),
        submit_many_during(("partition", "L1"), then=(("crash", "L2", "L3"), ("heal",))),
        TRIPLE,
    ),
    Case(
        *("out of reach", ("heal",)),
        submit_many_during(("partition", "L1"), then=(("heal",), ("partition", "L2", "L3"))),
        TRIPLE,
    ),
    Case("cut off", ("heal",), acts(("partition", "L1", "A1", "A2")), ProtocolConfig(acceptors=4)),
    Case("cut off", ("heal",), acts(*cuts("L1 L2", "A1 A2 A3"))),
    Case("client alone", ("heal",), acts(*cuts("C1", "L1 L2")), ProtocolConfig(run="later")),
    Case("client astray", ("heal",), acts(*cuts("C1 L1", "L2"))),
    Case(
        *("slow disks", ("fast disks",)),
        lambda cluster: cluster.slow_disks(8.0),
        has_history=False,
    ),
    Case(
        *("slow disks", ("fast disks", "A1", "A2", "A3")),
        lambda cluster: cluster.slow_disks(8.0, "A1", "A2", "A3"),
        has_history=False,
    ),
    Case("lossy", ("calm",), lambda cluster: cluster.network(loss=0.9)),
    Case("unreliable", ("calm",), lambda it: it.network(loss=0.9, delay=0.01, duplicate=0.1)),
    Case("slow network", ("calm",), lambda cluster: cluster.network(delay=5.0)),
    Case("narrow links", ("widen",), flood_narrow_links),
    Case("open gap", ("fill gaps",), lose("L2", "A1 A2 A3 L1"), NO_RETRANSMIT),
    Case("unknown gap", ("fill gaps",), lose("A1 A2 A3", "L1 L2"), NO_RETRANSMIT),
]


def name(case: Case) -> str:
    """Return the test id of a case."""
    return " ".join((case.kind, *case.remedy))


@pytest.mark.quick_one_in(25)
@pytest.mark.parametrize("case", CASES, ids=name)
def test_a_command_waits_until_what_is_named_is_done(case: Case) -> None:
    cluster = case.begin()
    explained = cluster.explain_wait()
    cause = explained.reasons[0]
    assert (cause.kind, explained.remedy) == (case.kind, case.remedy)
    assert cause.events, "it rests on something"
    assert not cluster.is_answered(ANSWER_TIMEOUT), "it does not go on by itself"
    cluster = case.begin()
    cluster.apply_remedy(case.remedy)
    assert cluster.is_answered(ANSWER_TIMEOUT), "it waits for nothing else"


TRANSIENT = [
    Case("nobody yet", (), acts(), has_history=False),
    Case("leader gone", (), acts(("fail", "L2"))),
    Case("leader cut off", (), acts(("partition", "L2", "A1"))),
    Case(
        "full for now",
        (),
        submit_many_during(("fail", "L1"), then=(("recover", "L1"),)),
        SHORT_LOGS,
    ),
    Case("goes on", (), acts()),
]
"""Causes that pass by themselves."""


@pytest.mark.parametrize("case", TRANSIENT, ids=name)
def test_a_transient_cause_passes_without_a_remedy(case: Case) -> None:
    cluster = case.begin(0.0)
    explained = cluster.explain_wait()
    assert (explained.reasons[0].kind, explained.remedy) == (case.kind, ())
    assert explained.reasons[-1].kind == "help: wait"
    assert cluster.is_answered(ANSWER_TIMEOUT)


def test_while_a_leader_asks_for_promises_that_is_what_a_command_waits_for() -> None:
    cluster = TRANSIENT[0].begin(0.0)
    leaders = cluster.view.leaders
    cluster.world.run(ANSWER_TIMEOUT, lambda: any(node.phase == "preparing" for node in leaders))
    explained = cluster.explain_wait()
    assert explained.reasons[0].text == "Nobody leads yet: L2 asks for promises under 1.L2."
    assert cluster.is_answered(ANSWER_TIMEOUT)


def test_nothing_helps_where_the_only_leaders_that_had_the_history_lost_their_disks() -> None:
    cluster = SimulatedCluster(TRIPLE)
    submit_many_during(("partition", "L1"))(cluster)
    for leader in ("L2", "L3"):
        cluster.world.node(leader).crash("wipe")
    cluster.inject("heal")
    cluster.submit("x")
    explained = cluster.explain_wait()
    assert (explained.reasons[0].kind, explained.remedy) == ("lost", ())
    assert explained.reasons[0].in_short.endswith("is lost with L2 and L3")
    assert explained.reasons[-1].kind == "no help"
    assert not cluster.is_answered(ANSWER_TIMEOUT)


def test_two_leaders_that_outbid_each_other_stop_when_one_of_them_fails() -> None:
    canon = resources.files("paxos_engine.scenarios") / "canon" / "S03.toml"
    fails = """
        [[step]]
        under = "wrong"
        do = "fail L1"

        [[step]]
        under = "wrong"
        when = "1 s pass"

        [expect.right]"""
    text = canon.read_text(encoding="utf-8").replace("[expect.right]", fails)
    text = text.replace("0.5 s pass", "0.05 s pass")
    entries = perform(parse_scenario(text, "S03"), wrong=True).entries
    failed = next(at for at, entry in enumerate(entries) if isinstance(entry.event, Failed))
    view = ClusterView()
    view.apply_all(entries[:failed])
    explained = explain_wait(view)
    assert explained is not None
    assert explained.remedy == ("fail", "L1")
    assert explained.reasons[0].text.startswith("L1 and L2 outbid each other, so nobody leads")
    assert unconfirmed(TracePrefix(entries[:failed]), explained) == []
    view.apply(entries[failed])
    explained = explain_wait(view)
    assert explained is not None
    assert "outbid" not in explained.reasons[0].text, "one is left"
    view.apply_all(entries[failed + 1 :])
    assert explain_wait(view) is None, "then the command is answered"


@pytest.mark.parametrize(
    ("trouble", "in_short", "whole"),
    [
        (
            [("fail", "A3"), ("fail", "A4"), ("partition", "L2", "A1", "A2"), ("fail", "A5")],
            "L2 reaches 2 of 5 acceptors, 3 needed, with A3 down and L2 A1 A2 cut off",
            "A3 is down and L2 A1 A2 are cut off",
        ),
    ],
)
def test_a_wait_is_explained_by_the_whole_cause_and_no_later_fault(trouble, in_short, whole):
    cluster = Case("", (), acts(*trouble)).begin()
    assert why_pending(cluster.view) == in_short
    assert f"The cause: {whole}." in [reason.text for reason in cluster.explain_wait().reasons]


@pytest.mark.parametrize(
    ("acceptors", "sentence"),
    [("A1 A2", "The cause: L2 A1 A2 are down."), ("A1 A2 A3", "L2 cannot answer (failed).")],
)
def test_a_primary_is_named_if_its_failure_raises_the_quorum(acceptors, sentence):
    flexible = ProtocolConfig(phase1=4, phase2=2)
    cluster = Case("", (), acts(("fail", "L2", *acceptors.split())), flexible).begin()
    assert sentence in [reason.text for reason in cluster.explain_wait().reasons]


def test_some_of_the_failed_acceptors_are_not_called_the_cause():
    cluster = Case("", (), acts(("fail", "A1", "A2", "A3", "A4", "A5"))).begin()
    assert why_pending(cluster.view) == "0 of 5 acceptors up, 3 needed"
    assert [reason.text for reason in cluster.explain_wait().reasons] == [
        "0 of 5 acceptors can answer, and a leader needs 3.",
        "A1, A2, A3, A4 and A5 cannot answer (failed).",
        "L2 reaches nobody.",
        "Bring A1, A2 and A3 back.",
    ]


def test_a_slow_disk_is_named_with_the_failure_that_made_it_matter() -> None:
    def trouble(cluster):
        cluster.slow_disks(8.0, "A1")
        cluster.inject("fail", "A2", "A3")

    said = why_pending(Case("", (), trouble).begin().view)
    assert said == "slow disks, 8 s for each sync, with A2 A3 down"


def test_a_client_that_is_down_is_the_cause_of_its_own_waits() -> None:
    run = RunBuilder().leads(0.1, "L2").command(1, None).add(1.001, "C1", ev.Failed())
    explained = explain_wait(series_of(run.entries).view)
    assert (explained.reasons[0].kind, explained.remedy) == ("client down", ("recover", "C1"))
    assert unconfirmed(TracePrefix(run.entries), explained) == []


def test_every_cause_is_tried_here() -> None:
    tried_apart = {"claim", "lost", "duel", "no admitted leader", "client down", "hindered"}
    assert {case.kind for case in (*CASES, *TRANSIENT)} | tried_apart == {*CAUSES}


def test_explaining_one_command_names_the_same_cause() -> None:
    cluster = SimulatedCluster(USUAL)
    cluster.inject("fail", "A1", "A2", "A3")
    cluster.submit("x")
    cluster.run(1.0)
    explanation = explain_command(Evidence(cluster.view, cluster.entries), "C1", 1)
    explained = cluster.explain_wait()
    assert explanation.title.text == explained.title.text
    assert explanation.lines[-len(explained.reasons) :] == explained.reasons
    assert explanation.remedy == explained.remedy == ("recover", "A1")


def test_without_a_command_nothing_waits() -> None:
    assert explain_wait(ClusterView()) is None
    assert explain_wait(SimulatedCluster(USUAL).view) is None


def test_a_joining_leader_cannot_stand_in_for_the_primary() -> None:
    cluster = SimulatedCluster(USUAL)
    cluster.run(2.0)
    cluster.inject("wipe", "L1")
    cluster.inject("fail", "L2")
    cluster.inject("new disk", "L1")
    cluster.submit("x")
    cluster.run(1.0)
    explained = cluster.explain_wait()
    assert (explained.reasons[0].kind, explained.remedy) == (
        "no admitted leader",
        ("recover", "L2"),
    )
