"""Tests a claim by experiment. It knows nothing of quorums, links or who leads.

The run is repeated up to some moment. There all faults but those of the stated cause are repaired.
The effect must still come, and must be smaller if any one fault of the cause is repaired too.
"""

from collections.abc import Iterator

from tests.trace.causes.claims import Claim, claims_of
from tests.trace.causes.experiments import TICK, Fault, Outcome, draw, run

MATTERS = 0.1
"""The seconds that a fault must add to some wait, to be part of its cause."""

COSTLY = 0.8
"""A fault that adds so many seconds to a wait must be part of some cause."""

MIN_RATIO = 1 / 3
"""A cause alone must lead to this part of the stated wait."""

SETTLE_TICKS = 4
HOLD_TICKS = 40
"""An outage lasts as long as its cause. No takeover takes that long."""

RANDOM = ("jittery", "lossy", "hostile")


def objections(seed: int) -> tuple[list[str], int]:
    """Return what is wrong with the causes that the console gives for a seed, and their count."""
    config, faults = draw(seed)
    shown = run(seed, faults)
    claims = claims_of(shown.entries, faults)
    found = [
        f"{text!r} is false: {claim}" for claim, text in claims.items() if not holds(seed, claim)
    ]
    blamed = {fault for claim in claims for fault in claim.cause}
    for fault in sorted(set(faults) - blamed):
        if (seconds := _cost(seed, fault, shown)) >= COSTLY:
            found.append(f"{fault} adds {seconds:.1f} s, and is not blamed")
    run.cache_clear()
    setting = f"{config.mode}, {config.leaders} leaders, {config.acceptors} acceptors"
    context = f"seed {seed} ({setting}, phase 2 of {config.phase2 or 'a majority'}), {faults}"
    return [f"{objection}\n  in {context}" for objection in found], len(claims)


def holds(seed: int, claim: Claim) -> bool:
    """Return whether experiments bear a claim out."""
    return any(_holds_from(seed, claim, moment) for moment in _moments(claim, draw(seed)[1]))


def _moments(claim: Claim, faults: tuple[Fault, ...]) -> list[int]:
    """Return when the cause may have begun to matter: once it was whole, or at a later change."""
    if not claim.cause:
        return []
    whole = max(fault.start for fault in claim.cause)
    over = min(fault.end for fault in claim.cause)
    changes = {tick for fault in faults for tick in (fault.start, fault.end)}
    return [whole, *sorted(tick for tick in changes if whole < tick < over)]


def _holds_from(seed: int, claim: Claim, moment: int) -> bool:
    def only(cause: frozenset[Fault]) -> Outcome:
        return run(seed, tuple(_kept(draw(seed)[1], cause, moment, claim.effect != "wait")))

    whole = only(claim.cause)
    parts = (only(claim.cause - {fault}) for fault in claim.cause)
    is_random = any(fault.kind in RANDOM for fault in claim.cause)
    match claim.effect:
        case "outage":
            return _is_stopped(whole, moment) and not any(_is_stopped(it, moment) for it in parts)
        case "takeover":
            is_needed = not any(_takes_over(it, moment) for it in parts)
            return is_random or (_takes_over(whole, moment) and is_needed)
    longest = max(seconds for tick, seconds in whole.waits.items() if tick >= moment)
    is_enough = longest >= (MATTERS if is_random else max(MATTERS, MIN_RATIO * claim.seconds))
    return is_enough and all(_gain(whole, part, moment) >= MATTERS for part in parts)


def _kept(
    faults: tuple[Fault, ...], cause: frozenset[Fault], moment: int, is_held: bool
) -> Iterator[Fault]:
    """Yield the faults of a cause, and what others have happened before `moment`."""
    for fault in faults:
        if fault in cause:
            yield fault._replace(end=moment + HOLD_TICKS) if is_held else fault
        elif fault.start < moment - SETTLE_TICKS:
            yield fault._replace(end=min(fault.end, moment - SETTLE_TICKS))


def _is_stopped(outcome: Outcome, moment: int) -> bool:
    return outcome.waits.get(moment + 1, 0.0) >= (HOLD_TICKS - 2) * TICK


def _takes_over(outcome: Outcome, moment: int) -> bool:
    return any(tick > moment for tick in outcome.takeovers)


def _gain(with_it: Outcome, without: Outcome, first_tick: int) -> float:
    """Return the most that a fault adds to the wait of any command from `first_tick` on."""
    waits = {tick: seconds for tick, seconds in with_it.waits.items() if tick >= first_tick}
    return max(seconds - without.waits.get(tick, 0.0) for tick, seconds in waits.items())


def _cost(seed: int, fault: Fault, shown: Outcome) -> float:
    """Return the most that a fault adds to a wait that is largely its own, and not chance's."""
    others = tuple(it for it in draw(seed)[1] if it != fault)
    chance = [it for it in others if it.kind in RANDOM]
    without = run(seed, others).waits
    gains = [0.0]
    for tick, seconds in shown.waits.items():
        nearby = range(tick - SETTLE_TICKS, tick + SETTLE_TICKS + 1)  # a sync may just be missed
        gain = seconds - max(without.get(other, 0.0) for other in nearby)
        is_steady = not any(tick < it.end and it.start <= tick + seconds / TICK for it in chance)
        if is_steady and gain >= MIN_RATIO * seconds:
            gains.append(gain)
    return max(gains)
