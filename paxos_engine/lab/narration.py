"""Puts the lab's moves into words, for exports, saved branches and lessons."""

import shlex
from typing import Final

from paxos_engine.lab.moves import actions_of, parse_line
from paxos_engine.roles.assembly.rule_set import RuleSet
from paxos_engine.roles.messages import KINDS
from paxos_engine.scenarios import actions
from paxos_engine.trace.value_text import as_typed
from paxos_engine.trace.wording import counted, listed

MAX_DESCRIBED: Final = 5
"""The actions of one move that get a sentence; a burst has hundreds."""

_NODE_SENTENCES: Final = {
    "fail": "Make {} fail",
    "recover": "Bring {} back",
    "power cut": "Cut the power of {}",
    "wipe": "Wipe the disk of {}",
    "new disk": "Give {} a new disk",
    "suspect": "Let {} start phase 1",
    "fill gaps": "Let {} fill its gaps",
}


def describe_move(move: str, *, brief: bool = False) -> str:
    """Return a sentence for each action of a move: "Lose accept #2 from L1 to A1.".

    If `brief`, a move that begins with a delivery ends before its last list of receivers.
    """
    lines = actions_of(move)
    sentences = [_describe(line) for line in lines[:MAX_DESCRIBED]]
    if len(lines) > MAX_DESCRIBED:
        sentences.append(counted(len(lines) - MAX_DESCRIBED, "more action"))
    parsed = enumerate(map(parse_line, lines[:MAX_DESCRIBED]))
    messages = {at: it for at, it in parsed if isinstance(it, actions.MessageAction)}
    last = max((at for at, it in messages.items() if it.pattern.receivers), default=None)
    if brief and last is not None and 0 in messages and messages[0].verb == "deliver":
        sentences[last:] = [_describe_messages(messages[last], brief=True)]
    return " ".join(f"{text[0].upper()}{text[1:]}." for text in sentences)


def _describe(line: str) -> str:
    match action := parse_line(line):
        case actions.MessageAction():
            return _describe_messages(action)
        case actions.NodeAction() if action.kind in _NODE_SENTENCES:
            return _NODE_SENTENCES[action.kind].format(listed(action.nodes))
        case actions.PassTime(seconds=None):
            return "Let everything run" if action.delivers else "Wait for the next timer"
        case actions.Submit(value=value) if as_typed(value) != value:
            return line.strip().replace(shlex.quote(value), f"'{as_typed(value)}'", 1)
        case actions.SwitchRules(name=name):
            rules = RuleSet(name)
            return f"Switch to {'' if rules.is_user_code else 'the '}{rules.label}"
    return line.strip()  # the other actions read well as they are written


def _describe_messages(action: actions.MessageAction, *, brief: bool = False) -> str:
    pattern = action.pattern
    fields = dict(action.pattern.filters)
    words = [
        "duplicate" if action.verb == "double" else action.verb,
        listed(sorted(KINDS[kind] for kind in pattern.kinds)) if pattern.kinds else "everything",
        f"#{fields['instance']}" if "instance" in fields else "",
        fields.get("value", ""),
        fields.get("number", ""),
        f"from {listed(sorted(pattern.senders))}" if pattern.senders else "",
        f"to {listed(sorted(pattern.receivers))}" if pattern.receivers and not brief else "",
    ]
    return " ".join(filter(None, words))
