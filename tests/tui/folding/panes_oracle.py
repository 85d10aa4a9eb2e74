"""Compares the counts, waits and warnings in all panes of the main screen with the raw events."""

import math
import re
from collections import Counter, defaultdict
from itertools import zip_longest
from typing import NamedTuple

from paxos_engine.faults.rules import CALM, FaultRules
from paxos_engine.roles import events as ev
from paxos_tui.picture.columns import NARROW
from tests.tui.folding.log_oracle import TYPED, Line, instances_in

SERIES = 10
"""So many instances must not vanish between two rows."""

UNFILLED = ("open", "left to the next primary", "forgotten in a crash")

LOSS = re.compile("lost|got none|no leader receives|before it can tell|…")

DIVIDED = "numbers differ"

OUTAGE = re.compile(r"No quorum|No leader")
OUTAGE_AS_CAUSE = re.compile(r"waited.*: .*(acceptors|quorum|leader)")


class Panes(NamedTuple):
    """What the main screen shows after event `seq`, at the time `now`."""

    log: list[str]
    gaps: list[str]
    gap_list: list  # the ranges that a click on the gap pane lists
    open_gaps: set[int]
    table: list[str]
    status: str
    warnings: list[str]  # the parts of the log that have the warning colour
    status_warnings: list[str]  # those of the status line
    seq: int
    now: float
    ordered: tuple | None  # beside a message: the nodes that are down by now, and the faults


class Facts:
    """What the events say, up to the last one that was read."""

    def __init__(self):
        self.recovered = set()  # pairs of a leader and an instance that it had missed
        self.chosen_at = {}  # by instance
        self.submitted_at = {}  # by sequence number
        self.answered_at = {}  # likewise
        self.typed_at = []
        self.claims = {}  # the number of each leader that believes that it is primary
        self.down = set()
        self.rules = CALM
        self._known = defaultdict(set)  # instances, by leader
        self._voters = defaultdict(set)  # by instance and number
        self._votes = defaultdict(list)  # the events, by acceptor and instance
        self._synced = defaultdict(int)  # the last mark on disk, by node
        self._quorum = 0
        self._header = None

    @property
    def primary(self):
        return max(self.claims.keys() - self.down, key=self.claims.get, default=None)

    @property
    def can_choose(self):
        """Whether some leader that is up reaches as many acceptors as its next value needs."""
        header = self._header
        acceptors = set(header.acceptors) - self.down
        for leader in set(header.leaders) - self.down:
            skips_phase_one = leader in self.claims and header.mode != "classic"
            needed = self._quorum if skips_phase_one else max(header.quorum)
            if sum(not self.rules.blocked(leader, name) for name in acceptors) >= needed:
                return True
        return False

    def read(self, entry):
        self._read_instances(entry)
        self._read_votes(entry)
        match event := entry.event:
            case ev.Submitted() if not event.command.opens_session:
                self.submitted_at[event.sequence] = entry.t
                if TYPED.fullmatch(event.command.value) or event.command.value in ("X", "Y"):
                    self.typed_at.append(entry.t)
            case ev.Answered():
                self.answered_at[event.sequence] = entry.t
            case ev.BecamePrimary():
                self.claims[entry.node] = event.number
            case ev.Prepared() if entry.node in self.claims:
                self.claims[entry.node] = event.number
            case ev.Yielded() | ev.Crashed():
                self.claims.pop(entry.node, None)
            case ev.FaultsChanged():
                self.rules = FaultRules.from_trace(event.plan)
        if isinstance(event, ev.Failed | ev.Paused | ev.Crashed):
            self.down.add(entry.node)
        elif isinstance(event, ev.Recovered | ev.Resumed | ev.Restarted):
            self.down.discard(entry.node)

    def _read_instances(self, entry):
        match event := entry.event:
            case ev.Header():
                self._quorum = event.quorum[1]
                self._header = event
            case ev.AcceptedValue():
                voters = self._voters[event.instance, event.number]
                voters.add(entry.node)
                if len(voters) >= self._quorum:
                    self.chosen_at.setdefault(event.instance, entry.t)
            case ev.Learned():
                self._known[entry.node].add(event.instance)
                if event.source == "catch-up":
                    self.recovered.add((entry.node, event.instance))
            case ev.GapFilled():
                self.recovered.add((entry.node, event.instance))
            case ev.SnapshotMade(kind="installed"):
                missed = set(range(1, event.applied + 1)) - self._known[entry.node]
                self.recovered |= {(entry.node, instance) for instance in missed}

    def _read_votes(self, entry):
        match event := entry.event:
            case ev.AcceptedValue():
                self._votes[entry.node, event.instance].append(event)
            case ev.Synced() | ev.Restarted():
                self._synced[entry.node] = event.mark
            case ev.Crashed() if event.kind != "crash":
                kept = -1 if event.kind == "wipe" else self._synced[entry.node]
                for (name, _), votes in self._votes.items():
                    if name == entry.node:
                        votes[:] = [vote for vote in votes if vote.mark <= kept]

    def divided_numbers(self, instance):
        """Return each acceptor's number, if a quorum has the newest value but under no one number.

        Only votes on disk count. The result is empty if they are too few, or have chosen a value.
        """
        cast = {name: self._votes[name, instance] for name in self._header.acceptors}
        latest = {name: votes[-1] for name, votes in cast.items() if votes}
        if not latest:
            return {}
        value = max(latest.values(), key=lambda vote: vote.number).value
        durable = {name: it for name, it in latest.items() if it.mark <= self._synced[name]}
        numbers = {name: str(vote.number) for name, vote in durable.items() if vote.value == value}
        tally = Counter(
            number
            for name, votes in cast.items()
            for number in {vote.number for vote in votes if vote.mark <= self._synced[name]}
        )
        is_chosen = any(count >= self._quorum for count in tally.values())
        return numbers if len(numbers) >= self._quorum and not is_chosen else {}

    def numbers_voted(self, instance):
        """Return the numbers of the acceptors' latest votes."""
        cast = (self._votes[name, instance] for name in self._header.acceptors)
        return {votes[-1].number for votes in cast if votes}

    @property
    def members(self):
        """The leaders and acceptors, in the order of their columns."""
        return [*self._header.leaders, *self._header.acceptors]

    @property
    def quorum(self):
        """How many votes choose a value."""
        return self._quorum

    def chosen_between(self, start, end):
        return {instance for instance, t in self.chosen_at.items() if start <= t <= end}

    def waits(self, now):
        """Return when the wait of each command began, and when it ended or else `now`."""
        return [(t, self.answered_at.get(key, now)) for key, t in self.submitted_at.items()]


def open_instances(view):
    """Return the instances that are an open gap of any leader."""
    unlisted = (span for holes in view._gaps.unlisted.values() for span in holes)
    rest = {instance for first, last in unlisted for instance in range(first, last + 1)}
    return rest | {gap.instance for gap in view.open_gaps}


def disagreements(panes, facts):
    """Yield a sentence for each way in which the panes disagree with the events."""
    lines = [Line(text, {}) for text in panes.log if text.strip()]
    yield from _missing_gaps(panes, facts)
    yield from miscounted_gaps(panes)
    yield from _miscounted_choices(lines, facts)
    yield from _vanished_series(lines, facts)
    yield from _commands_outside_incidents(lines, facts)
    yield from _false_waits(panes, lines, facts)
    yield from _stale_warnings(panes, facts)
    yield from _wrong_outage(panes, facts)
    yield from unexplained_squares(panes.table, facts)
    for name in re.findall(r"(L\d) (?:is )?primary\.", panes.status):
        is_alone = len(facts.claims.keys() - facts.down) == 1
        if is_alone and name != max(facts.claims, key=facts.claims.get):
            yield f"{name} is not the primary"


def _rounding(figure):
    return 0.051 if "." in figure else 0.51


def _missing_gaps(panes, facts):
    listed = {
        (gap.node, instance)
        for gap in panes.gap_list
        if gap.outcome not in UNFILLED
        for instance in range(gap.first, gap.last + 1)
    }
    if missing := facts.recovered - listed:
        yield f"the list of gaps lacks {sorted(missing)}"
    painted = instances_in(" ".join(panes.gaps))
    if facts.recovered and not painted:
        yield "the gap pane is empty"
    claims_all = re.search(r"\d filled(?! in all)", panes.gaps[0])
    if claims_all and (missing := {instance for _, instance in facts.recovered} - painted):
        yield f"the gap pane lacks {sorted(missing)}"


def miscounted_gaps(panes):
    """Yield a sentence for each count of gaps that is wrong, and for a repeated entry."""
    title = panes.gaps[0].replace(",", "")
    said = {name: int(count) for count, name in re.findall(r" (\d+) (open|filled)", title)}
    listed = {
        "open": len(panes.open_gaps),
        "filled": sum(gap.count for gap in panes.gap_list if gap.outcome not in UNFILLED),
    }
    if said and said != {name: count for name, count in listed.items() if count}:
        yield f"the gap pane counts {said}, and lists {listed}"
    entries = re.findall(r"#\d+(?: [^\s─]+)*", title)
    if len(set(entries)) < len(entries):
        yield "the heading repeats an entry"
    status = re.search(r"#\d+(?: and ([\d,]+) more are| is) open\. Press g", panes.status)
    if status and 1 + int((status[1] or "0").replace(",", "")) != listed["open"]:
        yield f"the status line does not count {listed['open']} open gaps"


def _periods(lines):
    """Yield each line with the times it may cover. A fold also counts what rows above leave out."""
    start = 0.0
    for line, below in zip_longest(lines, lines[1:]):
        yield line, start, below.latest if below else math.inf
        if line.is_fold and below:
            start = below.earliest


def _folded_choices(line):
    """Return the instances that a fold names as chosen, and how many it counts."""
    found = re.search(r"(?:#\d+ to #\d+|#\d+| (\d+)(?: instances?)?) chosen", line.text)
    if not (line.is_fold and found):
        return set(), 0
    named = instances_in(found[0])
    return named, len(named) or int(found[1])


def _miscounted_choices(lines, facts):
    drawn = {n for line in lines if line.says(r"#\d+.*\[CHOSEN\]") for n in line.instances}
    counts = []  # of the folds so far, each with its start
    for line, start, end in _periods(lines):
        named, count = _folded_choices(line)
        if not count:
            continue
        if wrong := named - (facts.chosen_between(start, end) - drawn):
            yield f"{sorted(wrong)} are drawn, or from another time: {line.text}"
        counts.append((start, count))
        total = 0
        for since, count in reversed(counts):
            total += count
            if total > len(facts.chosen_between(since, end) - drawn):
                yield f"some instances are counted twice, or drawn too: {line.text}"


def _vanished_series(lines, facts):
    named = {n for line in lines for n in line.instances}
    counted = 0  # by the rows above, whose last votes may come after the next row has begun
    for line, below, next_below in zip_longest(lines, lines[1:], lines[2:]):
        between = facts.chosen_between(line.latest, below.earliest if below else math.inf)
        more = re.search(r"CHOSEN\] (?:with |\+)(\d+)", line.text)
        counted = 0 if line.is_fold else counted + int(more[1] if more else 0)
        uncounted = len(between - named) - counted
        counted = max(0, -uncounted)
        if line.is_fold or uncounted < SERIES:
            continue
        if not (below and _counts_more(below, next_below, uncounted, named, facts)):
            yield f"{sorted(between - named)} vanish below: {line.text}"


def _counts_more(fold, below, more, named, facts):
    """Return whether a fold counts `more` instances than those of its time that no line names."""
    own = facts.chosen_between(fold.latest, below.earliest if below else math.inf) - named
    listed, count = _folded_choices(fold)
    return not listed and count >= len(own) + more  # those that it lists are among the `named`


def _commands_outside_incidents(lines, facts):
    for line in lines:
        contained = re.search(r"contains (?:(\d+) command|'.*?'(?: and (\d+) more)?)", line.text)
        if not (line.is_sentence and contained) or re.search(r"\b(is|are|began)\b", line.text):
            continue
        count = int(contained[1]) if contained[1] else 1 + int(contained[2] or 0)
        figures = re.findall(r"for ([\d.]+) s", line.text)
        end = line.latest + max((float(it) + _rounding(it) for it in figures), default=0.1)
        # A command may be submitted earlier, and wait for the client to send it.
        during = [
            t for t, answered in facts.waits(math.inf) if t <= end and line.earliest <= answered
        ]
        if count > sum(t in during for t in facts.typed_at):
            yield f"fewer commands were typed during: {line.text}"


def _false_waits(panes, lines, facts):
    waits = facts.waits(panes.now)
    texts = [(line.text, start) for line, start, _ in _periods(lines)]
    texts += [(text, 0) for text in panes.table]
    for text, start in texts:
        for figure in re.findall(r"wait(?:ed|,)? ([\d.]+) s", text):
            longest = max((end - t for t, end in waits if end >= start), default=0)
            if float(figure) > longest + _rounding(figure):
                yield f"the longest wait was {longest:.2f} s: {text}"
    waiting = [t for key, t in facts.submitted_at.items() if key not in facts.answered_at]
    for line, _, end in _periods(lines):
        for figure in re.findall(r"([\d.]+) s so far", line.text):
            since = min(end, panes.now) - float(figure) + _rounding(figure)
            if not any(t <= since for t in waiting):
                yield f"that command waits no longer: {line.text}"


def _stale_warnings(panes, facts):
    is_calm = not facts.down and facts.rules == CALM
    for text in panes.warnings:
        if LOSS.search(text) or "so far" in text:
            continue
        is_over = re.search(r"\b(was|were|waited)\b|^network is (calm|whole again)$", text)
        if is_calm or is_over:
            yield f"a warning is left: {text}"


def _wrong_outage(panes, facts):
    warnings = " ".join(panes.status_warnings)
    if panes.ordered not in (None, (facts.down, facts.rules)):  # the message is ahead of the trace
        if re.search(r"No quorum\.|No leader\.|primary\.( |$)", panes.status.partition("  ")[2]):
            yield "the status line joins a message with an earlier state"
    elif facts.can_choose:
        if OUTAGE.search(panes.status):
            yield "the cluster can choose"
    elif not (OUTAGE.search(warnings) or OUTAGE_AS_CAUSE.search(warnings)):
        yield "the status line does not warn that the cluster cannot choose"


def unexplained_squares(table, facts):
    """Yield a sentence for each row that hides or invents votes under different numbers."""
    for text in table[1:]:
        if not (row := re.match(r"\W*#(\d+)(…?) ", text)):
            continue
        words = list(re.finditer(r"\S+", text))[1:]
        cells = dict(zip(facts.members, words, strict=False))
        label_x = words[len(cells)].start()
        room = len(table[0]) - label_x
        if row[2]:
            yield from _unexplained_stretch(text, int(row[1]), facts)
        else:
            numbers = facts.divided_numbers(int(row[1]))
            yield from _unexplained_instance(text, text[label_x:].rstrip(), room, numbers)
            yield from _missing_numbers(text, cells, numbers)


def _unexplained_stretch(text, first, facts):
    if not (count := re.search(r"  (\d+) open", text)) or "chosen" in text:
        if DIVIDED in text:
            yield f"not all of these are open: {text}"
        return
    instances = range(first, first + int(count[1]))
    if DIVIDED not in text and text.count("□") >= facts.quorum:
        yield f"a quorum seems to have voted: {text}"
    if DIVIDED in text and not all(len(facts.numbers_voted(it)) > 1 for it in instances):
        yield f"some of these have votes under one number only: {text}"


def _unexplained_instance(text, label, room, numbers):
    if DIVIDED in label and not numbers:
        yield f"the votes are too few, or have chosen a value: {text}"
    could_say = len(label.removesuffix("open") + DIVIDED) <= room
    if numbers and DIVIDED not in label and (could_say or not label.endswith("open")):
        yield f"the votes have the numbers {numbers}: {text}"


def _missing_numbers(text, cells, numbers):
    first, second, *_ = cells.values()
    step = second.start() - first.start()
    for name, number in numbers.items():
        is_wide = step > NARROW and step >= len(f"□{number} ")
        if cells[name][0] != (f"□{number}" if is_wide else "□"):
            yield f"{name} has voted under {number}: {text}"
