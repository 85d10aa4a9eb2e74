"""The wording of each kind of violation: in full, for a narrow row, and for the textbook case."""

import re
from string import Formatter
from typing import Final

from paxos_engine.roles.events import Violation
from paxos_engine.trace.value_text import without_ids
from paxos_engine.trace.wording import counted

_WHERE: Final = "<[instance |#]{instance}: >"
_SECOND: Final = ", and {value}[ under {number}]"
_BELOW: Final = " {number}< for {instances}>[, although it| but] had "
_PROPOSES: Final = "{node} proposes {value}< for #{instance}>[ under {number}]"
_ACCEPTED: Final = "{node} accepted {value}< for #{instance}>[ under {number}], but "
_ASKS: Final = "{node} sends an accept of {value}< for #{instance}>[ under {number}], "
_TOO_FEW: Final = _PROPOSES + " after only {count:promise}, {needed} needed"
_IGNORES: Final = _PROPOSES + "[, although| but] its promises report {other_number} {other}< there>"
_REPORTS: Final = "{node} reports {number} {value}< for #{instance}>"
_HIDES: Final = (
    "< for #{instance}>[ in its promise of {number}][, although it| but] had accepted"
    "[ a proposal numbered] {highest}"
)
_VOTE: Final = "{node} sends its acceptance of {number}< for #{instance}>"
_PROMISE: Final = "{node} sends its promise of {number}< for {instances}>"
_MARK: Final = ", which is record {mark}, as if it depended on {after} only"
_RESTARTS: Final = "{node} restarts with "
_HISTORY: Final = _RESTARTS + "the history <applied|learned> up to {found}, but "
_DIFFERS: Final = (
    "{node} <has another state after #{instance}|learned another value> than the leader that"
    " <applied|learned> it first"
)
_ANSWERED: Final = "{client}#{sequence} was answered"
_ANSWERED_WITH: Final = _ANSWERED + " with [instance |#]{instance}, which "
_OVERRULES: Final = "{node} {verb} {value}< for #{instance}>[ under {number}], but {other} "
_LEARNED: Final = "{node} learned {value}< for #{instance}>"
_UNADMITTED: Final = " {number}[, although| but] its new disk has not been admitted"

SENTENCES: Final = {
    # --- agreement and validity ----------------------------------------------------------
    "two values": _WHERE + "{other} was chosen[ under {other_number}]" + _SECOND,
    "two values, one old": _WHERE + "another[ value] was chosen[ under {other_number}]" + _SECOND,
    "chosen again": _WHERE + "{other} was chosen" + _SECOND,
    "chosen again, one old": _WHERE + "another[ value] was chosen" + _SECOND,
    "number shared": _WHERE + "two values under {number}: {other} and {value}",
    "number shared, one old": _WHERE + "two values under {number}: another value and {value}",
    "overrules chosen": _OVERRULES + "is chosen[ under {other_number}]",
    "overrules choosable": _OVERRULES + "may still be chosen[ under {other_number}]",
    "not submitted": (
        "{value} is chosen< for [instance |#]{instance}>, and no client has submitted it"
    ),
    "not requested": "{value} is chosen, but nobody has asked for it",
    "disjoint quorums": "{error}",
    # --- numbers and proposals -----------------------------------------------------------
    "foreign number": "{node} uses {number}, which belongs to {owner}",
    "prepared twice": "{node} prepares {number} a second time",
    "instance prepared twice": "{node} prepares {number}< for #{instance}> a second time",
    "proposed twice": "{node} proposes< for #{instance}>[ under {number}] a second time",
    "not proposed": "{node} accepted {number}< for #{instance}>, which nobody proposed",
    "accepted another": _ACCEPTED + "{other} was proposed",
    "accepted another, one old": _ACCEPTED + "another[ value] was proposed",
    "sent unproposed": _ASKS + "which nobody proposed",
    "sent another": _ASKS + "but {other} was proposed",
    "sent another, one old": _ASKS + "but another[ value] was proposed",
    "too few promises": _TOO_FEW,
    "cites no promise": _TOO_FEW + ": {cited} is no promise of {number}",
    "cites undelivered": _TOO_FEW + ": {cited} has not arrived",
    "cites partial": _TOO_FEW + ": the promise of {cited} is not whole",
    "report ignored": _IGNORES,
    "needless report ignored": _IGNORES,
    # --- promises and their reports ------------------------------------------------------
    "promised lower": "{node} promised" + _BELOW + "promised {highest}",
    "accepted lower": "{node} accepted" + _BELOW + "promised {highest}",
    "accepted lower rank": "{node} accepted" + _BELOW + "promised {highest}",
    "promised below vote": "{node} promised" + _BELOW + "voted under {highest}",
    "accepted below vote": "{node} accepted" + _BELOW + "voted under {highest}",
    "vote hidden": "{node} reports nothing" + _HIDES,
    "older vote reported": "{node} reports {other_number} {other}" + _HIDES,
    "vote altered": _REPORTS + ", but under that number it accepted another value",
    "vote invented": _REPORTS + ", which it never accepted",
    "compaction hidden": (
        "{node} has dropped up to #{up_to}, and hides that[ in its promise of {number}]"
    ),
    "compaction invented": (
        "{node} says that it has compacted everything up to {claimed}, but it has done so up to"
        " {up_to}"
    ),
    # --- messages and records ------------------------------------------------------------
    "not sent": "{message} from {sender} reaches {node}, and nobody has sent it",
    "misdelivered": "{message} from {sender} reaches {node}, and it was sent to {to}",
    "sent before sync": (
        "{node} sends to {to} before record {after} is on disk"
        "[ (message {message}, {synced} synced)]"
    ),
    "vote unrecorded": _VOTE + ", of which it has no record",
    "promise unrecorded": _PROMISE + ", of which it has no record",
    "vote mark too low": _VOTE + _MARK,
    "promise mark too low": _PROMISE + _MARK,
    "dropped too much": (
        "{node} drops everything up to {up_to}, and the snapshots of a majority of leaders cover"
        " {covered}"
    ),
    # --- restarts and new disks ----------------------------------------------------------
    "records lost": _RESTARTS + "{found:record}, but had synced {had}",
    "records gained": _RESTARTS + "{found:record}, but had written {had}",
    "votes lost": (
        "{node} restarts <with votes in {found:instance}, but had {had}|without its vote>"
    ),
    "votes gained": _RESTARTS + "votes in {found:instance}, but had voted in {had} only",
    "promise lost": _RESTARTS + "no promise, but had promised {had}",
    "promise lowered": _RESTARTS + "promise {found}, but had promised {had}",
    "restarts below vote": _RESTARTS + "no promise of {had}, but had voted under it",
    "promise gained": _RESTARTS + "the promise of {found}, which it never gave",
    "history lost": _HISTORY + "{had} was durable",
    "history gained": _HISTORY + "had <applied|learned> {had}",
    "promised unadmitted": "{node} promises" + _UNADMITTED,
    "accepted unadmitted": "{node} accepts" + _UNADMITTED,
    "prepared unadmitted": "{node} prepares" + _UNADMITTED,
    "joins on too few": "{node} joins on {count:promise}, {needed} needed",
    "floor too low": "{node} joins with floor {floor}, below #{highest}",
    "joins without history": "{node} joins without #{missing}, but its floor is {floor}",
    "cites replaced disk": "{node} relies on the old disk of {acceptor}",
    # --- learning and applying -----------------------------------------------------------
    "too few voters": (
        "{node} learned <[instance |#]{instance}|a value> from"
        " [{count:distinct acceptor}|{count:acceptor}], {needed} needed"
    ),
    "learned unchosen": "{node} learned {value}, which is not chosen",
    "learned early": "{node} learned {value}< for #{instance}>, but nothing is chosen< there>",
    "learned another": (
        "{node} learned {value}< for #{instance}>, but another[ value] is chosen< there>"
    ),
    "learned two": "{node} learned {value}< for #{instance}>, but {other} was learned< there>",
    "learned from mixed votes": _LEARNED + " from votes under different numbers",
    "learned unvoted no-op": _LEARNED + ", but no quorum has voted for it",
    "chosen after learned": _WHERE + "{other} was learned, but {value} is chosen[ under {number}]",
    "applied unchosen": (
        "{node} <applied|learned> {value}< in #{instance}>, which is not chosen< there>"
    ),
    "sent unchosen": "{node} passes on {value}< for #{instance}>, which is not chosen< there>",
    "decision unchosen": "{node} announces {number}< for #{instance}>, which is not chosen< there>",
    "snapshot unchosen": "{node} has a snapshot< up to #{instance}>, but nothing is chosen< there>",
    "out of order": "{node} <applied|learned> #{instance} after #{before}",
    "begins late": "{node} <applied|learned> #{instance} after nothing",
    "applied another": (
        "{node} <applied|learned> {value}< in #{instance}>, but another[ value] was"
        " <applied there|learned>"
    ),
    "state differs": _DIFFERS,
    "result differs": "{node} has another result< in #{instance}> than the leader that was first",
    "snapshot differs": "the snapshot of " + _DIFFERS,
    "applied twice": "{node} <applied|learned> {value} again,< in #{instance}>",
    "overtaken": "{node} applied {value} after the later {other}",
    # --- answers, which the textbook case does not have ----------------------------------
    "answered twice": _ANSWERED + " a second time",
    "not asked": _ANSWERED + ", but not asked",
    "answer unchosen": _ANSWERED + ", but it is not chosen in #{instance}",
    "answer unapplied": _ANSWERED_WITH + "nobody has applied",
    "answer of another": _ANSWERED_WITH + "holds {other}",
    "answer of the no-op": _ANSWERED_WITH + "holds the no-op",
    "wrong result": _ANSWERED + " {answer}, but applying it in #{instance} returned {value}",
    "answer unsent": _ANSWERED + " {answer} in #{instance}, but its replies say otherwise",
    "not linearizable": (
        "no order of the commands on {key} explains that {label}, {command}, was answered {value}"
    ),
    "released text": "[{text}|{value}]",  # see `recording/released_text/violations.py`
}
"""Kind -> sentence. A narrow row omits `[this]`, and the textbook case omits `<this>`.

`[this|that]` and `<this|that>` give a replacement. `{count:noun}` counts the noun.
"""

_NARROW: Final = re.compile(r"\[([^|\]]*)\|?([^\]]*)\]")
_TEXTBOOK: Final = re.compile(r"<([^|>]*)\|?([^>]*)>")
_VALUE_FIELDS: Final = ("value", "other")


def sentence_parts(
    violation: Violation, *, narrow: bool = False, textbook: bool = False
) -> list[tuple[str, bool]]:
    """Word a violation as parts, each with whether it is a field that holds values.

    A violation from another program may lack a known kind or its fields. Its text is then one part.
    """
    fields = dict(violation.fields, text=violation.text)
    parts = []
    try:
        template = _NARROW.sub(r"\2" if narrow else r"\1", SENTENCES[violation.kind])
        template = _TEXTBOOK.sub(r"\2" if textbook else r"\1", template)
        for words, name, noun, _ in Formatter().parse(template):
            field = fields[name] if name else ""
            shown = counted(int(field), noun) if noun else field
            parts += [(words, False), (shown, name in _VALUE_FIELDS)]
    except KeyError, ValueError:
        return [(violation.text, True)]
    return parts


def textbook_text(violation: Violation) -> str:
    """Word a violation for the textbook case, which has neither instances nor clients."""
    parts = sentence_parts(violation, textbook=True)
    return "".join(without_ids(text) if is_value else text for text, is_value in parts)
