"""The wording of sentences for the user's own Paxos, of which only the messages are known.

It may be correct in another style, so a departure from the built-in rules is not called wrong.
"""

from typing import Final

SENTENCES: Final = {
    "holds": "{value} is chosen. In a correct Paxos that is final.",
    "holds now": "{value} is chosen. In a correct Paxos that is final.",
    "free": "They reported no vote, and {leader} proposed {value}.",
    "prepares": "{leader} has asked for promises under {number}, and has not proposed since.",
    "follows nobody": "{leader} is a leader. It has sent no request since it started.",
    "does not lead": "{leader} is a leader. It has sent no request since it started.",
    "would take over": "You decide when it times out.",
    "promise too late": "{acceptors} promised, but that reached {leader} after it had moved on.",
    "turned down": "{acceptors} refused {value} under {number}.",
    "refused": "{acceptor} answers {number} with a nack that names {promised} as promised.",
    "then refused": "{nodes} then refused {number}, and named {promised} as promised.",
    "has refused": "It has refused {refused}, and named {promised} as promised.",
    "why refuse": "The built-in Paxos refuses lower numbers, so that its reports stay true.",
    "both are chosen": "A quorum has accepted it under one number, so it is chosen. So is {other}.",
    "knows nothing": "{node} has not called node.learn since it started.",
    "proposed once": "{node} proposed {value} under {number}, and has not called node.learn since.",
    "all on disk": "A crash keeps only what your code has saved.",
    "not on disk": "A crash keeps only what your code has saved.",
    "learns again": "A crash keeps only what your code has saved.",
    "on disk": "The vote counts. Your code has to remember it after a crash.",
}

TERMS: Final = {
    "Under_rules": "In the built-in Paxos",
    "under_rules": "in the built-in Paxos",
    "rules": "built-in rules",
    "verdict": "Unlike in the built-in Paxos, ",
}
