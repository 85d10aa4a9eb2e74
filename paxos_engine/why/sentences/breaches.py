"""Sentence templates for steps that break a rule. `Wording` puts the verdict before each."""

from typing import Final

SENTENCES: Final = {
    "ignored": (
        "{leader} proposed {value} under {higher}, though {acceptors} had reported {other} under"
        " {number}, the highest number reported. So {other} may have been chosen, and {leader} had"
        " to propose it again."
    ),
    "too few promises": (
        "{leader} proposed {value} under {number} with {count} of the {needed} promises that it"
        " needs. Others may have accepted something else."
    ),
    "old promise": (
        "{leader} proposed {value} under {number}, relying on a promise that {acceptor} had lost"
        " with its old disk."
    ),
    "same number": (
        "{leader} proposed {value} under {number}, but had already proposed {other} under the same"
        " number. Votes for one value now count for the other."
    ),
    "broke promise": (
        "{acceptor} accepted {value} under {number}, though it had promised to refuse every number"
        " below {promised}."
    ),
    "went back": (
        "{acceptor} accepted {value} under {number}, though it had accepted {other} under"
        " {promised}. Accepting a number also promises it."
    ),
    "refused wrongly": (
        "{acceptor} refused {number}, though it had promised no higher number than {promised}."
    ),
    "kept back": (
        "{acceptor} promised {promised} and did not report {value}, which it had accepted under"
        " {number}."
    ),
    "learned too early": (
        "{leader} treated {value} as chosen after votes from {acceptors}: {count} of the {needed}"
        " that it needs."
    ),
    "learned of itself": (
        "{leader} treated {value} as chosen without a single vote. An acceptor may have accepted"
        " another value."
    ),
    "answered too early": (
        "{acceptors} sent {leader} a vote for {value} before it was on disk. A power cut can erase"
        " that vote."
    ),
    "mistook votes": (
        "{leader} learned {value}, but {acceptors} had voted for another value. A vote names only"
        " its number, and {number} was used for both."
    ),
    "applied too early": (
        "{leader} applied {value}[ in #{instance}] without knowing what is chosen[ there]."
    ),
    "applied twice": "{leader} applied {value} again. It had already applied it in #{earlier}.",
    "applied after a later one": (
        "{leader} applied {value} after {other} in #{earlier}, though {client} had asked for the"
        " order of submission."
    ),
    "never applied": "{leader} skipped {value} as a duplicate, though it had never been applied.",
    "answered from here": (
        "{client} got an answer to {value} from the state after #{instance}, before {value} itself"
        " was chosen. That answer ignores everything chosen after #{instance}."
    ),
    "led too early": (
        "it became primary with promises from only {acceptors}: {count} of the {needed} that it"
        " needs."
    ),
    "forgot promise": "{node} had promised {number}, and forgot that when it restarted[ at {t}].",
    "number used before": (
        "{leader} had already used {number}[ at {t}]. The old promises count again, but do not"
        " report what was accepted since."
    ),
}
