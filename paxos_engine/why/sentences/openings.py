"""Sentence templates for the opening of an explanation: the selected event itself."""

from typing import Final

SENTENCES: Final = {
    # --- who sent what to whom -----------------------------------------------------------
    "sends": "{senders} {send} {noun} to {receivers}: {contents}.",
    "reaches it": "{Noun} from {senders} {reach} {receivers}: {contents}.",
    "reaches late": "{Noun} from {senders} {reach} {receivers} late: {contents}.",
    "reaches again": "{Noun} from {senders} {reach} {receivers} again: {contents}.",
    "loses": "{Noun} from {senders} to {receivers} is lost: {contents}.",
    "delays": "{Noun} from {senders} to {receivers} is delayed: {contents}.",
    "duplicates": "{Noun} from {senders} to {receivers} is duplicated: {contents}.",
    "drops": "{Noun} from {senders} to {receivers} is dropped as invalid: {contents}.",
    "sends later": "Later in this row, {senders} {send} {noun} to {receivers}: {contents}.",
    "reaches later": "Later in this row, {noun} from {senders} {reach} {receivers}: {contents}.",
    "other messages": "The row has {messages}.",
    "row is narrowed": "The row leaves out the other commands that these messages carry.",
    "row is full": "The row stands for more messages than it has kept.",
    # --- what became of it ---------------------------------------------------------------
    "arrived": "{which} arrived[{after}]{detail}.",
    "arrived late": "{which} arrived late[{late_by}]{detail}.",
    "arrived again": "{which} arrived {detail}: the network duplicated {it}.",
    "second copy": "{which} had arrived before: the network delivered a duplicate[{since_sent}].",
    "overtaken": "{which} {was} overtaken by {detail}.",
    "not arrived": "{which} {are} in flight{detail}.",
    "still delayed": "{which} {are} in flight: the network delays {it}[{by}].",
    "will arrive": "{which} {are} in flight, and will arrive[{after}]{detail}.",
    "will arrive late": "{which} {are} in flight, and will arrive late[{late_by}]{detail}.",
    "will be lost": "{which} {are} in flight, and will be lost{detail}.",
    "fate unknown": "{which} {was} not seen to arrive.",
    "user loses": "The user loses all messages that are in flight, such as this one.",
    "message lost": "{which} {was} lost{detail}.",
    "message duplicated": "{which} {was} duplicated by the network.",
    "copy lost": "{which} had a copy that was lost{detail}.",
    "message refused": "{which} {was} dropped as invalid: {detail}.",
    "sent again": "{which} repeat{s} what was sent before{detail}.",
    "partly sent again": "{which} repeat{s} some of what was sent before{detail}.",
    "earlier one lost": "{which} follow{s} an earlier attempt that was lost.",
    # --- what that changed ---------------------------------------------------------------
    "then promised": "{nodes} then promised {number}.",
    "then voted": "{nodes} then voted for {values}[ in {instances}].",
    "then refused": "{nodes} then refused {number}, because {they} had {bound} {promised}.",
    "then led": "{nodes} then finished phase 1[, and became primary].",
    "then proposed": "{nodes} then proposed {values}[ for {instances}].",
    "then learned": "{nodes} then concluded that {values} {are} chosen[ for {instances}].",
    "then gave way": "{nodes} then gave way to {number}.",
    "then answered": "{nodes} then stopped waiting for {answers}.",
    "then asked": "{nodes} then asked {leader}.",
    "then admitted": "{nodes} was then admitted.",
    "then had a snapshot": "{nodes} then {verb} a snapshot up to #{last}.",
    "learned nothing": "{nodes} learned no new value from that.",
    "counts once": "The vote of an acceptor counts only once, however often it arrives.",
    "outgrown": "{nodes} {are} bound to {promised} by now, and must refuse {number}.",
    # --- other events --------------------------------------------------------------------
    "begins phase 1": "{node} begins phase 1 under {number}[, {range}].",
    "promises": "{node} promises {number}[ {range}], and reports {reports}.",
    "finishes phase 1": "{node} finishes phase 1 under {number}[, and becomes primary].",
    "makes a proposal": "{node} proposes {value}[ for #{instance}] under {number}.",
    "casts a vote": "{node} votes for {value}[ in #{instance}] under {number}.",
    "completes a quorum": (
        "The vote of {node} completes a quorum[ for #{instance}] under {number}: {voters}."
    ),
    "rejects": "{node} refuses {number}[ for #{instance}].",
    "learns": "{node} concludes that {value} is chosen[ for #{instance}].",
    "applies": "{node} {what}.",
    "restarts": "{node} {what}.",
    "timer ran out": "A timer of {node} runs out: {timers}.",
    "misses": "{node} finds that it misses {instances}.",
    "fetched values": (
        "{node} had missed {instances}, and fetched {it} from {peers}, without a new vote."
    ),
    "fetched a snapshot": (
        "{node} had missed {instances}, and fetched a snapshot of another leader's state instead."
    ),
    "network steps": "The network changed in {count} steps at once: {steps}.",
    "was away for": "It had been away for {seconds}.",
    "event": "{node} {what}.",
    # --- a move of the lab that has no message -------------------------------------------
    "move claims": "With this move, {text}.",
    "move waits": "With this move, you wait {text}.",
}
