"""The actions of scenario steps, and their parser."""

import re
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import Final

from paxos_engine.faults.bandwidth import DEFAULT_MAX_QUEUED, Bandwidth, parse_rate
from paxos_engine.faults.profiles import PROFILES
from paxos_engine.roles.assembly.rule_set import USER_CODE, is_variant_name
from paxos_engine.roles.clients.client import check_value
from paxos_engine.scenarios.durations import split_duration
from paxos_engine.scenarios.patterns import (
    NODE,
    NODE_FIELDS,
    EventPattern,
    MessagePattern,
    PatternError,
    message_pattern,
    parse_nodes,
    split,
)
from paxos_engine.scenarios.wrong_rules import WRONG_RULES
from paxos_engine.system.tomlfile import suggestion
from paxos_engine.typed_text import parse_value


@dataclass(frozen=True, slots=True)
class Submit:
    """Submit `value` through `client`, which tries `leader` first."""

    value: str
    leader: str
    client: str


@dataclass(frozen=True, slots=True)
class NodeAction:
    """Inject a fault into nodes, or control them; for `kind` see `SimulatedNodes.inject`."""

    kind: str
    nodes: tuple[str, ...]
    amount: float = 0.0


@dataclass(frozen=True, slots=True)
class Partition:
    """Partition the network into `groups`; all unlisted nodes form one more group."""

    groups: tuple[tuple[str, ...], ...]


@dataclass(frozen=True, slots=True)
class Heal:
    """Remove all partitions and link cuts."""


@dataclass(frozen=True, slots=True)
class Cut:
    """Cut one direction of a link."""

    sender: str
    to: str


@dataclass(frozen=True, slots=True)
class SlowDisks:
    """Delay every later fsync by `seconds`, on `nodes` or, if empty, on all nodes."""

    seconds: float
    nodes: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class LimitBandwidth:
    """Limit how fast each host sends; None ends the limit."""

    bytes_per_second: float | None
    max_queued: int = DEFAULT_MAX_QUEUED


@dataclass(frozen=True, slots=True)
class GiveUp:
    """Make a client stop retrying; its pending commands get an unknown outcome."""

    client: str


@dataclass(frozen=True, slots=True)
class MessageAction:
    """Apply one of `MESSAGE_VERBS`, or a delay of `seconds`, to matching messages."""

    verb: str
    pattern: MessagePattern
    seconds: float = 0.0


@dataclass(frozen=True, slots=True)
class PassTime:
    """In the lab: let `seconds` pass, or as many as it takes, with or without deliveries."""

    delivers: bool
    seconds: float | None = None


@dataclass(frozen=True, slots=True)
class SwitchRules:
    """In the lab: follow the wrong rule called `name` from now on, or the right rules if empty."""

    name: str


@dataclass(frozen=True, slots=True)
class NetworkProfile:
    """In the lab: give the network the faults of a profile, which apply during `run-on`."""

    name: str


LabAction = PassTime | SwitchRules | NetworkProfile
FaultAction = Partition | Heal | Cut | SlowDisks | LimitBandwidth
Action = Submit | NodeAction | FaultAction | GiveUp | MessageAction | LabAction

NODE_VERBS: Final = {
    "fail": "fail",
    "recover": "recover",
    "crash": "crash",
    "power-cut": "power cut",
    "tear": "torn write",
    "put-back": "old copy",
    "wipe": "wipe",
    "new-disk": "new disk",
    "restart": "recover",
    "pause": "pause",
    "resume": "recover",
    "claim": "suspect",
    "fill-gaps": "fill gaps",
    "clock": "clock",
    "write-off": "write off",
    "snapshot": "snapshot",
}
"""Maps each verb that acts on nodes to the simulator's action kind."""

MAX_DELAY: Final = 60
"""Seconds by which a message or a sync can be delayed."""

MESSAGE_VERBS: Final = (
    "hold",
    "release",
    "deliver",
    "drop",
    "duplicate",
    "redeliver",
    "lose",
    "double",
)
"""Verbs about messages."""


def parse_action(text: str, *, in_lab: bool = False) -> Action:
    """Parse one action of a step, or with `in_lab` one move of the lab.

    Raises:
        PatternError: the action is invalid; the message shows the expected syntax.
    """
    verb, rest = _split_verb(text)
    if verb in ("wait", "sleep") and not in_lab:
        raise PatternError(f'{verb} is not an action: begin a new step with when = "5 s pass"')
    if verb in ("start", "propose"):  # what the lab and books call this move
        raise PatternError(f"{verb} is not an action: write claim L1 to let L1 start phase 1")
    usage = USAGES.get(verb)
    if usage is None:
        raise PatternError(f"there is no action {verb!r}{suggestion(verb, USAGES)}")
    found = _parse_arguments(verb, rest.strip())
    if found is None:
        limit = _MAX_AMOUNTS.get(verb)
        amount = f" with a number above 0 and up to {limit:g}" if limit else ""
        raise PatternError(f'{text!r:.200}: write "{usage}"{amount}')
    if isinstance(found, LabAction) and not in_lab:
        raise PatternError(f'{verb} is a move of the lab: it needs from = "..." in [start]')
    return found


def nodes_in(parsed: object) -> set[str]:
    """Return the nodes that an action or a pattern names; a value that looks like one is none."""
    nodes: set[str] = set()
    match parsed:
        case Submit(leader=first, client=second) | Cut(sender=first, to=second):
            nodes = {first, second}
        case NodeAction() | SlowDisks() | EventPattern():
            nodes = set(parsed.nodes)
        case Partition(groups):
            nodes.update(*groups)
        case GiveUp(client):
            nodes = {client}
        case MessageAction(pattern=messages):
            nodes = nodes_in(messages)
        case MessagePattern():
            nodes = {*parsed.senders, *parsed.receivers}
    if isinstance(parsed, EventPattern | MessagePattern):
        nodes.update(*(text.split(",") for field, text in parsed.filters if field in NODE_FIELDS))
    return nodes


def _split_verb(text: str) -> tuple[str, str]:
    """Return the verb and the rest. `Power cut` and `power_cut` both give `power-cut`."""
    for length in (2, 1):
        words = text.split(maxsplit=length)
        verb = "-".join(words[:length]).lower().replace("_", "-")
        if verb in USAGES:
            break
    return verb, "".join(words[length:])


def _parse_arguments(verb: str, rest: str) -> Action | None:
    if verb in MESSAGE_VERBS:
        return MessageAction(verb, message_pattern(rest))
    if verb in _MAX_AMOUNTS:
        words = rest.rsplit(maxsplit=1)
        amount = _number(words[-1]) if len(words) == 2 else None
        if amount is None or not 0 < amount <= _MAX_AMOUNTS[verb]:
            return None
        return NodeAction(NODE_VERBS[verb], tuple(parse_nodes(words[0])), amount)
    if verb in NODE_VERBS:
        return NodeAction(NODE_VERBS[verb], tuple(parse_nodes(rest))) if rest else None
    return _PARSERS[verb](rest)


def _submit(rest: str) -> Action | None:
    nodes: dict[str, str] = {}
    while len(words := rest.rsplit(maxsplit=2)) == 3:
        keyword = words[1].lower()
        node = re.sub(r"^(['\"])(.*)\1$", r"\2", words[2]).upper()
        role = {"at": "L", "to": "L", "by": "C"}.get(keyword)
        if role is None or role in nodes or not (NODE.fullmatch(node) and node[0] == role):
            break
        rest = words[0]
        nodes[role] = node
    if "L" not in nodes:
        return None
    try:
        return Submit(_value(rest), nodes["L"], nodes.get("C", "C1"))
    except ValueError as error:
        raise PatternError(str(error)) from error


def _value(text: str) -> str:
    """Return one word or quotation verbatim, and read several words with `parse_value`."""
    try:
        words = split(text)
    except PatternError:
        if text[0] in "'\"":
            raise
        words = []  # an apostrophe, as in: pay Ann's bill
    if len(words) != 1:
        return parse_value(text)
    check_value(words[0])
    return words[0]


def _partition(rest: str) -> Action | None:
    if "|" not in rest and re.search(r"\w\s+\w", rest):
        return None  # "A1 and A2" could be one group or two
    groups = tuple(tuple(parse_nodes(group.strip())) for group in rest.split("|"))
    named = [node for group in groups for node in group]
    return Partition(groups) if len(set(named)) == len(named) else None


def _heal(rest: str) -> Action | None:
    return None if rest else Heal()


def _cut(rest: str) -> Action | None:
    ends = re.fullmatch(r"(\w+)\s*(?:->|→)\s*(\w+)", rest)
    if ends is None or ends[1].upper() == ends[2].upper():
        return None
    return Cut(*(parse_nodes(end)[0] for end in ends.groups()))


def _slow_disks(rest: str) -> Action | None:
    seconds, nodes = split_duration(rest)
    if seconds is None:
        return None
    _check_delay(seconds)
    return SlowDisks(seconds, tuple(parse_nodes(nodes)) if nodes else ())


def _bandwidth(rest: str) -> Action | None:
    text = " ".join(rest.split())
    if text.lower() == "off":
        return LimitBandwidth(None)
    max_queued = DEFAULT_MAX_QUEUED
    if queue := re.search(r" queue ([0-9]{1,9})$", text, re.IGNORECASE):
        text = text[: queue.start()]
        max_queued = int(queue[1])
    if (rate := parse_rate(text)) is None:
        return None
    try:
        Bandwidth(rate, max_queued)
    except ValueError as error:
        raise PatternError(str(error)) from error
    return LimitBandwidth(rate, max_queued)


def _give_up(rest: str) -> Action | None:
    clients = parse_nodes(rest) if rest.upper().startswith("C") else []
    return GiveUp(clients[0]) if len(clients) == 1 else None


def _delay(rest: str) -> Action | None:
    seconds, pattern = split_duration(rest)
    if seconds is None:
        return None
    _check_delay(seconds)
    return MessageAction("delay", message_pattern(pattern), seconds)


def _pass_time(delivers: bool, rest: str) -> Action | None:
    if not rest:
        return PassTime(delivers)
    seconds, more = split_duration(rest)
    if seconds is None or more:
        return None
    _check_delay(seconds)
    return PassTime(delivers, seconds)


def _rules(rest: str) -> Action | None:
    if is_variant_name(rest):  # only a name: the file is never opened from here
        return SwitchRules(rest)
    name = rest.lower()
    if name not in ("right", USER_CODE, *WRONG_RULES):
        raise PatternError(f"there is no wrong rule {rest!r:.80}{suggestion(name, WRONG_RULES)}")
    return SwitchRules("" if name == "right" else name)


def _network(rest: str) -> Action | None:
    return NetworkProfile(rest.lower()) if rest.lower() in PROFILES else None


def _check_delay(seconds: float) -> None:
    if seconds > MAX_DELAY:
        raise PatternError(f"{seconds:g} s is too long: the limit is {MAX_DELAY} s")


def _number(text: str) -> float | None:
    return float(text) if re.fullmatch(r"\d+(\.\d+)?|\.\d+", text) else None


_MAX_AMOUNTS: Final = {"tear": 1.0, "put-back": 1.0, "clock": 1000.0}
"""The verbs that take a positive number, and its maximum."""

_PARSERS: Final[dict[str, Callable[[str], Action | None]]] = {
    "submit": _submit,
    "partition": _partition,
    "heal": _heal,
    "cut": _cut,
    "slow-disks": _slow_disks,
    "bandwidth": _bandwidth,
    "give-up": _give_up,
    "delay": _delay,
    "wait": partial(_pass_time, False),
    "run-on": partial(_pass_time, True),
    "rules": _rules,
    "network": _network,
}

USAGES: Final = {
    "submit": "submit VALUE at LEADER [by CLIENT]",
    **{verb: f"{verb} NODE,..." for verb in NODE_VERBS if verb not in _MAX_AMOUNTS},
    "tear": "tear NODE PART",
    "put-back": "put-back NODE PART",
    "clock": "clock NODE RATE",
    "partition": "partition NODE,... | NODE,...",
    "heal": "heal",
    "cut": "cut NODE->NODE",
    "slow-disks": "slow-disks SECONDS [NODE,...]",
    "bandwidth": "bandwidth NUMBER kbit/s|Mbit/s [queue DATAGRAMS], or bandwidth off",
    "give-up": "give-up CLIENT",
    "delay": "delay SECONDS KIND NODE->NODE [FIELD VALUE]...",
    **{verb: f"{verb} KIND NODE->NODE [FIELD VALUE]..." for verb in MESSAGE_VERBS},
    "wait": "wait [SECONDS]",
    "run-on": "run-on [SECONDS]",
    "rules": "rules NAME",
    "network": f"network {'|'.join(PROFILES)}",
}
"""The syntax of each verb, for error messages."""
