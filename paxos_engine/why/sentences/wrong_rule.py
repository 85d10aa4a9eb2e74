"""The wording of sentences that state a guarantee, for runs that do not follow the right rules.

They are the same for every wrong rule, so that they do not give away which one it is.
"""

from typing import Final

TERMS: Final = {
    "Under_rules": "Under the right rules",
    "under_rules": "under the right rules",
    "rules": "right rules",
    "verdict": "WRONG: ",
}

SENTENCES: Final = {
    # --- an instance ---------------------------------------------------------------------
    "holds": (
        "#{instance} holds {value}. $Under_rules that would be final, but this run does not follow"
        " them all."
    ),
    "free": (
        "They reported no vote[ for #{instance}], so {leader} proposed what {clients} asked for."
        " $Under_rules that is safe."
    ),
    "lower report": (
        "{acceptors} reported {value} under {number}, which is lower. $Under_rules it cannot have"
        " been chosen under that number: nobody would have proposed {best} under {higher} then."
    ),
    "had to": (
        "{leader} could not know whether {others} had accepted {value} under that number, too. If"
        " so, it was chosen. That is why the $rules make {leader} propose {value} again."
    ),
    "had to anyway": (
        "The value reported under the highest number may already be chosen, so $under_rules a"
        " leader always proposes it again."
    ),
    "no-op is safe": (
        "They reported no vote[ for #{instance}]. $Under_rules every {quorum} includes one of them,"
        " so no value was chosen[ there] under a lower number."
    ),
    "no older one": (
        "They have promised to refuse every number below {number}. $Under_rules no older proposal"
        " can be chosen[ there] later."
    ),
    "why a no-op": (
        "$Under_rules instances are applied in order: without a value[ for #{instance}], later ones"
        " would wait."
    ),
    "for ever, compacted": (
        "$Under_rules every {quorum} includes one of them, which reports {value} or calls the"
        " instance compacted."
    ),
    "for ever": (
        "$Under_rules every {quorum} includes one of them, so any leader with a higher number"
        " would find {value} and propose it again."
    ),
    "will refuse": (
        "{acceptors} {bound} a higher number after that. $Under_rules {value} gets no vote from"
        " {acceptors} under {number}."
    ),
    # --- a node --------------------------------------------------------------------------
    "until": "$Under_rules it steps down when it learns of a higher number.",
    "would take over": (
        "$Under_rules it tries to take over if it gets no heartbeat for a while, a quorum of"
        " acceptors answers its pre-vote, and none of them still hears a primary."
    ),
    "votes": (
        "{node} is an acceptor. It has promised {number} for all open instances. $Under_rules it"
        " refuses lower numbers[ there]."
    ),
    "crashed": "{node} crashed[ at {t}]. $Under_rules it keeps what it has synced.",
    "power cut": "{node} lost power[ at {t}]. $Under_rules it keeps what it has synced.",
    "all on disk": "$Under_rules a power cut now would lose nothing.",
    "nobody told": "$Under_rules an acceptor answers only once its disk has the record.",
    "on disk": "The vote has counted[ since {t}]. $Under_rules it survives a crash.",
    "another is chosen": "{other} is chosen. $Under_rules no other value can be chosen any more.",
    "promised there": (
        "It has promised {number}[ there]. $Under_rules it refuses every lower number."
    ),
    "learned by votes": (
        "{node} believes that {value} is chosen: it received votes from {acceptors}."
    ),
    "was told": "{node} believes that {value} is chosen: {other} told it.",
    "knows it": "{node} believes that {value} is chosen.",
    # --- commands, takeovers and nacks ---------------------------------------------------
    "applied once": "It was also chosen in #{again}, but had no effect[ there].",
    "one hears it": (
        "$Under_rules {leader} takes over only if a quorum of acceptors answers its pre-vote, and"
        " none of them still hears a primary. Otherwise, perhaps only its own links are cut."
    ),
    "has to catch up": (
        "{leader} had missed some values. $Under_rules it needs all of them before it can continue."
    ),
    "what a promise is": (
        "$Under_rules an acceptor that promises a number refuses all lower ones from then on, and"
        " reports what it has accepted."
    ),
    "must repeat one": (
        "$Under_rules {leader} must not propose anything but {value}[ for #{instance}]. That value"
        " may be chosen."
    ),
    "must repeat": (
        "$Under_rules {leader} must not propose anything but the value with the highest number, in"
        " every instance with a report. That value may be chosen."
    ),
    "gaps in reports": (
        "They reported no vote for {instances}. $Under_rules nothing can be chosen[ there] under"
        " a lower number, and {leader} may propose a no-op."
    ),
    "nothing reported": (
        "They reported no vote from #{first} on. $Under_rules nothing can be chosen[ there] under"
        " a lower number, and {leader} may propose any value."
    ),
    "asks higher": "$Under_rules {other} asks again under a higher number, once a nack reaches it.",
    "gives way": "$Under_rules {other} gives up {number} once a nack reaches it.",
    "cannot elect": (
        "The side with {nodes} has {acceptors}: enough for a leader that is primary already, but"
        " $under_rules a new one needs {needed}."
    ),
    "counts once": "$Under_rules the vote of an acceptor counts only once.",
    "outgrown": "{nodes} {are} bound to {promised} by now, and $under_rules must refuse {number}.",
    # --- a pending command ---------------------------------------------------------------
    "few acceptors": (
        "{count} of {total} acceptors can answer. $Under_rules a leader needs {needed}."
    ),
    "open gap": (
        "Nothing is chosen[ for #{instance}] yet. $Under_rules {leader} applies commands in order,"
        " so later ones wait for it."
    ),
    "unknown gap": (
        "{leader} does not know yet what is chosen[ for #{instance}]. $Under_rules it applies"
        " commands in order, so later ones wait for that."
    ),
    "leader gone": (
        "{leader} no longer leads. $Under_rules another leader takes over after a while without"
        " heartbeats."
    ),
    "leader cut off": (
        "{leader} leads, but reaches {count} of {total} acceptors. $Under_rules it needs {needed},"
        " and another leader takes over after a while."
    ),
    "goes on": "It is under way. $Under_rules a leader can answer it.",
    "help: wait": "$Under_rules you only have to wait.",
}

GLOSSARY: Final = {
    "accept": "To vote for a proposal. The $rules forbid that below a promised number.",
    "applied": "A leader applies chosen commands to its state; $under_rules, in order.",
    "backup": (
        "A leader that waits. $Under_rules it needs a quorum of pre-votes, and then of promises, to"
        " replace a silent primary."
    ),
    "chosen": "A quorum has accepted the value under one number. Final $under_rules.",
    "instance": "One slot in the history. $Under_rules one value is chosen for each.",
    "learned": "A leader has concluded what is chosen, from the votes or from another leader.",
    "number": "Orders proposals: 2.L1 is round 2 of leader L1.",
    "promise": "An acceptor says that it will refuse lower numbers, and reports its last vote.",
    "quorum": "Enough acceptors, usually a majority. $Under_rules quorums overlap.",
    "session": "Each client opens one first. The $rules use it to apply a command only once.",
}
