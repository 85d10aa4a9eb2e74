"""Sentence templates for the log of another program, of which only the lines are known."""

from typing import Final

SENTENCES: Final = {
    "logged leader": "{leader} is a leader (a proposer).",
    "logged prepare": "It last asked for promises under {number}[ at {t}].",
    "logged proposal": "It last proposed {value}[ for #{instance}] under {number}.",
    "logged decision": "It last learned that {value} is chosen[ for #{instance}].",
    "logged sync": "It last logged a sync[ at {t}].",
    "logged no sync": "It has logged no sync for {records}.",
}

REWORDED: Final = {
    "knows nothing": "The log does not show that {node} knows what is chosen[ for #{instance}].",
    "proposed once": (
        "{node} proposed {value}[ for #{instance}] under {number}. The log does not show that it"
        " knows the outcome."
    ),
    "not asked": "The log does not say why.",
}
"""In our own recordings a missing line proves more: another program need not log these steps."""

HARMLESS: Final = {
    "holds now": "#{instance} holds {value}. The program departed from a built-in rule[ there].",
}
"""For a log without a violation, which is otherwise worded like the run of a variant."""
