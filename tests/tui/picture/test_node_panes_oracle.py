"""The text of each node's pane agrees with the node's real memory and disk, under random faults.

The expected values come from the roles and their logs, and never from events.
"""

import random
import re
from collections import Counter

import pytest

from paxos_engine import ClusterView, words
from paxos_engine.faults.profiles import LinkFaults
from paxos_engine.ladder.rounds import ROW_KINDS
from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.events import Delivered, Sent, Skipped
from paxos_engine.roles.messages import Heartbeat, HeartbeatReply
from paxos_engine.roles.values import ZERO
from paxos_engine.simulation.plan import PlannedCommand, PlannedFault, SimulationPlan
from paxos_engine.simulation.swarm import generate_plan
from paxos_engine.simulation.world import World
from paxos_engine.trace.value_text import as_typed
from paxos_engine.trace.view import holdings
from paxos_tui.picture.nodes.pane import PanePainter
from paxos_tui.picture.parts import GLYPHS, text_of
from paxos_tui.text import visible

WIDTH = 400
TALL = 90

INSTANCE_LINE = re.compile(
    r" #(?P<first>\d+)(?:…(?P<last>\d+))? +(?P<sign>\S) (?:(?P<number>\d+\.L\d+)  )?"
    r"(?P<what>.*?)(?:  (?P<remark>(?:\d+ )?not synced|\d+ of \d+ votes|of \d+|\d+ open|.*seen))?"
)


class RealNode:
    """What a simulated node has in memory, or would restore, and what a power cut would leave."""

    def __init__(self, node):
        self.is_leader = node.name.startswith("L")
        self.is_crashed = node.status == "crashed"
        self.durable = restored(node, node.disk.durable)
        self.pending_numbers = {getattr(record, "number", None) for record in node.disk.pending}
        self.role = node.role
        if self.is_crashed:
            self.role = restored(node, [*node.disk.durable, *node.disk.pending])

    def record(self, instance, role=None):
        """Return a vote as (number, value), True for a chosen value, or None."""
        role = role or self.role
        if self.is_leader:
            return role.log.knows(instance) or None
        report = None if role.is_dropped(instance) else role.instance_state(instance).report()
        return report and (str(report.number), report.value)

    def is_unsynced(self, instance):
        return self.record(instance) not in (None, self.record(instance, self.durable))

    def proposal(self, instance):
        """Return the open proposal of a primary under its present number, or None."""
        known = self.role.learner.records.get(instance)
        proposal = known and known.proposals.get(self.role.number)
        is_own = self.role.state.name == "PRIMARY" and proposal and proposal.value is not None
        return proposal if is_own else None

    @property
    def last_record(self):
        if self.is_leader:
            return max(self.role.log.highest_chosen, self.role.log.chosen_up_to)
        return self.role.last_voted


def restored(node, records):
    role = node._make_role()
    role.restore(records, len(records))
    return role


def check_title(title, real, seen):
    number = re.search(r"\d+\.L\d+", title)
    if real.is_leader:
        state = real.role.state.name
        assert bool(re.search("(?<!hears no )primary|no quorum", title)) == (state == "PRIMARY")
        assert (number and number[0]) == (None if state == "FOLLOWING" else str(real.role.number))
        return
    promised = real.role.highest
    assert (number and number[0]) == (None if promised == ZERO else str(promised))
    assert ("not synced" in title) == (real.durable.highest < promised in real.pending_numbers)
    seen["unsynced promise"] += "not synced" in title


def check_records(line, instances, real, seen):
    """Check a line of votes or of chosen values."""
    held = [instance for instance in instances if real.record(instance)]
    unsynced = sum(map(real.is_unsynced, instances))
    remark = line["remark"] or ""
    counted = re.fullmatch(r"(\d+) (votes?|chosen)", line["what"])
    assert len(held) == (int(counted[1]) if counted else 1)
    if real.is_leader:
        assert "not synced" not in remark, "a chosen value is safe on the acceptors"
    elif "not synced" in remark:
        assert unsynced == int(remark.removesuffix("not synced") or len(instances))
    else:
        assert not unsynced
    if line["number"]:
        assert {real.record(instance)[0] for instance in held} == {line["number"]}
    if not counted and line["what"] != "chosen":
        (instance,) = instances
        chosen = real.is_leader and real.role.log.chosen(instance)
        value = chosen.value if real.is_leader else real.record(instance)[1]
        assert line["what"] == visible(words(as_typed(value)))
    seen["unsynced leader" if real.is_leader else "unsynced vote"] += bool(unsynced)
    seen["joined"] += len(held) < len(instances)


def check_instances(line, real, seen):
    """Check a line of instances, and return those that it shows."""
    instances = range(int(line["first"]), int(line["last"] or line["first"]) + 1)
    sign = line["sign"]
    seen[sign] += 1
    if sign in "■□▫":
        assert (sign == "■") == real.is_leader, "a vote tells an acceptor nothing of a choice"
        check_records(line, instances, real, seen)
        return instances
    assert not any(map(real.record, instances))
    if sign == "◌":
        proposals = list(filter(None, map(real.proposal, instances)))
        assert len(proposals) == int(re.match(r"(\d+) proposed|", line["what"])[1] or 1)
        if line["remark"]:
            assert {len(set(it.voters)) for it in proposals} == {int(line["remark"].split()[0])}
    elif sign == "░":
        assert real.role.is_dropped(instances.start)
    else:
        assert sign == ("◇" if real.is_leader else "·")
    return instances


def check_messages(lines, name, messages):
    """Check that the last line is the last message, and that the peers of each line took part."""
    shown = [line for line in lines if line.sent_seq]
    assert (shown[-1].sent_seq if shown else 0) == messages.by_node[name]
    for line in shown:
        text = text_of(list(line.parts))
        is_sent = text[1] == "→"
        ends = re.search(r"\b(?:to|from) (all|\d+ nodes|[ACL]\d+(?: [ACL]\d+)*)", text)[1]
        kind = messages.kinds[line.sent_seq]
        for peer in re.findall(r"[ACL]\d+", ends):
            t = messages.times[name, is_sent, peer, kind]
            assert t == pytest.approx(float(text.split()[-1]), abs=0.26)


def check_pane(lines, real, seen):
    title, *body = (text_of(list(line.parts)) for line in lines)
    check_title(title, real, seen)
    shown = set()
    for text in filter(lambda text: text.startswith(" #"), body):
        shown.update(check_instances(INSTANCE_LINE.fullmatch(text), real, seen))
    assert {it for it in range(1, real.last_record + 1) if real.record(it)} <= shown
    if real.is_leader:
        assert set(filter(real.proposal, real.role.learner.records)) <= shown
        assert all(map(real.proposal, range(real.last_record + 1, max(shown, default=0) + 1)[-1:]))
    else:
        assert max(shown, default=0) == real.last_record
    seen["crashed"] += real.is_crashed


class LastMessages:
    """The entry that sent the last message of each node, in either direction."""

    def __init__(self):
        self.by_node = Counter()
        self.kinds = {}  # by that entry
        self.times = {}  # of the last message, by node, direction, peer and kind
        self._sent = {}

    def apply(self, entry):
        event = entry.event
        if isinstance(event, Sent) and not isinstance(event.body, Heartbeat | HeartbeatReply):
            self._sent[event.message] = entry.seq
            self.kinds[entry.seq] = ROW_KINDS[type(event.body)]
        if isinstance(event, Sent | Delivered) and event.message in self._sent:
            seq = self._sent[event.message]
            is_sent = isinstance(event, Sent)
            peer = event.to if is_sent else event.from_
            self.by_node[entry.node] = seq
            self.times[entry.node, is_sent, peer, self.kinds[seq]] = entry.t
        elif event.name == "crashed":
            del self.by_node[entry.node]


def play(seed, check, apply, share):
    """Run the plan of `seed`, and call `check` between some of its turns."""
    plan = generate_plan(seed, new_disks=seed % 3 == 0)
    world = World(plan, apply)
    rng = random.Random(seed)
    if seed % 2:  # otherwise a vote is synced within its turn
        world.inject(PlannedFault(0.0, "slow disks", amount=0.02))

    def look():
        has_unsynced = any(node.awaits_sync for node in world.cluster.nodes.values())
        if rng.random() < share * (3 if has_unsynced else 1):
            check(world, rng)
        return False

    world.run(plan.storm, look)
    world.heal()
    world.run(plan.storm + 1, look)


def real_nodes(world):
    """Yield the nodes whose state a trace can tell. No event says that a disk was damaged."""
    for name in world.cluster.servers:
        node = world.cluster.nodes[name]
        if node.status != "broken" and not node.disk.is_damaged:
            yield name, RealNode(node)


def compare(seed, share):
    view = ClusterView()
    messages = LastMessages()
    seen = Counter()

    def check(world, rng):
        painter = PanePainter(view, GLYPHS)
        for name, real in real_nodes(world):
            height = rng.choice((2, 3, 4, 7, TALL, TALL))
            lines = painter.pane(view.nodes[name], WIDTH, height, is_selected=False)
            assert len(lines) == height
            try:
                check_pane(lines, real, seen)
                if height == TALL:
                    check_messages(lines, name, messages)
            except AssertionError as error:
                error.add_note(f"seed {seed} at {world.now}")
                error.add_note("\n".join(text_of(list(it.parts)) for it in lines if it.parts))
                raise

    play(seed, check, (view.apply, messages.apply), share)
    return seen


@pytest.mark.slow
def test_each_pane_has_the_real_state_of_its_node():
    seen = sum((compare(seed, share=0.01) for seed in range(9)), Counter())
    assert set(seen) == {
        *"■□▫◌░◇·",
        *("unsynced promise", "unsynced vote", "unsynced leader", "joined", "crashed"),
    }


@pytest.mark.soak
@pytest.mark.parametrize("seed", range(9, 80))
def test_each_pane_has_the_real_state_of_its_node_in_more_runs(seed):
    compare(seed, share=0.03)


@pytest.mark.slow
def test_the_counts_hold_for_evicted_instances_and_for_more_runs_than_are_told_apart(monkeypatch):
    monkeypatch.setattr(holdings, "MAX_RUNS", 4)
    view = ClusterView(kept=30)
    asks = tuple(PlannedCommand(1 + at / 25, "C1", f"set x {at}") for at in range(150))
    plan = SimulationPlan(1, ProtocolConfig(), LinkFaults(loss=0.1), asks=asks)
    world = World(plan, (view.apply,))
    seen = Counter()
    for until in range(2, 9):
        world.run(until)
        painter = PanePainter(view, GLYPHS)
        for name, real in real_nodes(world):
            check_pane(painter.pane(view.nodes[name], WIDTH, TALL, is_selected=False), real, seen)
    assert view.matrix.oldest > 60
    assert seen["joined"] > 20


@pytest.mark.quick_one_in(10)
@pytest.mark.parametrize("seed", range(1, 21))
def test_a_pane_that_has_missed_events_states_no_false_absence_or_promise(seed):
    view = ClusterView()
    missed = []

    def apply(entry):
        if 1.0 < entry.t < 1.6:
            missed.append(entry)
            return
        if missed:
            view.apply(type(entry)(missed[0].seq, entry.t, "trace", Skipped(len(missed))))
            missed.clear()
        view.apply(entry)

    def check(world, rng):
        if not view.skipped:
            return
        painter = PanePainter(view, GLYPHS)
        for name, real in real_nodes(world):
            lines = painter.pane(view.nodes[name], WIDTH, TALL, is_selected=False)
            title, *body = (text_of(list(line.parts)) for line in lines)
            if promised := re.search(r"promised (\S+)", title):
                assert promised[1] == str(real.role.highest)
            for line in filter(None, map(INSTANCE_LINE.fullmatch, body)):
                is_fact = "seen" not in line[0] and line["sign"] in "□◇·◌"
                if is_fact:
                    check_instances(line, real, Counter())

    play(seed, check, (apply,), share=0.01)
