"""A high-water mark for rounds or instances that each message can raise by a bounded step.

An authentic, well-formed message can still carry an absurd number: round 2^40 - 1, or 10^12 chosen
instances. Acting on it would exhaust the number space, or make a node compact or wait for instances
that do not exist. But a node that was down for long sees large jumps that are real. So each message
raises the watermark by at most one step: a single bad message has little effect, and a number that
peers keep repeating is soon admitted.
"""

from typing import Final

MAX_INSTANCE_JUMP: Final = 65_536
"""How far beyond its sender's chosen prefix an instance may lie, in instances: a forged or
confused accept for instance 10^12 must not make a leader fill 10^12 gaps."""

MAX_ROUND_JUMP: Final = 2**20
"""The maximum distance of a new round above the highest round seen.

Exhausting the 2^40 rounds then takes a million forged messages instead of one.
"""


class BoundedWatermark:
    """The highest round, or instance, that a node considers plausible.

    Args:
        step: the maximum increase per message.
    """

    __slots__ = ("highest", "step")

    def __init__(self, step: int) -> None:
        self.highest = 0
        self.step = step

    def raise_to(self, number: int) -> None:
        """Raise the watermark to a trusted, local `number`, without the step limit."""
        if number > self.highest:
            self.highest = number

    def advance(self, claim: int) -> int:
        """Move at most one step towards the untrusted `claim`; return the clamped claim."""
        if claim <= self.highest:
            return claim
        self.highest = min(claim, self.highest + self.step)
        return self.highest

    def admit(self, claim: int) -> bool:
        """Advance towards the untrusted `claim`; return whether the watermark now covers it."""
        return claim <= self.highest or self.advance(claim) == claim
