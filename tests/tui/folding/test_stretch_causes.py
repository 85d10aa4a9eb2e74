"""In random runs, every stated cause is an injected fault, and every costly fault can be found."""

import re
from collections import defaultdict
from collections.abc import Iterator
from math import inf

import pytest

from paxos_engine import NOOP, ClusterView
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Accept, Accepts
from paxos_engine.why.stretch import explain_stretch
from paxos_tui.picture.columns import lay_out_overview
from paxos_tui.picture.parts import text_of
from paxos_tui.picture.stretch_layout import divide, subdivide
from paxos_tui.picture.stretches import stretch_row
from tests.tui.activity_runs import series_of
from tests.tui.folding.injected import Fault, InjectedRun

SLACK = 0.02
"""Seconds in which an operation takes effect, or a message crosses a calm network."""

NAMES = r"((?:[AL]\d ?)+)"

OTHER_REMARKS = "(no|for a) (quorum|leader)|re-proposed by|a gap"
"""A row with one of these leaves the cause of its misses to its explanation."""


class Truth:
    """What each node has missed according to the raw events, and the faults at that time."""

    def __init__(self, run: InjectedRun) -> None:
        self.run = run
        self.has_messages = run.config.trace_level == "everything"
        self.proposed_at = {}
        self.chosen_at = {}
        self.chosen_by = {}
        self.asked = defaultdict(set)
        self.voted = defaultdict(set)
        self.rolled_back = defaultdict(set)
        self.waits = {}  # when each command was submitted, and until when it has waited
        self.takeovers = set()
        unsynced = defaultdict(dict)
        for entry in run.entries:
            match entry.event:
                case ev.Proposed(instance) | ev.Prepared(from_instance=instance, reason="classic"):
                    self.proposed_at.setdefault(instance, entry.t)
                case ev.ValueChosen(instance, number):
                    self.chosen_at.setdefault(instance, entry.t)
                    self.chosen_by.setdefault(instance, number.leader)
                case ev.Sent(to=to, body=Accept() | Accepts() as body):
                    self.asked[to] |= {accept.instance for accept in body.each()}
                case ev.AcceptedValue(instance) | ev.Learned(instance):
                    self.voted[entry.node].add(instance)
                    unsynced[entry.node][instance] = entry.event.mark
                case ev.Synced(mark):
                    marks = unsynced[entry.node].items()
                    unsynced[entry.node] = {at: later for at, later in marks if later > mark}
                case ev.Crashed("power cut"):
                    self.rolled_back[entry.node].update(unsynced.pop(entry.node, ()))
                case ev.Submitted(_, sequence):
                    self.waits[sequence] = entry.t, run.entries[-1].t
                case ev.Answered(_, sequence, seconds=seconds):
                    self.waits[sequence] = entry.t - seconds, entry.t
                case ev.BecamePrimary():
                    self.takeovers.add((entry.node, entry.t))
                case ev.SnapshotMade(applied=applied):
                    self.voted[entry.node] |= {*range(applied + 1)}

    def missed(self, node: str, instances: range) -> set[int]:
        lacking = {at for at in instances if at in self.chosen_at} - self.voted[node]
        return lacking & self.asked[node] if self.has_messages else lacking

    def faults(self, state: str, node: str = "") -> list[Fault]:
        return [it for it in self.run.faults if it.state == state and node in {"", *it.nodes}]

    def during(self, faults: list[Fault], instances) -> set[int]:
        """Return the chosen instances that were under way during any of the faults."""
        return {
            at
            for at in self.chosen_at.keys() & instances
            if any(
                it.touches(self.proposed_at[at] - SLACK, self.chosen_at[at] + SLACK)
                for it in faults
            )
        }

    def cost(self, fault: Fault, node: str, instances: range) -> set[int]:
        """Return the misses that lie wholly within a fault, and that it is enough to explain."""
        return {
            at
            for at in self.missed(node, instances)
            if fault.start < self.proposed_at[at] and self.chosen_at[at] < fault.end
            if not fault.links or (self.chosen_by[at], node) in fault.links
        }


def all_rows(view: ClusterView, rows: list[range]) -> Iterator[range]:
    """Yield these rows, and all that they open into."""
    for row in rows:
        yield row
        parts = subdivide(view, row)
        assert not parts or [at for part in parts for at in part] == list(row)
        yield from all_rows(view, parts)


def check_remark(truth: Truth, row: range, text: str) -> None:
    assert not re.search(r"silent|wiped|slow|A\d[^;]*caught up", text)
    for names, state in re.findall(NAMES + r" (?:was|were) (down|paused|cut off)", text):
        for node in names.split():
            covered = truth.during(truth.faults(state, node), row)
            assert covered, text
            assert truth.missed(node, row) <= covered, text
    for node, count in re.findall(r"(A\d)(?: was [a-z ]+,)? (?:missed|lacks) (\d+)", text):
        assert int(count) == len(truth.missed(node, row)), text
    if found := re.search(r"(?:(\d+) chosen )?on a bad network", text):
        claimed = int(found[1] or len(truth.chosen_at.keys() & row))
        assert claimed <= len(truth.during(truth.faults("bad network"), row)), text
    assert truth.run.config.thrifty or "asked" not in text


def check_explanation(truth: Truth, view: ClusterView, row: range) -> None:
    for reason in explain_stretch(view, row[0], row[-1]).reasons:
        amounts = re.findall(r"(\d+) \w+ of ([AL]\d)", reason.text)
        given = reason.given
        if reason.kind == "missed while absent":
            amounts = [(given["missed"].split()[0], given["node"])]
        assert reason.kind not in ("missed while silent", "lost with the disk", "stretch unsafe")
        for amount, node in amounts:
            possible = truth.missed(node, row)
            if "cause" in given:
                faults = truth.faults(given["cause"], node)
                named = [it for it in faults if it.touches(given["t"] - SLACK, given["t"] + SLACK)]
                possible = truth.during(named, possible)
            elif reason.kind == "votes not asked for":
                possible = {*row} - truth.asked[node]
            else:  # no cause is given, so no fault may have been enough
                states = ["down", "cut off", *(["bad network"] if truth.has_messages else [])]
                for fault in (it for state in states for it in truth.faults(state, node)):
                    possible -= truth.cost(fault, node, row)
            if given.get("cause", "down") == "down":
                possible |= truth.rolled_back[node].intersection(row)
            assert int(amount) <= len(possible), reason.text


def check_record(truth: Truth, view: ClusterView, texts: list[str]) -> None:
    outages = [it for it in view.incidents if it.kind in ("no quorum", "no leader")]
    for t, has_quorum in truth.run.quorums:
        assert has_quorum != any(it.start <= t < (it.end or inf) for it in outages), t
    for outage in outages:
        if not outage.longest_wait or outage.first > view.highest_instance:
            continue
        if all(view.chosen_value(at) == NOOP for at in outage.instances):  # its row tells the gap
            assert outage.kind in str(explain_stretch(view, outage.first, outage.last).to_plain())
        else:
            assert any(re.search(outage.kind.replace("no", "(no|for a)"), text) for text in texts)
    for incident in view.incidents:
        if incident not in outages and incident.kind != "takeover":
            faults = truth.faults(incident.state, *incident.nodes[:1])
            end = incident.end or inf
            assert any(
                it.start - SLACK <= incident.start and end <= it.end + SLACK for it in faults
            )
    for fault in truth.run.faults:
        begun = [it.state for it in view.incidents if abs(it.start - fault.start) <= SLACK]
        assert fault.state in begun


def check_costs_are_told(truth: Truth, view: ClusterView, texts: dict[range, str]) -> None:
    """Check that the table leads to each fault that alone has cost a node a vote or a value."""
    everything = range(1, view.highest_instance + 1)
    for fault in truth.run.faults:
        others = [it for it in truth.run.faults if it is not fault]
        is_network = fault.state == "bad network"
        if is_network and not truth.has_messages:  # a node may not have been asked
            continue
        for node in fault.nodes:
            rivals = [it for it in others if node in it.nodes]
            cost = truth.cost(fault, node, everything) - truth.rolled_back[node]
            for at in cost - truth.during(rivals, cost):
                row = min((row for row in texts if at in row), key=len)
                assert re.search(f"{fault.state}|{OTHER_REMARKS}", texts[row]), (fault, at)
                assert any(  # a cut link may begin to matter only at a takeover
                    node in reason.text and fault.start - SLACK <= reason.given["t"] < fault.end
                    for reason in explain_stretch(view, row[0], row[-1]).reasons
                    if reason.given.get("cause") == fault.state
                ), (fault, node, at)


def check_effects(truth: Truth, view: ClusterView) -> None:
    """Check that each wait and takeover has happened, and not before its incident."""
    for incident in view.incidents:
        waits = (end - max(since, incident.start) for since, end in truth.waits.values())
        assert incident.longest_wait <= max(0, *waits) + SLACK, incident
        for takeover in filter(None, (effects.takeover for effects in incident.effects)):
            assert (takeover.leader, takeover.t) in truth.takeovers
            assert incident.start <= takeover.t


@pytest.mark.slow
@pytest.mark.parametrize(
    "seed",
    [
        *range(3),
        178,  # a power cut takes back what a bad network had delivered
        *(pytest.param(seed, marks=pytest.mark.slow) for seed in range(3, 24)),
        *(pytest.param(seed, marks=pytest.mark.soak) for seed in range(24, 140)),
    ],
)
def test_stated_causes_are_the_injected_faults(seed: int, tmp_path) -> None:
    truth = Truth(InjectedRun(seed, tmp_path / "disks"))
    series = series_of(truth.run.entries)
    view = series.view
    columns = lay_out_overview(list(view.nodes), 400)
    texts = {}
    for row in {row for room in (2, 4, 9) for row in all_rows(view, divide(view, room))}:
        texts[row] = text_of(stretch_row(view, row, columns))
        check_remark(truth, row, texts[row])
        check_explanation(truth, view, row)
    check_record(truth, view, list(texts.values()))
    check_costs_are_told(truth, view, texts)
    check_effects(truth, view)
    for outage in series.outages(series.end):
        causes = " ".join(outage.causes)
        faults = [it for it in truth.run.faults if it.touches(outage.start, outage.end)]
        # A fault that is just over counts if it has met the commands that still wait.
        since = min(
            start for start, end in truth.waits.values() if start <= outage.start + SLACK < end
        )
        states = {it.state for it in truth.run.faults if it.touches(since, outage.end)}
        assert not re.search("cut", causes) or "cut off" in states
        assert "network" not in causes or "bad network" in states
        assert "down" not in causes or states & {"down", "paused"}
        assert "No recorded fault" not in causes or not faults
        if not all(has for t, has in truth.run.quorums if outage.start < t < outage.end):
            assert re.search("quorum|No leader", causes), causes
