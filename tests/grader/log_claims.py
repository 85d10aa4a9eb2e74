"""Checks what the report of a log claims against the steps that it shows, by their text alone."""

import re

NUMBER = r"(\(-?\d+, -?\d+\)|-?\d+)"
ANSWERS = {"vote": "accepted", "promise": "promise"}


def false_claims(counterexample):
    """Return the parts of a cause that the counterexample from `--json` does not bear out."""
    wrong = []
    for pattern, holds in CLAIMS.items():
        for claim in re.finditer(pattern, counterexample["detail"]):
            if not holds(counterexample, *claim.groups()):
                wrong.append(claim[0])
    if (breach := counterexample["breach"]) and not breaks_in_its_slot(counterexample, breach):
        wrong.append(f"the breach {breach}")
    return wrong


def own_steps(counterexample):
    return [step for step in counterexample["steps"] if step["node"] == counterexample["node"]]


def sends(step):
    return [send["text"] for send in step["sends"]]


def answers(counterexample, noun, number=None, until=None):
    """Return the sender and the number of each answer, and the node's own number at that time."""
    found = []
    current = None
    for step in own_steps(counterexample):
        got = re.match(rf"gets {ANSWERS[noun]} {NUMBER}.* from (A\d)", step["event"])
        if got and number in (None, got[1]) and step["step"] <= (until or step["step"]):
            found.append((got[2], got[1], current))
        for request in re.findall(rf"sends (?:prepare|accept) {NUMBER}", " ".join(sends(step))):
            current = request
    return found


def is_stale(counterexample, noun, sender, number):
    got = answers(counterexample, noun, number)
    return any(name == sender and current != number for name, _, current in got)


def is_repeated(counterexample, noun, sender):
    got = [(name, number) for name, number, _ in answers(counterexample, noun) if name == sender]
    return len(set(got)) < len(got)


def has_so_few(counterexample, count, noun, number):
    got = answers(counterexample, noun, number, until=counterexample["breach"]["step"])
    return len({sender for sender, _, _ in got}) == int(count or 0)


def proposes(counterexample, command, slot, number):
    return f"sends accept {number} #{slot} {command}" in sends(
        counterexample["steps"][counterexample["step"] - 1]
    )


def applies(counterexample, command):
    return any(f"applies {command}" in sends(step) for step in own_steps(counterexample))


def has_reported(counterexample, sender, command, number):
    events = [step["event"] for step in own_steps(counterexample)]
    return any(f"{number} {command}" in event and f"from {sender}" in event for event in events)


def crashes(counterexample, step):
    return counterexample["steps"][int(step) - 1]["event"] == "crashes and restarts"


def is_open(counterexample, slot):
    return not any(
        entry["chosen"] for entry in counterexample["slots"] if entry["slot"] == int(slot)
    )


def breaks_in_its_slot(counterexample, breach):
    step = counterexample["steps"][breach["step"] - 1]
    slots = [entry["slot"] for entry in counterexample["slots"]]
    return bool(step["sends"] and step["lines"]) and breach.get("slot") in (None, 1, *slots)


CLAIMS = {
    rf"counts the (vote|promise) of (A\d) for {NUMBER}": is_stale,
    r"counts the (vote|promise) of (A\d) twice": is_repeated,
    rf"with (?:only (\d)|no) (vote|promise)s? for {NUMBER}": has_so_few,
    rf"proposes (?:the )?(\S+) for slot (\d+) under {NUMBER}": proposes,
    r"(?<!never )applies ([A-Z])\b": applies,
    rf"(A\d) has reported (?:the )?(\S+) under {NUMBER}": has_reported,
    r"crash in step (\d+)": crashes,
    r"nothing is chosen in slot (\d+)": is_open,
}
