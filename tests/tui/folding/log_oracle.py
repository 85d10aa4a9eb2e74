"""Compares the painted text of a folded log with the raw events. It knows nothing of rows."""

import math
import re
from bisect import bisect_left
from collections import defaultdict
from dataclasses import dataclass, field
from itertools import zip_longest
from typing import NamedTuple

from paxos_engine.roles import events as ev
from paxos_engine.roles import messages as msg
from paxos_engine.roles.values import commands_of

TYPED = re.compile(r"set k\d+ 1")

STAGED = ("X", "Y")
"""The values that G submits, which the log treats as typed."""

FOLDED_COMMANDS = re.compile(
    r"(?:contains|then|also) (?:'(?P<quote>.*?)'"
    r"(?: and (?P<more>\d+)\+? more)?|(?P<count>\d+)\+? com)"
)

LANDMARKS = {
    ev.Failed: "fails",
    ev.Recovered: "is back",
    ev.Paused: "is paused",
    ev.Resumed: "is back",
    ev.BecamePrimary: "leads",
}

SHARED_ROW_SECONDS = 0.003
"""Network changes that follow each other so closely share a row, or cancel out."""

JOIN_SECONDS = 1.0
"""A request may join the row of one that has left up to so much earlier."""

BURST_SECONDS = 0.5
"""In a burst, a first request shares the row of one that has left up to so much earlier."""


RETRY_ROWS = {
    "request": r"(request|forwards) again",
    "accept": r"accept again",
    "prepare": r"prepare again",
    "pre-vote": r"asks who is primary",
}
"""The words of a row that may hold several tries, by what is tried."""

ROW_ENDS = (*LANDMARKS, ev.FaultsChanged, ev.Suspected, ev.Yielded, ev.Submitted)
"""Until the next of these events, all of a client's retries of one request share a row."""

NETWORK_REASONS = ("loss", "cut", "partition", "queue full")


@dataclass(eq=False)
class Try:
    """A message that may be repeated. Its fate is empty, "arrived", or the reason for its loss."""

    t: float
    to: str
    subjects: set  # the values of a request, or else instances
    fate: str = ""


def tried(body):
    """Return a key of `RETRY_ROWS` and the subjects of a message; no key for other messages."""
    match body:
        case msg.Request() | msg.Requests():
            return "request", {command.value for command in body.commands}
        case msg.Accept():
            return "accept", {body.instance}
        case msg.Accepts():
            return "accept", set(range(body.first, body.last + 1))
        case msg.Prepare():
            return "prepare", {body.first}
        case msg.PreVote():
            return "pre-vote", {0}
    return "", set()


class FirstRequest(NamedTuple):
    """The first request for a value. It left at `t`, in a row that began at `since` or later."""

    value: str
    since: float
    t: float


@dataclass
class TypedCommand:
    """What has been sent about one command."""

    value: str
    requested_at: float | None = None
    proposals: set = field(default_factory=set)  # pairs of instance and number
    chosen: set = field(default_factory=set)  # instances
    replies: set = field(default_factory=set)  # instances
    last_reply_at: float = -math.inf  # when one last left
    last_arrival_at: float = -math.inf  # when one last arrived
    receivers: set = field(default_factory=set)  # the leaders that a request has reached
    asked: dict = field(default_factory=dict)  # by proposal: whether one had reached its leader


class Run:
    """What the events say, up to the last one that was read."""

    def __init__(self):
        self.commands = {}  # by sequence number
        self.staged = 0  # the commands that G has submitted, which the log treats as typed
        self.first_requests = {}  # by sequence number, also for those that G has submitted
        self.landmarks = []  # the time, and words of the row
        self.voters = defaultdict(set)  # by instance and number
        self.fault_times = []
        self.any_voters = defaultdict(set)  # by instance, under any number
        self.quorum = 0
        self.tries = defaultdict(list)  # by sender and key of `RETRY_ROWS`
        self.row_ends = []  # the times of `ROW_ENDS`
        self._tries = {}  # by the id of the message
        self._replies = defaultdict(list)  # commands, by the id of the message
        self._requests = {}  # likewise
        self._plan = None
        self._request_times = []

    def read(self, entry):
        is_first_election = type(entry.event) is ev.BecamePrimary and not self.landmarks
        if type(entry.event) in (*LANDMARKS, ev.FaultsChanged) and not is_first_election:
            self.fault_times.append(entry.t)
        self._follow_tries(entry)
        match event := entry.event:
            case ev.Header():
                self.quorum = event.quorum[1]
                self._plan = event.faults
            case ev.Submitted() if TYPED.fullmatch(str(event.command.value)):
                self.commands[event.sequence] = TypedCommand(event.command.value)
            case ev.Submitted() if event.command.value in STAGED:
                self.staged += 1
            case ev.Sent():
                self._read_message(entry, event.body)
            case ev.Delivered():
                for command in self._replies.get(event.message, ()):
                    command.last_arrival_at = entry.t
                for command in self._requests.get(event.message, ()):
                    command.receivers.add(entry.node)
            case ev.FaultsChanged() if event.plan != self._plan:
                self._read_plan(entry)
            case _ if type(event) in LANDMARKS:
                self.landmarks.append((entry.t, f"{entry.node} {LANDMARKS[type(event)]}"))

    def _read_plan(self, entry):
        self._plan = entry.event.plan
        last_t, last_words = self.landmarks[-1] if self.landmarks else (0, "")
        is_shared = last_words in ("═", "") and entry.t < last_t + SHARED_ROW_SECONDS
        if is_shared and self.landmarks:
            self.landmarks[-1] = (entry.t, "")
        else:
            self.landmarks.append((entry.t, "═"))

    def _typed(self, items):
        return [self.commands[it.sequence] for it in items if it.sequence in self.commands]

    def _read_message(self, entry, body):
        match body:
            case msg.Request() | msg.Requests():
                self._requests[entry.event.message] = self._typed(body.commands)
                for command in self._typed(body.commands):
                    command.requested_at = command.requested_at or entry.t
                self._read_request(entry.t, body.commands)
            case msg.Accept() | msg.Accepts():
                for accept in body.each() if isinstance(body, msg.Accepts) else [body]:
                    for command in self._typed(commands_of(accept.value)):
                        proposal = accept.instance, accept.number
                        command.proposals.add(proposal)
                        command.asked.setdefault(proposal, entry.node in command.receivers)
            case msg.Accepted():
                self._read_vote(entry.node, body)
            case msg.Reply() | msg.Replies():
                for reply in body.replies if isinstance(body, msg.Replies) else [body]:
                    for command in self._typed([reply]):
                        command.replies.add(reply.instance)
                        command.last_reply_at = entry.t
                        self._replies[entry.event.message].append(command)

    def _follow_tries(self, entry):
        match event := entry.event:
            case ev.Sent():
                kind, subjects = tried(event.body)
                if kind:
                    self._tries[event.message] = Try(entry.t, event.to, subjects)
                    self.tries[entry.node, kind].append(self._tries[event.message])
            case ev.Lost() if event.message in self._tries:
                self._tries.pop(event.message).fate = event.reason
            case ev.Delivered() if event.message in self._tries:
                self._tries.pop(event.message).fate = "arrived"
            case _ if type(event) in ROW_ENDS:
                self.row_ends.append(entry.t)

    def _read_request(self, t, commands):
        times = self._request_times
        times.append(t)
        since = times[bisect_left(times, t - JOIN_SECONDS)]
        for it in commands:
            if it.sequence in self.commands or it.value in STAGED:
                self.first_requests.setdefault(it.sequence, FirstRequest(it.value, since, t))

    def _read_vote(self, acceptor, vote):
        for low, high in vote.intervals:
            for instance in range(low, high + 1):
                self.any_voters[instance].add(acceptor)
        for command in self.commands.values():
            for instance, number in command.proposals:
                is_about = any(low <= instance <= high for low, high in vote.intervals)
                if is_about and number == vote.number:
                    self.voters[instance, number].add(acceptor)
                    if len(self.voters[instance, number]) >= self.quorum:
                        command.chosen.add(instance)


def instances_in(text):
    """Return the instances that a text names, singly or as ranges."""
    spans = re.findall(r"#(\d+)(?: to #(\d+))?", text)
    return {n for low, high in spans for n in range(int(low), int(high or low) + 1)}


class Line:
    """What a painted line says. `columns` has the position of each node's name."""

    def __init__(self, text, columns):
        self.text = text
        whole, fraction = re.match(r"\W*(\d+)\.?(\d*)", text).groups()
        t = float(f"{whole}.{fraction}0")
        tick = 10.0 ** -len(fraction)
        self.earliest = t - tick
        self.latest = t + tick
        self.is_sentence = "▸" in text
        self.is_fold = self.is_sentence or "≈" in text or not re.search("[●○▼★!═◆]", text)
        self.senders = {name for name, x in columns.items() if "●" in text[x - 1 : x + 3]}
        acceptors = {name: x for name, x in columns.items() if name.startswith("A")}
        self.up = {name for name, x in acceptors.items() if "╎" not in text[x - 1 : x + 3]}
        self.receivers = {
            name for name, x in columns.items() if re.search("[◀▶]", text[x - 1 : x + 3])
        }
        crossed = re.sub("✗▶|◀✗", "  ", text)
        self.clean_receivers = {
            name for name, x in columns.items() if re.search("[◀▶]", crossed[x - 1 : x + 3])
        }
        self.crossed = {name for name, x in columns.items() if "✗" in text[x - 1 : x + 3]}
        self.instances = instances_in(text)
        self.subjects = self.instances or set(TYPED.findall(text))

    def says(self, pattern, instances=None):
        is_about = instances is None or self.instances & instances
        return bool(not self.is_fold and is_about and re.search(pattern, self.text))


def surely_in(line, kind, tries, end):
    """Return those of one sender's `tries` that a row must hold, on the links where one arrives.

    These are the tries up to the first arrival or the time `end`, or as many as the row counts.
    There are none if the row may be about several subjects, or has been narrowed to another.
    """
    since = [it for it in tries if it.t >= line.earliest]
    subjects = {subject for it in since if it.t <= line.latest for subject in it.subjects}
    if len(subjects) != 1 or re.search(r"commands|some lost|, set k", line.text):
        return []
    is_narrowed = kind == "request" and set(TYPED.findall(line.text)) != subjects
    if is_narrowed or line.instances not in (set(), subjects):
        return []
    stated = re.search(r"(\d+) tries", line.text)
    sure = []
    fates = defaultdict(list)  # by receiver
    for it in (it for it in since if subjects <= it.subjects):
        is_counted = stated and max(map(len, fates.values()), default=0) < int(stated[1])
        is_early = it.t < end and it.subjects == subjects
        if it.to in line.receivers and (is_counted or is_early or "arrived" not in fates[it.to]):
            sure.append(it)
        fates[it.to].append(it.fate)
    return sure


def lost_among(tries):
    return {it for it in tries if it.fate in NETWORK_REASONS}


def sent_above(line, above, tries, lost):
    """Return the tries from the time of a row that are in the row of retries `above` it.

    A broadcast may begin in that row, and go on in this one. The split is put just after the last
    of the `lost` tries that this row does not show. The row above must show all that it gets.
    """
    broadcast = [it for it in tries if line.earliest <= it.t <= line.latest]
    first = broadcast[:-1]  # the row has at least the last
    while first and not (first[-1] in lost and first[-1].to in line.clean_receivers):
        first.pop()
    return first if all(it.to in above.crossed for it in lost.intersection(first)) else []


class Screen:
    """The lines of a message log, under the line with the names of the nodes."""

    def __init__(self, names, texts, run):
        columns = {found[0]: found.start() for found in re.finditer(r"[AL]\d", names)}
        self.lines = [Line(text, columns) for text in texts if text.strip()]
        self.run = run

    def faults(self):
        """Yield a sentence for each way in which the screen breaks one of the statements 1 to 4."""
        yield from self._vanished()
        for command in self.run.commands.values():
            yield from self._torn(command)
            yield from self._without_quorum(command)
            yield from self._proposed_unasked(command)
            yield from self._voted_unasked(command)
        yield from self.older_than_their_commands()
        yield from self._told_too_late()
        yield from self.misquoted_or_miscounted()
        yield from self._chosen_by_too_few()
        yield from self.hidden_losses()
        for line in self.lines:
            if re.search(r"(#| |\.L)\d+ +[\d#+]", line.text[8:]):
                yield f"two numbers stand side by side: {line.text}"

    def _spans(self):
        """Yield each line with the latest time that it can stand for."""
        ends = [line.latest for line in self.lines[1:]] + [float("inf")]
        return zip(self.lines, ends, strict=True)

    def _is_folded(self, t):
        return any(line.is_fold and line.earliest <= t <= end for line, end in self._spans())

    def _saying(self, pattern, instances=None):
        return [line for line in self.lines if line.says(pattern, instances)]

    def _requests(self, command):
        return self._saying(rf"(request|forwards).* {command.value[:-2]}\b")

    def _replies(self, command):
        """Return the rows that may hold a reply to a command.

        The other commands of a batch have the same instance. A row is only theirs if it begins
        after the last reply to this one has left, or for a row of arrivals, has arrived.
        """
        found = []
        for line in self._saying(r" repl(y|ies)\b", command.replies):
            last = command.last_reply_at if "●" in line.text else command.last_arrival_at
            if line.earliest <= last:
                found.append(line)
        return found

    def _vanished(self):
        for t, words in self.run.landmarks:
            is_drawn = any(line.earliest <= t <= line.latest for line in self._saying(words))
            if words and not (is_drawn or self._is_folded(t)):
                yield f"1: '{words}' at {t:.3f} has vanished"
        for command in self.run.commands.values():
            t = command.requested_at
            if t and not (self._has_request(command) or self._is_folded(t)):
                yield f"1: '{command.value}' at {t:.3f} has vanished"

    def _has_request(self, command):
        """Return whether its request is drawn. A row of several commands may not name them all."""
        shared = self._saying(r"request.*(…|commands)")
        is_shared = any(it.earliest <= command.requested_at <= it.latest for it in shared)
        return is_shared or bool(self._requests(command))

    def older_than_their_commands(self):
        """Yield a sentence for each row of requests that begins before a command that it names."""
        for command in self.run.commands.values():
            # A clipped `set k1…` may be another command.
            for line in self._saying(rf"(request|forwards).* {command.value}\b"):
                is_retry = line.says("(request|forwards) again")
                latest = line.latest if is_retry else line.latest + BURST_SECONDS
                if latest < (command.requested_at or math.inf):
                    yield f"4: '{command.value}' is younger than its row: {line.text}"

    def _torn(self, command):
        if not command.requested_at:
            return
        proposed = {instance for instance, _ in command.proposals}
        replies = [line for line in self._replies(command) if "●" in line.text]
        drawn = {"request": self._has_request(command)}
        if proposed:
            drawn["accept"] = self._saying(r"●.* accept\b", command.chosen or proposed)
        if command.chosen:
            drawn["[CHOSEN]"] = self._saying(r"CHOSEN\]", command.chosen)
        if command.replies:
            drawn["reply"] = replies
        is_visible = (
            self._requests(command)
            or self._saying(rf"  accept .* {command.value[:-2]}\b")
            or self._saying(r"CHOSEN\]", command.chosen)
            or self._replies(command)
        )
        if is_visible and (missing := [step for step in drawn if not drawn[step]]):
            yield f"2: '{command.value}' lacks its {' and '.join(missing)}"
        has_only_lost = replies and not any(re.search("[◀○]", line.text) for line in replies)
        if command.last_arrival_at > -math.inf and has_only_lost:
            yield f"2: no drawn reply to '{command.value}' arrives"

    def _proposed_unasked(self, command):
        instances = {instance for instance, _ in command.proposals}
        accepts = self._saying(r"●.*  accept #", instances)
        if not (accepts and self._requests(command) and all(command.asked.values())):
            return
        above = self.lines[: self.lines.index(accepts[-1])]
        requests = [line for line in above if line.says("  (request|forwards) ")]
        own = [
            line
            for line in requests
            if line in self._requests(command) or not re.search(r"set k\d", line.text)
        ]
        proposers = {name for line in accepts for name in line.senders}
        if proposers and not any(line.receivers & proposers for line in own):
            yield f"2: no drawn request for '{command.value}' reaches {sorted(proposers)}"

    def _voted_unasked(self, command):
        for instance in command.chosen if self._requests(command) else ():
            reached = set()
            voters = set()
            has_accept = False
            has_fold = False  # below the first accept
            for line in self.lines:
                if line.says(r"  accept (again )?#", {instance}):
                    if unexplained := (line.receivers & voters) - reached:
                        yield f"3: #{instance} reaches {sorted(unexplained)} only after the vote"
                    has_accept = True
                    reached |= line.receivers
                elif line.says(r"  accepted #", {instance}):
                    voters |= line.senders
                    if not has_fold and (unasked := line.senders - reached):
                        yield f"3: {sorted(unasked)} vote in #{instance} without an accept"
                has_fold = has_fold or (has_accept and line.is_fold)

    def _without_quorum(self, command):
        for instance in command.chosen:
            if not self._saying(r"CHOSEN\]", {instance}):
                continue
            votes = self._saying(r"  accepted #", {instance})
            drawn = {name for line in votes for name in line.senders}
            folds = " ".join(line.text for line in self.lines if line.is_fold)
            counted = sum(map(int, re.findall(r"(\d+) votes?\b", folds)))
            if len(drawn) + counted < self.run.quorum:
                yield f"3: #{instance} is chosen by {sorted(drawn)} and {counted} folded votes"
            is_own_row = all(line.instances == {instance} for line in votes)
            if is_own_row and not drawn <= self.run.any_voters[instance]:
                yield f"3: not all of {sorted(drawn)} have voted in #{instance}"

    def _chosen_by_too_few(self):
        for line, end in self._spans():
            is_one_stretch = not any(line.latest < t < end - 0.05 for t in self.run.fault_times)
            is_plain_fold = "≈" in line.text and not line.is_sentence and is_one_stretch
            has_too_few = is_plain_fold and len(line.up) < self.run.quorum
            if has_too_few and "chosen" in line.text and " voted " not in line.text:
                yield f"values are chosen by only {sorted(line.up)}: {line.text}"

    def hidden_losses(self):
        """Yield a sentence for each row of retries that leaves out a try that the network lost."""
        for sender, kind in self.run.tries:
            for line, lost in self._lost_tries(sender, kind).items():
                dropped = [it.to for it in lost]
                if clean := line.clean_receivers.intersection(dropped):
                    yield f"a lost try to {sorted(clean)} is drawn as arrived: {line.text}"
                count = re.search(r"(?<![\w#.])(\d+) (messages )?lost", line.text)
                if count and int(count[1]) < len(dropped):
                    yield f"at least {len(dropped)} tries are lost in: {line.text}"

    def _lost_tries(self, sender, kind):
        """Return each of a sender's rows of retries, with the lost tries that it must show."""
        tries = self.run.tries[sender, kind]
        is_client = sender.startswith("C")
        lost = {}
        for line in self._saying(RETRY_ROWS[kind]):
            if not (is_client if line.says("request again") else sender in line.senders):
                continue
            end = min((t for t in self.run.row_ends if t >= line.earliest), default=math.inf)
            end = end if is_client else 0
            own = lost_among(surely_in(line, kind, tries, end))
            above = next((it for it in reversed(lost) if it.subjects == line.subjects), None)
            if above and (moved := sent_above(line, above, tries, own)):
                lost[above] |= own.intersection(moved)
                rest = [it for it in tries if it not in moved]
                own = lost_among(surely_in(line, kind, rest, end))
            lost[line] = own
        return lost

    def _told_too_late(self):
        times = {it.value: it.requested_at for it in self.run.commands.values() if it.requested_at}
        for line, end in self._spans():
            names_fault = re.search("▸ .*(down|paused|cut off|network)", line.text)
            if names_fault and not any(
                line.earliest <= t <= line.latest for t in self.run.fault_times
            ):
                yield f"4: no fault has the time of: {line.text}"
            inside = [value for value, t in times.items() if line.earliest <= t <= end]
            named = re.search(r"(?:contains|then|also) '(.*?)'(?: and (\d+) more)?", line.text)
            if line.is_sentence and named and TYPED.fullmatch(named[1]) and named[1] not in inside:
                yield f"4: '{named[1]}' is not from the time of: {line.text}"
            count = re.search(r"(?:contains|then|also) (\d+) command", line.text)
            if line.is_sentence and count and int(count[1]) > len(inside) + self.run.staged:
                yield f"4: only {len(inside)} commands are from the time of: {line.text}"

    def misquoted_or_miscounted(self):
        """Yield a sentence for each wrong quote or count of typed commands in a fold."""
        requests = self.run.first_requests.values()
        total = 0
        for line, below in zip_longest(self.lines, self.lines[1:]):
            phrases = list(FOLDED_COMMANDS.finditer(line.text))
            if not phrases:
                continue
            surely_until, end = (below.earliest, below.latest) if below else (math.inf, math.inf)
            possible = [it.value for it in requests if line.earliest <= it.t and it.since <= end]
            sure = [it for it in requests if line.latest < it.since and it.t < surely_until]
            for quote in (it["quote"] for it in phrases if it["quote"] is not None):
                if quote not in possible:
                    yield f"4: '{quote}' is no command from the time of: {line.text}"
            count = sum(int(it["count"] or 1 + int(it["more"] or 0)) for it in phrases)
            is_partial = re.search(r"…|\+ commands|\+ more|' and more", line.text)
            if count > len(possible) or (count < len(sure) and not is_partial):
                yield f"4: {len(sure)} to {len(possible)} commands are in: {line.text}"
            total += count
        if total > len(requests):
            yield f"4: the folds count {total} of {len(requests)} commands"

    def folded_newest_command(self):
        """Yield a sentence if the newest command is folded, although no fault has followed it."""
        commands = list(self.run.commands.values())
        if not commands or not commands[-1].requested_at:
            return
        *older, newest = commands
        t = newest.requested_at
        faults = [at for at, words in self.run.landmarks if not words.endswith("leads")]
        is_alone = all(command.requested_at != t for command in older)  # a batch may not fit
        if is_alone and t > max(faults, default=0) and not self._has_request(newest):
            yield f"the newest command, '{newest.value}', is folded"
