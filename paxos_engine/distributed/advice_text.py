"""The words for an `Advice`, with commands that can be copied."""

import os
import shlex
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Sequence
from typing import Final, NamedTuple

from paxos_engine.distributed.advice import Advice, Nodes, Obstacle, Rescue, SavedMemory
from paxos_engine.distributed.control import NodeStatus
from paxos_engine.distributed.spec import ClusterSpec
from paxos_engine.storage.saved_memory import renaming_command, renaming_text

_RECOVER: Final = ("recover {} with the key r in", "attach")
_BRING_BACK: Final = {
    "unreachable": ("start {} with", "up"),
    "starting": ("wait for {} to start", ""),
    "crashed": ("wait for up to restart {}, or run", "restart"),
    "unresponsive": ("wait for {} to respond, or run", "restart"),
    "paused": _RECOVER,
    "failed": _RECOVER,
    "broken": ("mend what broke {}, and run", "restart"),
    "refused": ("give {} the same cluster.toml, and restart up there", ""),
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


ACCEPTING_IN_ONE_UP: Final = "start paxos-tui up once with --accept-new-results"

ACCEPTING_IN_SEVERAL_UPS: Final = (
    Step("stop every up"),
    Step("keep one leader: the last primary, whose state has given the answers"),
    Step("start every node but the other leaders, and give --accept-new-results only to its up"),
    Step("wait until status says that the cluster can choose, or else keep another leader"),
    Step("for each other leader NAME, move DIR/data/NAME away"),
    Step("then, on its machine, run", "paxos-tui replace DIR NAME"),
)
"""An `up` can give only its own leaders one snapshot, and from two they would get other results."""


def how_to_accept(spec: ClusterSpec, names: Collection[str]) -> str:
    """Say how to accept new results, to the user of an `up` that runs the nodes `names`."""
    runs_all = set(spec.leaders).issubset(names)
    return ACCEPTING_IN_ONE_UP if runs_all else one_line(ACCEPTING_IN_SEVERAL_UPS)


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
    up_to = f" up to instance {needed}" if needed else ""
    return {
        "acceptors": f"a new disk needs {needed} other admitted acceptors, and has {found}",
        "leader": "a new disk needs another admitted leader, and has none",
        "history": f"no {leader} has the history{up_to}",
        "snapshots": f"a new acceptor needs the snapshots of {needed} leaders, and gets {found}",
    }[kind]


def advice_steps(spec: ClusterSpec, advice: Advice, *, put_back: bool = True) -> list[Step]:
    """Return what to do, in order. Without `put_back`, the lost disks are no option."""
    may_come_back = any(node.log_state != "lost" for node in advice.lost)
    steps = _repair(spec, advice, put_back=put_back and may_come_back)
    if advice.saved and put_back:
        if steps:
            steps[0] = steps[0].after("go on only if that is not enough:")
        steps = [*renaming_steps(spec, advice.saved), *steps]
    return [_rescue_step(spec, advice.rescue), *steps] if advice.rescue else steps


def renaming_steps(spec: ClusterSpec, saved: Sequence[SavedMemory]) -> list[Step]:
    """Return the steps that start nodes from the memory that they have saved."""
    nodes = [memory.node for memory in saved]
    command = renaming_command((memory.path, memory.target) for memory in saved)
    steps = [Step(renaming_text([node.name for node in nodes]), command)]
    if held := [node for node in nodes if node.status != "unreachable"]:
        steps.append(Step("then run", restart_command(spec, held)))
    if len(held) < len(nodes):
        steps.append(Step("then run up again"))
    return steps


def _rescue_step(spec: ClusterSpec, rescue: Rescue) -> Step:
    """Return the step that saves what the running leaders have."""
    command = f"paxos-tui backup {_directory(spec)} FILE"
    return Step(
        "right now, before you stop anything, save the leaders' memory to a safe disk with",
        command if rescue == "with quorum" else f"{command} --without-quorum",
    )


def _repair(spec: ClusterSpec, advice: Advice, *, put_back: bool) -> list[Step]:
    running = [node for node in advice.lost if node.is_running]
    match advice.kind:
        case "none":
            return []
        case "replace":
            first, *rest = _replace(spec, advice.lost)
            if put_back and all(node.log_state == "moved" for node in running):
                first = first.after(f"{_put_back(advice.lost)}, or")
            return [first, *_then(rest)]
        case "discard":
            return list(_discard(spec, advice.nodes))
        case "wait":
            first = Step(f"wait until status shows {_names(advice.nodes)} as up and caught up")
            first = first.after(f"keep {_names(running)} running, and") if running else first
            return [first, *_then(_replace(spec, advice.lost))]
        case "reach":
            text = f"mend the link to {_names(advice.nodes)}, or go to another machine, and run"
            return [Step(text, f"paxos-tui status {_directory(spec)}")]
        case "start":
            return list(_start(spec, advice, put_back=put_back))
    first, *rest = _way_out(spec, advice, advice.rescue)
    if put_back:
        return [Step(f"if you can, {_put_back(advice.lost)}"), first.after("otherwise"), *rest]
    return [first, *rest]


def _put_back(lost: Nodes) -> str:
    """Ask for the disks themselves: an older log with its state would pass every check."""
    disks = "disk" if len(lost) == 1 else "disks"
    return (
        f"put back the very {disks} of {_names(lost)} (never an older copy, which would lose"
        " answered commands)"
    )


def end_process(spec: ClusterSpec, node: NodeStatus) -> Step:
    """Return the step that stops a running node."""
    kill = f"kill -9 {node.pid}" if node.status == "unresponsive" else f"kill {node.pid}"
    return Step(f"{_on_host(spec, node)}end the process of {node.name} ({kill})")


def restart_command(spec: ClusterSpec, nodes: Nodes) -> str:
    """Return the command that restarts nodes. It works on any machine."""
    return f"paxos-tui restart {_directory(spec)} {_names(nodes)}"


def undo_steps(spec: ClusterSpec, leader: NodeStatus, witnesses: Nodes) -> list[Step]:
    """Return the way back for a leader whose results differ from those of `witnesses`."""
    text = f"{_on_host(spec, leader)}put the earlier state machine back, and run"
    return [
        Step(f"keep {_names(witnesses)} running: a takeover by {leader.name} changes the answers"),
        Step(text, restart_command(spec, [leader])),
        _discard_results(spec, leader, f"if {leader.name} still differs"),
    ]


def mend_steps(spec: ClusterSpec, leader: NodeStatus, *, had_differed: bool) -> list[Step]:
    """Return the way back for a leader that has refused to start from a wrong state.

    If it `had_differed` from its peers, the results that it insists on may be the wrong ones.
    """
    text = f"{_on_host(spec, leader)}correct the state machine or put the earlier one back, and run"
    steps = [Step(text, restart_command(spec, [leader]))]
    if had_differed:
        steps.append(_discard_results(spec, leader, f"if {leader.name} has the right code now"))
    return steps


def _discard_results(spec: ClusterSpec, leader: NodeStatus, condition: str) -> Step:
    text = f"{condition}, it has stored wrong results: move its data/{leader.name} away, and follow"
    return Step(text, f"paxos-tui status {_directory(spec)}")


def _discard(spec: ClusterSpec, leaders: Nodes) -> Iterator[Step]:
    """Yield the steps that give all `leaders` the results of one, which only the user can name."""
    directories = {_directory(spec, node) for node in leaders}
    directory = directories.pop() if len(directories) == 1 else "DIR"
    yield Step(
        "choose the leader whose answers your programs have got, and keep it running: that is the"
        " primary only if there has been no takeover since"
    )
    yield Step("give each other leader the same code and settings")
    if not spec.machine:  # a user's would refuse to start, because it has stored its results
        yield Step("if they then agree, skip the other steps")
    # Before the process ends, or `up` would start it from that disk again.
    yield Step(f"for each other leader NAME, move {directory}/data/NAME away")
    yield Step("then end the process of each other leader (kill PID)")
    yield Step("then, on the machine of each, run", f"paxos-tui replace {directory} NAME")
    if spec.machine:
        again = "if the results differ again, the state machine is not deterministic: correct it"
        if len({node.supervisor_id for node in leaders}) == 1:
            yield Step(f"{again}, {ACCEPTING_IN_ONE_UP}, and follow status again")
        else:
            yield Step(again)
            yield from (step.after("in that case,") for step in ACCEPTING_IN_SEVERAL_UPS)


def _start(spec: ClusterSpec, advice: Advice, *, put_back: bool) -> Iterator[Step]:
    if hanging := [node for node in advice.nodes if node.hanging_disk]:
        yield Step(f"make the disk of {_names(hanging)} answer again")
    # A node that an `up` has then goes on by itself.
    absent = [node for node in advice.nodes if node not in hanging or node.status == "unreachable"]
    absent += advice.clients
    if misdirected := [node for node in absent if node.wrong_node]:
        yield Step(f"make the address of {_names(misdirected)} lead to the right machine")
        absent = [node for node in absent if not node.wrong_node]
    for status in dict.fromkeys(node.status for node in absent):
        nodes = [node for node in absent if node.status == status]
        text, verb = _BRING_BACK[status]
        if verb == "up":
            yield from _on_their_machines(spec, nodes, text, verb)
            if advice.uses_listen and not all(node.name in spec.listen for node in nodes):
                yield Step("add --listen on a machine whose up had it")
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
        condition = f"if {which} lost too," if advice.lost else f"if {which} lost,"
        if put_back:
            condition += f" {_put_back(advice.lost)}, or else"
        first, *rest = _way_out(spec, advice.otherwise, advice.rescue)
        yield first.after(condition)
        yield from (step.after("in that case,") for step in rest)


def _replace(spec: ClusterSpec, lost: Nodes) -> Iterator[Step]:
    yield from (end_process(spec, node) for node in lost if node.is_running)
    yield from _on_their_machines(spec, lost, "run", "replace")


def _way_out(spec: ClusterSpec, advice: Advice, rescue: Rescue | None) -> list[Step]:
    """Return the steps to a new cluster, from the disks or the backup, or to finding that out."""
    directory = _directory(spec)
    gather = ""
    if any(_directory(spec, node) != directory or _on_host(spec, node) for node in advice.nodes):
        gather = f", copy the present data and state of {_names(advice.nodes)} into {directory},"
    stop = "once the backup is written, stop every up" if rescue else "stop every up"
    if any(node.has_log_fault for node in advice.lost) and rescue != "with quorum":
        # The logs may be complete copies, and the nodes save their memory when they stop.
        return [Step(f"{stop}, start it again, and do what it prints")]
    successor = f"paxos-tui init NEW --from {directory}"
    restore = "paxos-tui init NEW --from FILE"
    if advice.kind == "successor":
        return [Step(f"{stop}{gather} and run", successor)]
    if rescue == "with quorum":
        again = f"paxos-tui backup {directory} FILE --force"
        return [
            Step("stop your programs, and save their last commands with", again),
            Step(f"{stop} and run", restore),
        ]
    accept = "accept that answered commands may be missing"
    if advice.kind == "backup" and rescue:
        return [Step(f"{accept}: {stop} and run", restore)]
    if advice.kind == "backup":
        return [Step("only a backup is left: restore it with", restore)]
    if rescue is None:
        text = f"{accept}: unless a backup reaches further, {stop}{gather} and run"
        return [Step(text, f"{successor} --accept-loss")]
    return [
        Step(f"{stop}{gather} and run", successor),
        Step("if that succeeds, nothing is missing and you are done"),
        Step(f"if it refuses, {accept}, and see how far the disks reach in its message"),
        Step("if they reach further than the backup, run", f"{successor} --accept-loss"),
        Step("if they do not, run", restore),
    ]


def _on_their_machines(spec: ClusterSpec, nodes: Nodes, text: str, verb: str) -> Iterator[Step]:
    """Yield a step for each directory that has some of `nodes`."""
    places: dict[tuple[str, str, str], list[NodeStatus]] = defaultdict(list)
    for node in nodes:
        listen = node.listen or spec.listen.get(node.name, "")
        places[_on_host(spec, node), _directory(spec, node), listen].append(node)
    for (on_host, directory, listen), group in places.items():
        names = _names(group)
        command = f"paxos-tui {verb} {directory} {names}{listen_suffix(listen)}"
        yield Step(on_host + text.format(names), command)


def listen_suffix(host: str) -> str:
    """Return what to append to an `up` or `replace` for nodes that listen on `host`, if any."""
    return f" --listen {shlex.quote(host)}" if host else ""


def _directory(spec: ClusterSpec, node: NodeStatus | None = None) -> str:
    """Return the node's directory, if it is known, or else ours as the user gave it."""
    if node and node.directory and node.directory != bytes(spec.directory.resolve()):
        return shlex.quote(os.fsdecode(node.directory))
    return shlex.quote(str(spec.directory))


def _on_host(spec: ClusterSpec, node: NodeStatus) -> str:
    has_several = len({address.host for address in spec.nodes.values()}) > 1
    return f"on {spec.nodes[node.name].host}, " if has_several else ""


def _then(steps: Iterable[Step]) -> list[Step]:
    return [step.after("then") for step in steps]


def _names(nodes: Nodes) -> str:
    return " ".join(node.name for node in nodes)
