"""The wording of sentences for the textbook case: one value, and no clients, timers or clock."""

import re
from typing import Final

SENTENCES: Final = {
    # --- the value -----------------------------------------------------------------------
    "holds": "{value} is chosen, and no other value can ever be.",
    "holds now": "{value} is chosen, but a rule was broken.",
    "two values": "Two values are chosen, {first} and {second}. Agreement is broken.",
    "leaders differ": (
        "{leader} believes that {value} is chosen, and {other} that {another} is. Agreement is"
        " broken."
    ),
    "voted on": (
        "Nothing is chosen yet: under {number}, {value} has {count} of the {needed} votes that it"
        " needs."
    ),
    "proposed only": (
        "Nothing is chosen yet: {leader} has proposed {value} under {number}, which has no vote."
    ),
    "untouched": "Nothing is chosen: nobody has proposed a value yet.",
    "free": (
        "They had accepted nothing, so nothing was chosen under a lower number: {leader} was free"
        " to propose its own value."
    ),
    "chosen since": "{acceptors} accepted {value} under {number}. {needed} of {total} are enough.",
    "can still vote": "{acceptors} can still vote for {value}, if the accept arrives.",
    # --- a node --------------------------------------------------------------------------
    "leads": "{leader} has finished phase 1 under {number}.",
    "leads on": "{leader} has finished phase 1 under {number}.",
    "leads for long": "{leader} has finished phase 1 under {number}.",
    "led too early": (
        "it finished phase 1 with promises from only {acceptors}: {count} of the {needed} that it"
        " needs."
    ),
    "until": "It gives up this number when it hears of a higher one.",
    "prepares": "{leader} is asking for promises under {number}. It cannot propose yet.",
    "follows nobody": "{leader} is a leader. It has no attempt under way.",
    "does not lead": "{leader} is a leader. It has no attempt under way.",
    "would take over": "It never starts an attempt by itself: you decide when.",
    "gave way": "It gave up its last attempt when it heard of {number}.",
    "has applied": "It has learned which value is chosen.",
    "votes": "{node} is an acceptor. It has promised {number}, and must refuse lower numbers.",
    "client": "{node} takes no part here: each leader has a value of its own.",
    "all on disk": "A crash now would lose nothing: everything is on its disk.",
    "on disk": "The vote is on its disk, so it counts.",
    "not on disk": "A power cut now would lose what is not on its disk yet.",
    "learns again": "A power cut now would lose what is not on its disk yet.",
    "applies": "{node} takes {value} as the outcome.",
    "restarts": "{node} restarts with what it has on its disk.",
    # --- phase 1 -------------------------------------------------------------------------
    "asks for promises": "{leader} asks for promises under {number}: it wants to propose a value.",
    "asked for promises": "{leader} asked for promises under {number}, and has finished phase 1.",
    "got to lead": "{leader} asked for promises under {number}, and finished phase 1.",
    "asks again": "{leader} tries again: it asks for promises under {number}.",
    "asked anew": "{leader} asked for promises under {number}, but did not finish phase 1.",
    "asked in vain": "{leader} asked for promises under {number}, but did not finish phase 1.",
    "reports": "{acceptors} had accepted {value} under {number}.",
    "nothing reported": (
        "They had accepted nothing. So nothing can be chosen under a lower number, and {leader} may"
        " propose its own value."
    ),
    "asks higher": "{other} has moved on to a higher number already.",
    "gives way": "{other} gives up {number} once a nack reaches it.",
    "cannot elect": (
        "The side with {nodes} has {acceptors}: enough for phase 2, but phase 1 needs {needed}."
    ),
    "begins": (
        "Leaders: {leaders}. Acceptors: {acceptors}. A value is chosen when {needed} of them accept"
        " it under one number."
    ),
}

UNDER_A_WRONG_RULE: Final = {
    "holds": (
        "{value} is chosen. $Under_rules that would be final, but this run does not follow them"
        " all."
    ),
    "free": "They reported no vote, so {leader} proposed its own value. $Under_rules that is safe.",
    "until": "$Under_rules it gives up this number when it hears of a higher one.",
    "would take over": SENTENCES["would take over"],
    "votes": (
        "{node} is an acceptor. It has promised {number}. $Under_rules it refuses lower numbers."
    ),
    "crashed": "{node} has crashed. $Under_rules it forgets nothing that it has said.",
    "all on disk": "$Under_rules a crash now would lose nothing.",
    "on disk": "The vote counts. $Under_rules it survives a crash.",
    "nothing reported": (
        "They reported no vote. $Under_rules nothing can be chosen under a lower number, and"
        " {leader} may propose its own value."
    ),
    "asks higher": SENTENCES["asks higher"],
    "cannot elect": (
        "The side with {nodes} has {acceptors}: enough for phase 2, but $under_rules phase 1 needs"
        " {needed}."
    ),
}
"""The sentences that differ both in the textbook case and under a wrong rule."""

GLOSSARY: Final = {
    **dict.fromkeys(("applied", "backup", "batch", "client", "gap", "heartbeat"), ""),
    **dict.fromkeys(("instance", "no-op", "pre-vote", "primary", "session", "snapshot"), ""),
    "leader": "A node that proposes a value.",
    "learned": "A leader has concluded from the votes that reached it what is chosen.",
    "proposal": "A value under a number. Acceptors vote on it.",
    "vote": "An acceptor's yes to a proposal.",
}
"""An empty definition means that the thing does not exist in the textbook case."""

ABSENT: Final = re.compile("|".join(term for term, meaning in GLOSSARY.items() if not meaning))

RULES: Final = {
    "one value per number and instance": "one value per number",
    "one proposal per number and instance": "one proposal per number",
    "applied in order, without holes": "learned in order, without holes",
    "leaders apply the same history": "leaders learn the same value",
    "a command is applied once": "a command is learned once",
}
"""The invariants whose names speak of a log, and their names for a single value."""
