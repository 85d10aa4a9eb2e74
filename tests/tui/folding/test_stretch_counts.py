"""In random runs with faults, every count and share of a stretch equals what the events say."""

import random
from collections import defaultdict
from operator import methodcaller

import pytest

from paxos_engine import ClusterView, Entry
from paxos_engine.roles import events as ev
from paxos_engine.trace.view.stretch import Share, count_stretch
from paxos_engine.why.stretch import explain_stretch
from paxos_tui.picture.stretch_layout import divide
from tests.tui.folding.runs import indexed, loaded_run, random_run
from tests.tui.folding.stretches import stretch_texts, view_of, wipe_run


class Recount:
    """Keeps every record of every node, and takes decisions from the cluster's own events."""

    def __init__(self) -> None:
        self.proposed = {}
        self.chosen = {}
        self.records = defaultdict(list)
        self.synced = defaultdict(int)
        self.applied = defaultdict(int)
        self.floor = defaultdict(int)

    def apply(self, node: str, event: ev.Event) -> None:
        match event:
            case ev.Proposed(instance, number, value):
                self.proposed[instance, number] = value
            case ev.ValueChosen(instance, number):
                self.chosen[instance] = number
            case ev.AcceptedValue() | ev.Learned():
                self.records[node].append(event)
            case ev.Synced(mark):
                self.synced[node] = mark
            case ev.Applied(applied) | ev.SnapshotMade(_, applied) | ev.Restarted(_, _, applied):
                self.applied[node] = applied
            case ev.Admitted(floor=floor) if node.startswith("A"):
                self.floor[node] = floor
            case ev.Crashed("wipe"):
                for table in (self.records, self.synced, self.applied, self.floor):
                    table.pop(node, None)
            case ev.Crashed("power cut"):
                durable = self.synced[node]
                self.records[node] = [it for it in self.records[node] if it.mark <= durable]

    def share(self, node: str, chosen: list[int]) -> Share:
        values = {record.instance: record.value for record in self.records[node]}
        compacted = sum(instance <= self.floor[node] for instance in chosen)
        lacking = [
            instance
            for instance in chosen
            if instance > max(self.floor[node], self.applied[node])
            if values.get(instance) != self.proposed[instance, self.chosen[instance]]
        ]
        outvoted = len(values.keys() & lacking)
        held = len(chosen) - compacted - len(lacking)
        return Share(held, len(lacking) - outvoted, compacted, outvoted=outvoted)

    def check(self, view: ClusterView, row: range) -> None:
        stretch = count_stretch(view, row[0], row[-1])
        chosen = [instance for instance in row if instance in self.chosen]
        assert stretch.chosen == len(chosen)
        assert stretch.open == len(row) - len(chosen)
        assert list(stretch.numbers) == sorted({self.chosen[instance] for instance in chosen})
        members = [node.name for node in (*view.leaders, *view.acceptors)]
        assert list(stretch.shares) == members
        for name, share in stretch.shares.items():
            undelivered = share.missed + share.pending
            assert share._replace(missed=undelivered, pending=0) == self.share(name, chosen)
        told = 0
        for reason in explain_stretch(view, row[0], row[-1]).reasons:
            assert reason.text
            amounts = reason.given.get("counts") or [reason.given.get("missed", "0")]
            told += sum(int(amount.split()[0]) for amount in amounts)
        assert told == sum(share.missed for share in stretch.shares.values())


def check_run(entries: list[Entry], kept: int | None = None) -> ClusterView:
    rng = random.Random(0)
    view = ClusterView(kept=kept)
    recount = Recount()
    for entry in entries:
        view.apply(entry)
        recount.apply(entry.node, entry.event)
        # By the time of a message, the decisions of the last sync have their events.
        if type(entry.event) is ev.Sent and view.highest_instance and rng.random() < 0.03:
            room = rng.randint(2, 9)
            rows = divide(view, room)
            assert len(rows) == min(room, view.highest_instance)
            assert [at for row in rows for at in row] == list(range(1, view.highest_instance + 1))
            assert len(rows[-1]) == 1
            for row in rows:
                recount.check(view, row)
    return view


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(24))
def test_every_count_and_share_equals_what_the_events_say(seed: int) -> None:
    check_run(random_run(seed))


@pytest.mark.slow
@pytest.mark.parametrize("node", ["A1", "L1"])
def test_shares_follow_a_wipe_and_a_new_disk(node: str) -> None:
    assert check_run(wipe_run(node), kept=10).nodes[node].admitted


def test_a_power_cut_takes_back_what_was_not_synced() -> None:
    actions = {
        0: lambda cluster: cluster.faults.set_disk_delay(0.7, ["A1", "L1"]),
        1: lambda cluster: [cluster.crash(node, "power cut") for node in ("A1", "L1")],
        2: lambda cluster: [cluster.recover(node) for node in ("A1", "L1")],
    }
    check_run(loaded_run(4, 10, actions))


@pytest.mark.slow
@pytest.mark.parametrize(("node", "fault"), [("A1", "pause"), ("L1", "fail")])
def test_a_node_makes_up_for_instances_whose_cells_are_evicted(node: str, fault: str) -> None:
    actions = {0: methodcaller(fault, node), 2: methodcaller("recover", node)}
    view = check_run(loaded_run(4, 10, actions), kept=4)
    assert view.matrix.oldest > 20
    assert count_stretch(view, 1, 20).shares[node] == Share(held=20)


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(6))
def test_the_stretches_do_not_depend_on_how_the_cursor_got_there(seed: int) -> None:
    entries = random_run(seed)
    timeline = indexed(entries)
    for share in (0.9, 0.4, 0.7):
        seen = entries[: int(share * len(entries))]
        timeline.go_to_event(seen[-1].seq)
        timeline.finish_seek()
        assert stretch_texts(timeline.view) == stretch_texts(view_of(seen))
