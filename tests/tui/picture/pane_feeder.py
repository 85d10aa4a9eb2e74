"""Feeds scripted events to a view, and reads the nodes' panes as text."""

from paxos_engine import ClusterView
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Heartbeat
from paxos_engine.roles.values import Command, ProposalNumber
from paxos_tui.picture.nodes.pane import PanePainter
from paxos_tui.picture.parts import GLYPHS, text_of

ACCEPTORS = ("A1", "A2", "A3", "A4")
QUORUM = (2, 3)
"""Of phase 1 and phase 2. They differ, so that a pane cannot take the wrong one."""

FIRST = ProposalNumber(1, 2)
SECOND = ProposalNumber(2, 1)


def value_of(instance):
    return Command("C1", instance, f"v{instance}")


def squeezed(line):
    """Return the text of a line without its padding."""
    return " ".join(text_of(list(line.parts)).split())


class PaneFeeder:
    """A cluster whose clock stands still until a test sets `now`."""

    def __init__(self, leaders=("L1", "L2"), level="everything", kept=None):
        self.view = ClusterView(kept=kept)
        self.now = 0.0
        self.seq = 0
        self.emit("cluster", ev.Header(ACCEPTORS, leaders, QUORUM, "multi", 0, {}, level=level))

    def emit(self, node, *events):
        for event in events:
            self.view.apply(ev.Entry(self.seq, self.now, node, event))
            self.seq += 1

    def sync(self, node):
        self.emit(node, ev.Synced(self.seq, 1, 0))

    def promise(self, acceptor, number=FIRST):
        self.emit(acceptor, ev.Promised(number, 1, None, (), 0, self.seq))

    def vote(self, acceptor, *instances, number=FIRST, is_synced=True):
        for instance in instances:
            self.emit(acceptor, ev.AcceptedValue(instance, number, value_of(instance), self.seq))
        if is_synced:
            self.sync(acceptor)

    def choose(self, *instances):
        """Let the acceptors other than A1 vote."""
        for acceptor in ACCEPTORS[1:]:
            self.vote(acceptor, *instances)

    def lead(self, leader="L2", number=FIRST):
        self.emit(leader, ev.BecamePrimary(number, "takeover"))

    def propose(self, leader, *instances, number=FIRST):
        self.emit(leader, *(ev.Proposed(it, number, value_of(it), ()) for it in instances))

    def learn(self, leader, *instances, source="votes", is_synced=True):
        for instance in instances:
            learned = ev.Learned(instance, FIRST, value_of(instance), source, mark=self.seq)
            self.emit(leader, learned)
        if is_synced:
            self.sync(leader)

    def miss_events(self):
        self.emit("trace", ev.Skipped(5))

    def send(self, sender, body, *receivers):
        """Let each of the `receivers` get a message. Return the entry that sent the last."""
        for receiver in receivers:
            sent_seq = self.seq
            self.emit(sender, ev.Sent(f"m{sent_seq}", receiver, body, 0))
            self.emit(receiver, ev.Delivered(f"m{sent_seq}", sender))
        return sent_seq

    def beat(self, leader, *hearers, number=FIRST):
        self.emit(leader, ev.Sent(f"m{self.seq}", "A1", Heartbeat(number, 0), 0))
        for hearer in hearers:
            self.emit(hearer, ev.HeartbeatHeard(number, leader))

    def pane(self, name, width=70, height=30, *, is_selected=False, **options):
        self.view.advance(self.now)
        painter = PanePainter(self.view, GLYPHS, **options)
        return painter.pane(self.view.nodes[name], width, height, is_selected=is_selected)

    def body(self, name, width=70, height=30, **options):
        """Return the lines below the title that have a text."""
        _, *lines = self.pane(name, width, height, **options)
        return list(filter(None, map(squeezed, lines)))

    def instances(self, name, width=70, height=30):
        return [squeezed(line) for line in self.pane(name, width, height) if line.run]
