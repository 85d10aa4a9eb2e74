"""The words for an `Advice`, with commands that can be copied."""

from __future__ import annotations

import os
import shlex
from collections import defaultdict
from collections.abc import Iterable, Iterator
from typing import Final, NamedTuple

from paxos_engine.distributed.advice import Advice, Nodes, Obstacle
from paxos_engine.distributed.control import NodeStatus
from paxos_engine.distributed.spec import ClusterSpec

_RECOVER: Final = ("recover {} with the key r in", "attach")
_BRING_BACK: Final = {
    "unreachable": ("start {} with", "up"),
    "starting": ("wait for {} to start", ""),
    "crashed": ("wait for up to restart {}, or run", "restart"),
    "unresponsive": ("wait for {} to respond, or run", "restart"),
    "paused": _RECOVER,
    "failed": _RECOVER,
    "broken": ("mend what broke {}, and run", "restart"),
    "refused": ("restart {} with the same cluster.toml", ""),
}
"""The words and the command for each status. `up` refuses a node that a supervisor has."""


class Step(NamedTuple):
    """One thing to do. Its command, if it has one, ends the sentence."""

    text: str
    command: str = ""

    def __str__(self) -> str:
        return f"{self.text} {self.command}".rstrip()

    def after(self, words: str) -> Step:
        """Return the step with `words` in front."""
        return Step(f"{words} {self.text}", self.command)


def one_line(steps: Iterable[Step]) -> str:
    """Return the steps as one sentence."""
    return "; ".join(map(str, steps))


def advice_line(spec: ClusterSpec, advice: Advice) -> str:
    """Return the obstacle, if there is one, and the steps, in one line."""
    steps = one_line(advice_steps(spec, advice))
    return (
        f"{_obstacle_text(advice.obstacle, advice.is_final)}: {steps}" if advice.obstacle else steps
    )


def _obstacle_text(obstacle: Obstacle, is_final: bool) -> str:
    """Say what keeps a new disk from being admitted."""
    kind, needed, found = obstacle
    leader = "other leader" if is_final else "running leader"
    return {
        "acceptors": f"a new disk needs {needed} other admitted acceptors, and has {found}",
        "leader": "a new disk needs another admitted leader, and has none",
        "history": f"no {leader} has the history{f' up to instance {needed}' * bool(needed)}",
        "snapshots": f"a new acceptor needs the snapshots of {needed} leaders, and gets {found}",
    }[kind]


def advice_steps(spec: ClusterSpec, advice: Advice, *, put_back: bool = True) -> list[Step]:
    """Return what to do, in order. Without `put_back`, the lost disks are no option."""
    running = [node for node in advice.lost if node.is_running]
    restore = f"put the old log and state of {_names(advice.lost)} back"
    put_back = put_back and bool(advice.lost)
    match advice.kind:
        case "none":
            return []
        case "replace":
            first, *rest = _replace(spec, advice.lost)
            first = first.after("put the disk back, or") if put_back and not running else first
            return [first, *_then(rest)]
        case "wait":
            first = Step(f"wait until status shows {_names(advice.nodes)} as up and caught up")
            first = first.after(f"keep {_names(running)} running, and") if running else first
            return [first, *_then(_replace(spec, advice.lost))]
        case "start":
            return [*_start(spec, advice, f" {restore}, or else" * put_back)]
    way_out = _way_out(spec, advice)
    steps = [Step(f"{restore} if you can"), way_out.after("otherwise")] if put_back else [way_out]
    leaders = [node for node in running if node.name in spec.leaders and node.applied]
    if leaders and advice.kind != "successor":
        # It cannot admit a peer instead: it breaks when it next needs its directory.
        warning = f"read out your data now: it is complete only in the memory of {_names(leaders)}"
        steps.insert(0, Step(warning))
    return steps


def end_process(spec: ClusterSpec, node: NodeStatus) -> Step:
    """Return the step that stops a running node."""
    kill = f"kill {'-9 ' * (node.status == 'unresponsive')}{node.pid}"
    return Step(f"{_on_host(spec, node)}end the process of {node.name} ({kill})")


def restart_command(spec: ClusterSpec, nodes: Nodes) -> str:
    """Return the command that restarts nodes. It works on any machine."""
    return f"paxos-tui restart {_directory(spec)} {_names(nodes)}"


def _start(spec: ClusterSpec, advice: Advice, restore: str) -> Iterator[Step]:
    for status in dict.fromkeys(node.status for node in advice.nodes):
        nodes = [node for node in advice.nodes if node.status == status]
        text, verb = _BRING_BACK[status]
        if verb == "up":
            yield from _on_their_machines(spec, nodes, text, verb)
        elif verb == "restart":
            yield Step(text.format(_names(nodes)), restart_command(spec, nodes))
        else:
            yield Step(text.format(_names(nodes)), verb and f"paxos-tui {verb} {_directory(spec)}")
    if advice.obstacle and advice.obstacle.kind == "snapshots":
        yield Step(f"or add {_names(advice.nodes)} to written_off")
    elif advice.is_final:
        yield Step("then see what is left with", f"paxos-tui status {_directory(spec)}")
    else:
        yield from _then(_replace(spec, advice.lost))
    if advice.otherwise is not None:
        which = "that disk is" if len(advice.nodes) == 1 else "those disks are"
        condition = f"if {which} lost{' too' * bool(advice.lost)},{restore}"
        yield _way_out(spec, advice.otherwise).after(condition)


def _replace(spec: ClusterSpec, lost: Nodes) -> Iterator[Step]:
    yield from (end_process(spec, node) for node in lost if node.is_running)
    yield from _on_their_machines(spec, lost, "run", "replace")


def _way_out(spec: ClusterSpec, advice: Advice) -> Step:
    if advice.kind == "backup":
        return Step("only a backup is left")
    directory, gather = _directory(spec), ""
    if any(_directory(spec, node) != directory or _on_host(spec, node) for node in advice.nodes):
        gather = f", copy data and state of {_names(advice.nodes)} into {directory},"
    text, command = f"stop every up{gather} and run", f"paxos-tui init NEW --from {directory}"
    if advice.kind == "successor":
        return Step(text, command)
    return Step(f"accept that answered commands may be missing: {text}", f"{command} --accept-loss")


def _on_their_machines(spec: ClusterSpec, nodes: Nodes, text: str, verb: str) -> Iterator[Step]:
    """Yield a step for each directory that has some of `nodes`."""
    places: dict[tuple[str, str], list[NodeStatus]] = defaultdict(list)
    for node in nodes:
        places[_on_host(spec, node), _directory(spec, node)].append(node)
    for (on_host, directory), group in places.items():
        names = _names(group)
        yield Step(on_host + text.format(names), f"paxos-tui {verb} {directory} {names}")


def _directory(spec: ClusterSpec, node: NodeStatus | None = None) -> str:
    """Return the node's directory, if it is known, or else ours as the user gave it."""
    if node and node.directory and node.directory != bytes(spec.directory.resolve()):
        return shlex.quote(os.fsdecode(node.directory))
    return shlex.quote(str(spec.directory))


def _on_host(spec: ClusterSpec, node: NodeStatus) -> str:
    has_several = len({address.host for address in spec.nodes.values()}) > 1
    return f"on {spec.nodes[node.name].host}, " * has_several


def _then(steps: Iterable[Step]) -> list[Step]:
    return [step.after("then") for step in steps]


def _names(nodes: Nodes) -> str:
    return " ".join(node.name for node in nodes)
