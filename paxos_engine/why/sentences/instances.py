"""Sentence templates for instances: chosen values, missing votes and the effects of breaches."""

from typing import Final

SENTENCES: Final = {
    # --- status --------------------------------------------------------------------------
    "holds": "#{instance} holds {value}, and can never hold anything else.",
    "holds now": "#{instance} holds {value}, but a rule was broken[ there].",
    "two values": "#{instance} has two chosen values, {first} and {second}. Agreement is broken.",
    "leaders differ": (
        "{leader} believes that #{instance} holds {value}, and {other} that it holds {another}."
        " Agreement is broken."
    ),
    "voted on": (
        "#{instance} is open: under {number}, {value} has {count} of the {needed} votes that it"
        " needs."
    ),
    "proposed only": (
        "#{instance} is open: {leader} has proposed {value} under {number}, and has no vote under"
        " that number yet."
    ),
    "untouched": "#{instance} is empty: nobody has proposed anything for it yet.",
    "gap": "#{instance} is a gap: later instances are chosen, but nothing was proposed for it.",
    "too old": "#{instance} was decided before the earliest event that is available here.",
    "kept in part": "The events that show why {value} was proposed are not available here.",
    # --- why a value was proposed --------------------------------------------------------
    "quorum promised": (
        "{leader} asked for promises under {number}, and heard {acceptors}: a quorum."
    ),
    "free": (
        "They had accepted nothing[ for #{instance}], so nothing was chosen[ there] under a lower"
        " number: {leader} was free to propose what {clients} asked for."
    ),
    "highest report": "{acceptors} reported {value}, accepted under {number}.",
    "highest of several": (
        "{acceptors} reported {value}, accepted under {number}: the highest number reported."
    ),
    "lower report": (
        "{acceptors} reported {value} under {number}, which is lower. It cannot have been chosen"
        " under that number: otherwise the promises for {higher} would have reported it, and nobody"
        " would have proposed {best}."
    ),
    "had to": (
        "{leader} could not know whether {others} had accepted {value} under that number, too. If"
        " so, it was chosen. That is why {leader} had to propose {value} again."
    ),
    "had to anyway": (
        "The value reported under the highest number may already be chosen, so a leader always"
        " proposes it again."
    ),
    "chosen indeed": "In fact it had been chosen under {number}[, at {t}].",
    "not chosen then": "In fact it got only {count} of the {needed} votes needed under {number}.",
    # --- why a no-op is safe -------------------------------------------------------------
    "no-op is safe": (
        "They had accepted nothing[ for #{instance}]. Every {quorum} includes one of them, so no"
        " value was chosen[ there] under a lower number."
    ),
    "no older one": (
        "They have promised to refuse every number below {number}. So no older proposal can be"
        " chosen[ there] later, and the no-op replaces nothing."
    ),
    "why a no-op": (
        "Instances are applied in order: without a value[ for #{instance}], later ones would wait."
    ),
    # --- why it is chosen ----------------------------------------------------------------
    "voters": "{acceptors} accepted {value} under {number}: {count} of {total}, a quorum.",
    "chosen since": (
        "{acceptors} accepted {value} under {number}. It has been chosen[ since {t}], when {needed}"
        " of {total} had it on disk."
    ),
    "for ever": (
        "Every {quorum} includes one of them, so any leader with a higher number finds {value} and"
        " has to propose it again."
    ),
    "for ever, compacted": (
        "Every {quorum} includes one of them, which reports {value} or calls the instance"
        " compacted. So no leader with a higher number can propose another value."
    ),
    "so did": "{leader} did that under {number}, after {acceptors} reported {value}.",
    "never enough": (
        "{acceptors} accepted {value} under {number}. That was {count} of the {needed} votes that"
        " it needed, so it was not chosen under that number."
    ),
    "turned down": "{acceptors} had {bound} a higher number, and refused {value} under {number}.",
    "known": "{leaders} learned it.",
    "unknown": "No leader has learned it yet.",
    "done before": "{value} was already applied in #{earlier}, so it has no effect here.",
    "early": (
        "{value} has no effect here, because an earlier command of {client} is missing. It takes"
        " effect only if it is chosen again."
    ),
    "several early": (
        "{count} of its commands have no effect here, because earlier ones are missing. They take"
        " effect only if they are chosen again."
    ),
    # --- what an open instance lacks -----------------------------------------------------
    "votes so far": "{acceptors} accepted {value} under {number}.",
    "other numbers": (
        "{acceptors} accepted {value} too, but not under {number}. Votes add up only under one"
        " number."
    ),
    "vote unsynced": "{acceptors} accepted {value}, which is not on disk yet and does not count.",
    "away from it": "{acceptors} cannot vote now (down or paused).",
    "will refuse": "{acceptors} {bound} a higher number after that, and must refuse {value}.",
    "accepts blocked": "The network keeps {leader}'s accepts from reaching {acceptors}.",
    "can still vote": "{acceptors} can still vote for {value}.",
    # --- what a breach led to ------------------------------------------------------------
    "relied on": (
        "{leader} relied on that promise when it proposed {value}. The late vote let {other} be"
        " chosen, too."
    ),
    "had forgotten": "{node} had forgotten that when it restarted[ at {t}].",
    "had dropped": "It had dropped #{instance} as decided, and did not say so.",
    "not told": "So {leader} did not know of {other}, and proposed {value}.",
}
