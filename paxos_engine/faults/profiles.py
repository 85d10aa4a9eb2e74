"""The fault parameters of a link (delay, loss, duplication, reordering), and their presets."""

import random
from dataclasses import dataclass, fields, replace
from typing import Any, Final

DISTRIBUTIONS: Final = ("fixed", "uniform", "exponential", "pareto")

MAX_DELAY: Final = 60.0
"""The longest delay, in seconds; a longer one is as good as a loss."""


@dataclass(frozen=True, slots=True)
class LinkFaults:
    """The faults of a link.

    Args:
        delay: the distribution's scale in seconds: the delay itself (fixed), the maximum
            (uniform), the mean (exponential) or the minimum (pareto, a heavy tail).
        distribution: fixed, uniform, exponential or pareto.
        longest: the cap on a drawn delay, in seconds; a reordered copy waits `gap` more.
        loss: the probability that a datagram is dropped.
        duplicate: the probability that a datagram is sent twice.
        reorder: the probability that a datagram is held back, so that later ones overtake it.
        gap: the extra delay of a reordered datagram, in seconds.

    Raises:
        ValueError: a value is out of range.
    """

    delay: float = 0.0
    distribution: str = "fixed"
    longest: float = MAX_DELAY
    loss: float = 0.0
    duplicate: float = 0.0
    reorder: float = 0.0
    gap: float = 0.05

    def __post_init__(self) -> None:
        if self.distribution not in DISTRIBUTIONS:
            choices = ", ".join(DISTRIBUTIONS)
            raise ValueError(f"distribution is {self.distribution!r}: choose one of {choices}")
        for name in ("loss", "duplicate", "reorder"):
            if not _within(getattr(self, name), 1):
                raise ValueError(f"{name} is {getattr(self, name)!r}: give a probability, 0 to 1")
        for name in ("delay", "longest", "gap"):
            if not _within(getattr(self, name), MAX_DELAY):
                raise ValueError(
                    f"{name} is {getattr(self, name)!r}: give seconds, 0 to {MAX_DELAY:g}"
                )

    def draw_delay(self, rng: random.Random) -> float:
        """Draw a delay, in seconds, from the distribution."""
        if self.delay == 0:
            return 0.0
        match self.distribution:
            case "uniform":
                drawn = rng.uniform(0.0, self.delay)
            case "exponential":
                drawn = rng.expovariate(1.0 / self.delay)
            case "pareto":
                drawn = self.delay * rng.paretovariate(1.5)
            case _:
                drawn = self.delay
        return min(drawn, self.longest)

    def describe(self) -> str:
        """Return the faults as one line; "perfect" if there are none."""
        parts = []
        if self.delay:
            parts.append(f"{self.distribution} delay {self.delay * 1000:g} ms")
        for name in ("loss", "duplicate", "reorder"):
            if getattr(self, name):
                parts.append(f"{name} {getattr(self, name) * 100:g} %")
        return ", ".join(parts) or "perfect"

    def to_dict(self) -> dict[str, Any]:
        """Return the fields that differ from those of a perfect link."""
        ours = {name: getattr(self, name) for name in _DEFAULTS}
        return {name: value for name, value in ours.items() if value != _DEFAULTS[name]}

    @classmethod
    def from_dict(cls, raw: dict[str, Any]) -> LinkFaults:
        """Parse the output of `to_dict`; raise ValueError if it is invalid."""
        if not isinstance(raw, dict):
            raise ValueError("the faults of a link are not a table of names and values")
        unknown = set(raw) - set(_DEFAULTS)
        if unknown:
            raise ValueError(f"unknown fault {sorted(map(str, unknown))[0]!r}")
        return replace(cls(), **raw)


def describe_delay(faults: LinkFaults) -> str:
    """Return the range of a link's delays, with reordering, as in "10-380 ms"; "" for none."""
    scale = min(faults.delay, faults.longest)
    shortest = scale if faults.distribution in ("fixed", "pareto") else 0.0
    longest = (
        faults.longest if scale and faults.distribution in ("exponential", "pareto") else scale
    )
    if faults.reorder:
        longest += faults.gap
    if not longest:
        return ""
    start = f"{shortest * 1000:g}-" if shortest < longest else ""
    return f"{start}{longest * 1000:g} ms"


def _within(value: object, maximum: float) -> bool:
    return type(value) in (int, float) and 0 <= value <= maximum  # type: ignore[operator]


_DEFAULTS: Final = {field.name: field.default for field in fields(LinkFaults)}

PERFECT: Final = LinkFaults()

PROFILES: Final[dict[str, LinkFaults]] = {
    "calm": PERFECT,
    "jittery": LinkFaults(delay=0.03, distribution="uniform", reorder=0.1, gap=0.04),
    "lossy": LinkFaults(delay=0.01, distribution="uniform", loss=0.15, duplicate=0.05),
    "hostile": LinkFaults(
        delay=0.01,
        distribution="pareto",
        longest=0.3,
        loss=0.18,
        duplicate=0.1,
        reorder=0.15,
        gap=0.08,
    ),
}
"""The presets, from a perfect network to one with every UDP fault at an exaggerated rate."""
