"""Collects what each place that gives a cause says about the waits and takeovers of a run."""

from collections import defaultdict

from paxos_engine import ClusterView, Ladder, why_pending
from paxos_engine.roles import events as ev
from paxos_engine.scenarios import perform
from paxos_engine.scenarios.parser import parse_scenario
from paxos_engine.trace.view.incidents.summary import tell
from paxos_engine.why.command import explain_command
from paxos_engine.why.event import explain_event
from paxos_engine.why.evidence import Evidence
from paxos_engine.why.node import explain_node
from paxos_engine.why.waits import explain_wait
from paxos_tui.activity.series import ActivitySeries

LONG_WAIT = 0.25


def scripted(*steps, start='primary = "L1"'):
    """Return the entries of a scenario. A step is an action, or a number of seconds that pass."""
    lines = ['id = "t"', 'title = "t"', 'question = "t"', 'answer = "t"']
    lines += ["[start]", "revision = 8", "timers = true", start]
    for step in steps:
        is_action = isinstance(step, str)
        lines += [
            "[[step]]",
            f'do = "{step}"' if is_action else f'when = "{step} s pass"\nsay = "t"',
        ]
    lines += ["[expect.right]", 'never = ["A1 primary"]']
    performance = perform(parse_scenario("\n".join(lines), "t.toml"))
    assert not performance.stopped, performance.stopped
    return list(performance.entries)


def text_of(explanation):
    return " ".join(line.text for line in explanation.lines)


class Places:
    """What is said of a run, by place.

    `waits` is about commands that waited for `LONG_WAIT`, and `takeovers` about each takeover from
    another primary. A place that says nothing has an empty text.
    """

    def __init__(self, entries):
        self.view = view = ClusterView()
        self._waits = defaultdict(list)
        self._takeovers = defaultdict(list)
        series = ActivitySeries(entries[0].event, view)
        ladder = Ladder()
        asked_at = 0.0
        for count, entry in enumerate(entries, start=1):
            primary = view.incidents.primary
            for fold in (view, series, ladder):
                fold.apply(entry)
            since = view.pending.waiting_since
            if since is not None and entry.t - since >= LONG_WAIT and entry.t > asked_at + 0.1:
                asked_at = entry.t
                self._waits["status line"].append(why_pending(view))
                self._waits["E"].append(text_of(explain_wait(view)))
            if primary not in ("", view.incidents.primary):
                self._note_takeover(Evidence(view, entries[:count]), entry, ladder)
        self._note_end(Evidence(view, entries), entries, series)
        self.waits = {place: " | ".join(dict.fromkeys(it)) for place, it in self._waits.items()}
        self.takeovers = {place: " | ".join(it) for place, it in self._takeovers.items()}

    def _note_takeover(self, evidence, entry, ladder):
        claim = evidence.view.takeovers.by_number[entry.event.number].suspected
        row = next(row for row in ladder.rows if row.seq == claim.seq)
        self._takeovers["row"].append(row.why)
        self._takeovers["Enter"].append(text_of(explain_event(evidence, claim)))
        self._takeovers["explain --node"].append(text_of(explain_node(evidence, entry.node)))

    def _note_end(self, evidence, entries, series):
        answers = [it.event for it in entries if isinstance(it.event, ev.Answered)]
        for answer in answers:
            if answer.seconds >= LONG_WAIT and answer.outcome == "chosen":
                explanation = explain_command(evidence, answer.client, answer.sequence)
                self._waits["explain --command"].append(text_of(explanation))
        incidents = list(self.view.incidents)
        if self._waits:
            outages = series.outages(self.view.now)
            self._waits["chart"] = [cause for outage in outages for cause in outage.causes]
            self._waits["log"] = [tell(it) for it in incidents if "waited" in tell(it)]
        if self._takeovers:
            took_over = (it for it in incidents if any(effects.takeover for effects in it.effects))
            self._takeovers["log"] = [tell(it) for it in took_over]
