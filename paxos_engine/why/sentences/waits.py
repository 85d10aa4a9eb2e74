"""Sentence templates for pending commands: causes, in long and short form, and remedies."""

from typing import Final

CAUSES: Final = {
    # --- unavailable nodes ---------------------------------------------------------------
    "few acceptors": (
        "{count} of {total} acceptors can answer, and a leader needs {needed}.",
        "{count} of {total} acceptors up, {needed} needed",
    ),
    "no leader": ("No leader is up, so nobody can propose anything.", "no leader is up"),
    "no admitted leader": (
        "No leader that is up may lead: a new disk must be admitted first.",
        "no leader may lead",
    ),
    # --- compaction and gaps -------------------------------------------------------------
    "full logs": (
        "The logs are full: nothing can be dropped from them without a snapshot from {leaders}.",
        "the logs are full, and wait for {leaders}: bring {them} back, or write {them} off",
    ),
    "full for now": (
        "The logs are full: nothing can be dropped from them until {leaders} can take a snapshot.",
        "the logs are full until there is a new snapshot of {leaders}",
    ),
    "full and cut off": (
        "The logs are full: nothing can be dropped from them without a snapshot from {leaders}, and"
        " the network cuts {leaders} off.",
        "the logs are full, and wait for {leaders}, which the network cuts off",
    ),
    "one may have": (
        "The acceptors have dropped the history up to #{last}, and no leader that is up has all of"
        " it. {leader} may have it.",
        "{leader} may have the history up to #{last}: bring {leader} back",
    ),
    "out of reach": (
        "The acceptors have dropped the history up to #{last}. {leader} has it, but is cut off from"
        " the leaders that could take over.",
        "only {leader} has the history up to #{last}, and is cut off",
    ),
    "lost": (
        "The history up to #{last} is lost with {leaders}: the acceptors have dropped it, and"
        " every leader that had it is gone for good.",
        "the history up to #{last} is lost with {leaders}",
    ),
    "open gap": (
        "Nothing is chosen[ for #{instance}] yet. {leader} applies commands in order, so later ones"
        " wait for it.",
        "#{instance} is open, and later ones wait for it",
    ),
    "unknown gap": (
        "{leader} does not know yet what is chosen[ for #{instance}]. It applies commands in order,"
        " so later ones wait for that.",
        "#{instance} is not known to {leader}, and later ones wait for it",
    ),
    # --- the network, and disks ----------------------------------------------------------
    "cut off": (
        "{leader} reaches {count} of {total} acceptors, and needs {needed}. No other leader reaches"
        " enough of them either.",
        "{leader} reaches {count} of {total} acceptors, {needed} needed",
    ),
    "client down": ("{client} is not running, so it gets no answer.", "{client} is not running"),
    "client alone": ("{client} reaches no leader.", "{client} reaches no leader"),
    "client astray": (
        "{client} reaches only {leaders}, with no route from there to {leader} and back.",
        "{client} does not reach {leader}",
    ),
    "slow disks": (
        "The disks are slow at {nodes}: a sync takes up to {seconds}.",
        "slow disks, {seconds} for each sync",
    ),
    "lossy": (
        "The network loses {percent}% of messages, and they have to be sent again.",
        "the network loses {percent}% of messages",
    ),
    "unreliable": (
        "The network delays messages by {delay}, duplicates {duplicated}% and loses {percent}%."
        " Lost ones have to be sent again.",
        "network delays, {percent}% loss, {duplicated}% duplicates",
    ),
    "slow network": (
        "The network delays messages by about {seconds}, and a command needs several in a row.",
        "the network delays messages by about {seconds}",
    ),
    "narrow links": (
        "Each host can send only {rate}, and messages wait in its queue.",
        "messages queue on links of {rate}",
    ),
    # --- leading -------------------------------------------------------------------------
    "duel": (
        "{leaders} outbid each other, so nobody leads for long: rounds {first} to {last} in"
        " {seconds}.",
        "{leaders} outbid each other, rounds {first} to {last} in {seconds}",
    ),
    "claim": (
        "Nobody leads yet: {leader} asks for promises under {number}.",
        "nobody leads yet, {leader} asks for promises",
    ),
    "nobody yet": (
        "Nobody has led yet. A leader asks for promises when it has heard no other for a while.",
        "nobody leads yet",
    ),
    "leader gone": (
        "{leader} no longer leads. Another leader takes over after a while without heartbeats.",
        "{leader} no longer leads, and nobody has taken over yet",
    ),
    "leader cut off": (
        "{leader} leads, but reaches {count} of {total} acceptors, and needs {needed}. Another"
        " leader takes over after a while without heartbeats.",
        "{leader} is cut off, and nobody has taken over yet",
    ),
    "hindered": ("It waits because {deeds}.", "{deeds}"),
    "goes on": ("It is under way, and a leader can answer it.", "under way"),
}
"""Cause -> (full sentence, short form for the status line)."""

SENTENCES: Final = {
    **{kind: full for kind, (full, _) in CAUSES.items()},
    "network totals": (
        "So far this run has had {delays}, {duplicates} and {losses}, heartbeats included."
    ),
    "waited because": "It waited {seconds} because {faults}.",
    "whole cause": "The cause: {faults}.",
    "away": "{nodes} cannot answer ({standing}).",
    "reaches": "{leader} reaches {acceptors}.",
    # --- causes that end with the wait ---------------------------------------------------
    "past full for now": "The logs were full, and waited for a snapshot from {leaders}.",
    "past open gap": "Nothing was chosen[ for #{instance}] yet, and later commands waited for it.",
    "past unknown gap": (
        "{leader} did not know yet what was chosen[ for #{instance}], and later commands waited."
    ),
    "past hindered": "It waited because {deeds}.",
    "past duel": "{leaders} had outbid each other: rounds {first} to {last} in {seconds}.",
    "past claim": "Nobody led yet: {leader} was asking for promises under {number}.",
    "past nobody yet": "Nobody had led yet.",
    "past leader gone": "{leader} no longer led, and nobody had taken over yet.",
    "past leader cut off": "{leader} reached {count} of {total} acceptors, and needed {needed}.",
    # --- remedies ------------------------------------------------------------------------
    "help: recover": "Bring {nodes} back.",
    "help: resume": "Resume {nodes}.",
    "help: write off": "Write {nodes} off: then nothing waits for a snapshot of {nodes}.",
    "help: heal": "Heal the network.",
    "help: calm": "Turn the network faults off.",
    "help: widen": "Give the links more bandwidth, or submit less.",
    "help: fast disks": "Make the disks fast again.",
    "help: fill gaps": "Fill the gaps now.",
    "help: fail": "Wait until one of them wins, or fail {nodes} so that the other can finish.",
    "help: wait": "You only have to wait.",
    "no help": "Nothing helps: too much is gone for good. No value can be chosen here any more.",
}

IN_SHORT: Final = {
    **{kind: short for kind, (_, short) in CAUSES.items()},
    "kept": "logs wait for a snapshot of {leaders}: {kept} of {most} kept",
}
