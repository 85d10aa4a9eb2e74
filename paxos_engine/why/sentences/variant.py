"""The wording of sentences for a user's variant, which may be safe.

A departure from a built-in rule is reported as a fact, without the danger that the rule prevents.
If harm came of it, the sentences about that harm say so.
"""

from typing import Final

SENTENCES: Final = {
    "holds": "#{instance} holds {value}.",
    "holds now": "#{instance} holds {value}. The variant departed from a built-in rule[ there].",
    "ignored": (
        "{leader} proposed {value} under {higher}, though {acceptors} had reported {other} under"
        " {number}, the highest number reported."
    ),
    "too few promises": (
        "{leader} proposed {value} under {number} with {count} of {needed} promises."
    ),
    "same number": (
        "{leader} proposed {value} under {number}, but had already proposed {other} under the same"
        " number."
    ),
    "went back": (
        "{acceptor} accepted {value} under {number}, though it had accepted {other} under"
        " {promised}."
    ),
    "learned too early": (
        "{leader} treated {value} as chosen after votes from {acceptors}: {count} of {needed}."
    ),
    "learned of itself": "{leader} treated {value} as chosen without a single vote.",
    "answered too early": "{acceptors} sent {leader} a vote for {value} before it was on disk.",
    "answered from here": (
        "{client} got an answer to {value} from the state after #{instance}, before {value} itself"
        " was chosen."
    ),
    "number used before": "{leader} had already used {number}[ at {t}].",
}

TEXTBOOK: Final = {
    "holds": "{value} is chosen.",
    "holds now": "{value} is chosen. The variant departed from a built-in rule.",
}
