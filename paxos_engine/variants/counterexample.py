"""Turns the trace of a variant's counterexample into lines of text, one for each step."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from itertools import dropwhile, groupby
from typing import Final

from paxos_engine.faults.profiles import PERFECT
from paxos_engine.roles import events as ev
from paxos_engine.roles.values import Command, Value, commands_of
from paxos_engine.simulation.shrink.liveness import Stuck
from paxos_engine.trace.event_text import tell
from paxos_engine.trace.value_text import format_instance_range, with_session_names

LAST_STEPS: Final = 6
"""How many steps are shown from the end of a stuck run: enough for one attempt of a leader."""

_WORDED_AS_IN_THE_LOG: Final = (ev.Crashed, ev.Failed, ev.Dropped, ev.NewDisk, ev.Admitted)


def describe_run(entries: Iterable[ev.Entry]) -> list[str]:
    """Return the events of a trace that matter for agreement or for the clients, as text.

    Consecutive events of one node share a line.
    """
    steps = [(entry.node, text) for entry in entries if (text := _step(entry.event))]
    return [
        f"{node} {', '.join(text for _, text in texts)}"
        for node, texts in groupby(steps, key=lambda step: step[0])
    ]


def describe_until(harm: ev.Violation | None, entries: Iterable[ev.Entry]) -> list[str]:
    """Like `describe_run`, but stop at the last event that proves `harm`, if there is one."""
    if harm is None or not harm.evidence:
        return describe_run(entries)
    last_seq = max(harm.evidence)
    return describe_run(entry for entry in entries if entry.seq <= last_seq)


def describe_branch(entries: Iterable[ev.Entry]) -> list[str]:
    """Like `describe_run` for a branch of the lab, with one line for its built-in opening."""
    opening = "L1 leads under 1.L1, and all leaders know that #1 holds the session of C1"
    return [opening, *describe_run(dropwhile(_is_before_first_command, entries))]


def _is_before_first_command(entry: ev.Entry) -> bool:
    return not (isinstance(entry.event, ev.Submitted) and entry.event.sequence)


def _step(event: ev.Event) -> str:
    match event:
        case ev.Submitted(command=command) if not command.opens_session:
            return f"submits {_value(command)}"
        case ev.Answered() if event.sequence:
            return f"gets the answer {event.result!r} to its command {event.sequence}"
        case ev.Prepared():
            instances = format_instance_range(event.from_instance, event.to_instance)
            return f"prepares {event.number} for {instances}"
        case ev.Promised():
            votes = [
                f"{_value(it.value)} under {it.number} in #{it.instance}" for it in event.reported
            ]
            return f"promises {event.number} and reports {' and '.join(votes) or 'nothing'}"
        case ev.Proposed():
            return f"proposes {_value(event.value)} for #{event.instance} under {event.number}"
        case ev.AcceptedValue():
            return f"accepts {_value(event.value)} for #{event.instance} under {event.number}"
        case ev.Rejected():
            return f"refuses {event.number}"
        case ev.Learned():
            return f"learns {_value(event.value)} for #{event.instance}"
        case ev.Applied(command=Command(opens_session=False) as command, duplicate_of=None):
            return (
                f"applies {_value(command)} in #{event.instance} with the result {event.result!r}"
            )
        case ev.SnapshotMade():
            verb = "installs" if event.kind == "installed" else "takes"
            return f"{verb} a snapshot up to #{event.applied}"
        case ev.Restarted():
            return "restarts"
    return tell(event) if isinstance(event, _WORDED_AS_IN_THE_LOG) else ""


def _value(value: Value) -> str:
    """Return a value as text, with the client and sequence number of each command."""
    return with_session_names(" + ".join(map(str, commands_of(value)))) or "the no-op"


def describe_stuck_run(
    run: Stuck, entries: Iterable[ev.Entry], *, is_right_stuck: bool
) -> list[str]:
    """Return the cluster, commands, faults and last steps of a run that does not finish, as text.

    Args:
        run: the shrunk plan, and what it leaves unfinished.
        entries: its trace.
        is_right_stuck: whether the built-in rules also fail to finish that plan.
    """
    plan = run.plan
    events = [(ask.t, f"{ask.client} submits {ask.value!r:.60}") for ask in plan.asks]
    for fault in plan.acts:
        nodes = f" of {', '.join(fault.nodes)}" if fault.nodes else ""
        trigger = f", after its next event {fault.after!r}" if fault.after else ""
        events.append((fault.t, f"{fault.kind}{nodes}{trigger}"))
    healed = "a core of nodes and links" if plan.heals_only_core else "everything that can recover"
    right_rules = "do not finish this run either" if is_right_stuck else "finish this run"
    last_steps = describe_run(entry for entry in entries if entry.t >= plan.storm)[-LAST_STEPS:]
    return [
        *_setting(run),
        *(f"At {t:.2f} s: {text}" for t, text in sorted(events)),
        f"At {plan.storm:.2f} s: {healed} is healed",
        f"The last steps are: {'; '.join(last_steps)}"
        if last_steps
        else "Nobody proposes or votes",
        f"{plan.calm:.0f} s later, {run.stuck}. The built-in rules {right_rules}",
    ]


def _setting(run: Stuck) -> Iterator[str]:
    plan = run.plan
    yield f"The run has {plan.describe_size('fault')}, in {plan.shape.mode} mode"
    if plan.faults != PERFECT:
        faults = plan.faults
        shares = {"loses": faults.loss, "doubles": faults.duplicate, "reorders": faults.reorder}
        effects = [f"{verb} {share:.0%}" for verb, share in shares.items() if share]
        if faults.delay:
            effects.append("delays some")
        yield f"The network {', '.join(effects)} of the messages"
