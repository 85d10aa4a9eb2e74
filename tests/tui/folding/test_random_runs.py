"""In seeded runs with faults, folds agree with the events, however one has come to see them."""

import random
from collections import defaultdict

import pytest

from paxos_engine import Ladder
from paxos_engine.ladder.polls import PollFilter
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Heartbeat, HeartbeatReply
from paxos_tui.folding.fold import Fold, Summary
from paxos_tui.folding.notices import NOTICE
from tests.tui.driving import timeline_of
from tests.tui.folding.runs import growing, indexed, loaded_run, page, random_run

SEEDS = [
    1,
    *(pytest.param(seed, marks=pytest.mark.slow) for seed in (*range(2, 8), 33)),
    *(pytest.param(seed, marks=pytest.mark.soak) for seed in range(8, 40) if seed != 33),
]


class Facts:
    """What the events say, each fact with the number of its event."""

    def __init__(self, entries):
        self.entries = entries
        ladder = Ladder(len(entries))
        ladder.apply_all(entries)
        self.rows = list(ladder.rows)
        self.chosen = dict(reversed(list(self._quorums())))
        self.losses = list(self._losses())
        self.late, self.duplicates = self._late_and_duplicates()
        self.submitted = self._by_command(ev.Submitted)
        self.answered = self._by_command(ev.Answered)

    def _by_command(self, kind):
        found = [entry for entry in self.entries if type(entry.event) is kind]
        return {entry.event.sequence: entry for entry in found if entry.event.sequence}

    def _quorums(self):
        written = {}
        voters = {}
        for entry in self.entries:
            if type(entry.event) is ev.AcceptedValue:
                written.setdefault(entry.node, []).append(entry.event)
            elif type(entry.event) is ev.Synced:
                for vote in written.pop(entry.node, ()):
                    names = voters.setdefault((vote.instance, vote.number), set())
                    names.add(entry.node)
                    if len(names) == 2:
                        yield vote.instance, entry.seq

    def _losses(self):
        under_way = {}
        down = set()
        polls = PollFilter()
        for entry in self.entries:
            match entry.event:
                case ev.Sent(body=Heartbeat() | HeartbeatReply()):
                    pass
                case ev.CatchUpAsked():
                    polls.on_catch_up(entry, entry.event)
                case ev.Sent() if polls.observe(entry.node, entry.event):
                    pass
                case ev.Sent(message=message, to=to):
                    under_way[message] = to
                case ev.Failed() | ev.Paused() | ev.Crashed():
                    down.add(entry.node)
                case ev.Recovered() | ev.Resumed() | ev.Restarted():
                    down.discard(entry.node)
                case ev.Delivered(message=message):
                    under_way.pop(message, None)
                case ev.Lost(message=message, reason=reason) if message in under_way:
                    if under_way.pop(message) not in down and reason not in ("failed", "crashed"):
                        yield entry.seq

    def _late_and_duplicates(self):
        """Return the deliveries of delayed messages that are drawn as late, and second ones."""
        messages = [message for row in self.rows for message in row.messages]
        shown = {message.ident for message in messages}
        overtaken = {message.ident for message in messages if message.late}
        delayed = {it.event.message for it in self.entries if type(it.event) is ev.Delayed}
        deliveries = defaultdict(list)
        for entry in self.entries:
            if type(entry.event) is ev.Delivered and entry.event.message in shown:
                deliveries[entry.event.message].append(entry.seq)
        late = [deliveries[message][0] for message in overtaken & delayed]
        return late, [seq for _, *again in deliveries.values() for seq in again]

    def _waited_by(self, row):
        for command, submitted in self.submitted.items():
            answer = self.answered.get(command)
            if submitted.seq < row.seq and (not answer or answer.seq >= row.seq):
                return row.t - submitted.t
        return 0

    def summary(self, fold, drawn):
        during = range(fold.counted_from.seq, fold.following.seq)
        kinds = [type(entry.event) for entry in self.entries[during.start : during.stop]]
        rows = [row for row in self.rows if fold.covers(row.seq)]
        in_fold = {instance for instance, seq in self.chosen.items() if seq in during}
        so_far = {instance for instance, seq in self.chosen.items() if seq < during.stop}
        chosen = sorted(in_fold - drawn)
        highest = max(so_far - (in_fold & drawn), default=0)
        is_newest_range = chosen and chosen == list(range(chosen[0], highest + 1))
        waits = []
        for command, submitted in self.submitted.items():
            answer = self.answered.get(command)
            if answer and answer.seq in during:
                waits.append(answer.t - submitted.t)
        return Summary(
            seconds=rows[-1].t - rows[0].t,
            rows=len(rows),
            chosen=len(chosen),
            chosen_up_to=highest if is_newest_range else 0,
            lost=sum(seq in during for seq in self.losses),
            late=sum(seq in during for seq in self.late),
            duplicated=sum(seq in during for seq in self.duplicates),
            retries=kinds.count(ev.Retried),
            longest_wait=round(max((wait for wait in waits if wait >= 0.2), default=0), 1),
            waiting_seconds=self._waited_by(fold.following),
            waited_before=self._waited_by(fold.first),
            failures=sum(kind in (ev.Failed, ev.Paused, ev.Crashed) for kind in kinds),
        )


def folds(lines):
    return [line for line in lines if isinstance(line, Fold)]


def told(lines):
    return [(line.seq, line.summary() if isinstance(line, Fold) else line.what) for line in lines]


def jump(timeline, seq):
    timeline.go_to_event(seq)
    timeline.finish_seek()


@pytest.mark.slow
@pytest.mark.usefixtures("few_rows")
@pytest.mark.parametrize("seed", SEEDS)
def test_every_figure_of_a_fold_is_what_the_events_say(seed):
    entries = random_run(seed)
    facts = Facts(entries)
    timeline = indexed(entries)
    moments = sorted(random.Random(seed).sample(range(len(entries)), 3))
    for seq, height in zip(moments, (7, 11, 40), strict=True):
        jump(timeline, seq)
        timeline.log.resize(height)
        assert folds(timeline.log.lines())
        rows = [line for line in timeline.log.lines() if not isinstance(line, Fold)]
        drawn = {instance for row in rows for _, instance in row.choices}
        for fold in folds(timeline.log.lines()):
            assert fold.summary() == facts.summary(fold, drawn)


@pytest.mark.slow
@pytest.mark.usefixtures("few_rows")
@pytest.mark.parametrize("seed", SEEDS)
def test_watching_returning_and_opening_the_recording_give_the_same_outline(seed):
    entries = random_run(seed)
    step = len(entries) // 6
    watched = {timeline.seq: told(page(timeline, 11)) for timeline in growing(entries, step)}

    returning = timeline_of(entries)
    for seq in list(watched)[1::2]:
        returning.cursor.index.advance(seq - returning.indexed_count)
        returning.cursor.follow()
        assert told(page(returning, 11)) == watched[seq]
        returning.log.move(-8)
        returning.finish_seek()

    recording = indexed(entries)
    for seq in reversed(watched):
        jump(recording, seq)
        assert told(page(recording, 11)) == watched[seq]
        lines = recording.log.lines()
        assert told(lines[: recording.log.selected_row(lines) + 1][-11:]) == watched[seq]


@pytest.mark.slow
@pytest.mark.parametrize("seed", SEEDS)
def test_every_frame_fits_and_begins_at_the_start_of_the_run(seed):
    for timeline in growing(random_run(seed), 400):
        for height in (5, 11, 18, 30) if timeline.log.is_folded else ():
            lines = page(timeline, height)
            omitted = [other for fold in folds(lines) for other in fold.omitted]
            assert min(line.seq for line in lines + omitted) == timeline.latest_ladder.rows[0].seq


@pytest.mark.slow
@pytest.mark.parametrize("seed", SEEDS)
def test_opening_all_folds_gives_every_row_once(seed):
    timeline = indexed(random_run(seed))
    jump(timeline, random.Random(seed).randrange(timeline.count))
    log = timeline.log
    log.resize(7)
    while closed := folds(log.lines()):
        log.go_to_row(closed[0].seq)
        log.open_fold(closed[0])
        assert told(folds(log.lines())) != told(closed)
    rows = [row for row in log.lines() if row.kind != NOTICE]
    assert told(rows) == told(timeline.latest_ladder.rows)


@pytest.mark.slow
def test_a_second_reply_to_an_answered_command_has_no_wait():
    actions = {
        0: lambda cluster: cluster.faults.set_profile("jittery"),
        1: lambda cluster: cluster.pause("L2"),
        4: lambda cluster: cluster.recover("L2"),
    }
    rows = indexed(loaded_run(5, actions=actions)).log.ladder().rows
    late = [row for row in rows if (row.what, row.node) == ("reply", "L2") and row.t > 4]
    assert late
    assert max(row.seconds for row in rows) < 2
