"""Sentences for questions that missing events leave open."""

from typing import Final

SENTENCES: Final = {
    "no longer leads": "{leader} no longer leads.",
    "reaches too few": "{leader} reaches {count} of {total} acceptors, and needs {needed}.",
    "events missing": "This may be incomplete: {events} not seen.",
    "instance unseen": "What happened to #{instance} was not seen. A value may be chosen[ there].",
    "value unseen": "#{instance} is decided, but its value and its votes were not seen.",
    "votes unseen": "{leader} learned {value}[ for #{instance}]. The deciding votes were not seen.",
    "outcome unseen": "Whether it is chosen was not seen.",
    "cell unseen": "What {node} holds[ for #{instance}] was not seen.",
    "status unseen": "The status of {node} was not seen. It may be up or down.",
    "failure unseen": "{node} is down. When and how that happened was not seen.",
    "admission unseen": "{node} had lost its disk. Whether a new one was admitted was not seen.",
    "role unseen": "{node} is up. Whether it leads was not seen.",
    "heartbeat unseen": "{node} does not lead. Which leader it follows was not seen.",
    "promises unseen": "{node} votes. Its latest promise was not seen.",
    "takeover unseen": "{leader} asked for promises under {number}. Part of that was not seen.",
    "cause unseen": "What it waits for was not seen.",
    "blame unseen": "A rule seems broken, but that may be a fault of the log. Mend the log first.",
}

IN_SHORT: Final = {"cause unseen": "cause not seen"}
