"""What an explanation says about chosen values agrees with the checker, while leaders compete.

The oracle checks what each kind of sentence is meant to say. This test reads the words.
"""

import contextlib
import random
import re
from collections.abc import Callable, Iterator, Mapping
from typing import Any, Final, NamedTuple

import pytest

from paxos_engine.lab import Lab, LabError
from paxos_engine.roles.values import ProposalNumber, Value
from paxos_engine.why.event import without_opening
from tests.tui.lessons import COURSE
from tests.why.sweep import explanations, moment_of
from tests.work_budget import seeds

MOVES: Final = 60
MOVES_BETWEEN_CHECKS: Final = 15


class Truth(NamedTuple):
    """The fields of a sentence, and what the checker has seen chosen in one of its instances."""

    said: Mapping[str, Any]
    number: ProposalNumber | None
    value: Value | None

    def is_open(self) -> bool:
        return self.number is None

    def is_open_below(self) -> bool:
        return self.number is None or self.number >= self.said["number"]

    def has_other_number(self) -> bool:
        return self.number != self.said["number"]

    def has_value(self) -> bool:
        return self.value == self.said["value"]

    def lacks_value(self) -> bool:
        return self.value != self.said["value"]

    def has_rival(self) -> bool:
        return self.value == self.said["other"] != self.said["value"]


CLAIMS: Final[dict[str, Callable[[Truth], bool]]] = {
    r"no (older proposal|lower number) .*chosen": Truth.is_open_below,
    r"(nothing|no value) .*chosen( there)? under a lower number": Truth.is_open_below,
    r"([Nn]othing|no value) (is|was|had been) chosen": Truth.is_open,
    r"is (open|empty|a gap)|not chosen yet": Truth.is_open,
    r"(not|cannot have been) chosen under that number": Truth.has_other_number,
    r"(not|cannot have been) chosen": Truth.lacks_value,
    r"no longer be chosen, because": Truth.has_rival,
    r"holds|(is|has been|had been|was also) chosen": Truth.has_value,
}
"""The first pattern that a sentence has decides what it claims."""

NO_CLAIM: Final = re.compile(
    r"may (already )?be chosen|If so, it was chosen|(what|whether it|which value) (is|was) chosen"
    r"|whether it has a chosen value"
    r"|A value is chosen when|wants .* to be chosen|learn the chosen values"
)
ABOUT_CHOICE: Final = re.compile(r"chosen|#\d+ (holds|is open|is empty|is a gap)")


def contest(lab: Lab, rng: random.Random) -> Iterator[Lab]:
    """Let leaders compete, each with spells in which only its messages move. Yield at intervals."""
    leaders = lab.config.leader_names
    leader = leaders[0]
    for count in range(1, MOVES + 1):
        if rng.random() < 0.2:
            leader = rng.choice(leaders)
        held = [message for choice in lab.choices() for message in choice.messages]
        own = [one for one in held if leader in (one.envelope.sender, one.envelope.to)]
        move = rng.choice([f"claim {leader}", f"submit v{count} at {leader}"])
        if own and rng.random() < 0.93:
            move = rng.choice(own).move("lose" if rng.random() < 0.15 else "deliver")
        with contextlib.suppress(LabError):
            lab.do(move)
        if count % MOVES_BETWEEN_CHECKS == 0:
            yield lab


def truths(lab: Lab, said: Mapping[str, Any], own: Mapping[str, Any]) -> Iterator[Truth]:
    """Yield the truth for each instance of a sentence. `said` adds the title's fields."""
    if "instances" in own:
        instances = [int(name[1:]) for name in own["instances"] if name.startswith("#")]
    elif "first" in own:
        instances = list(range(own["first"], MOVES))
    else:
        instances = [said["instance"]]
    agreement = lab.checker.agreement
    for instance in instances:
        yield Truth(said, agreement.chosen_number(instance), agreement.chosen(instance))


def false_claims(lab: Lab) -> set[str]:
    """Return the sentences that the checker contradicts, of all that can be asked for now."""
    found = set()
    for explanation in map(without_opening, explanations(moment_of(lab))):
        for line in explanation.lines:
            text = NO_CLAIM.sub("", line.text)
            if not ABOUT_CHOICE.search(text):
                continue
            checks = [check for pattern, check in CLAIMS.items() if re.search(pattern, text)]
            assert checks, f"add to CLAIMS what this says: {line.text}"
            said = {**explanation.title.given, **line.given}
            if not all(map(checks[0], truths(lab, said, line.given))):
                found.add(f"{line.kind}: {line.text}")
    return found


@pytest.mark.quick_one_in(2)
@pytest.mark.parametrize("start", [Lab.single, Lab], ids=["one value", "log"])
@seeds(2, many=200)
def test_claims_hold_in_random_contests(start: Callable[..., Lab], seeds: range) -> None:
    for seed in seeds:
        for lab in contest(start(leaders=2 + seed % 2), random.Random(seed)):
            assert false_claims(lab) == set(), seed


def test_empty_promises_say_nothing_about_a_higher_number() -> None:
    lab = Lab.single()
    lab.do("claim L1", "deliver prepare L1->*")
    lab.do("claim L2", "deliver prepare L2->*", "deliver promise *->L2", "deliver accept L2->*")
    lab.do("deliver promise *->L1")
    assert lab.chosen() == {1: "Y"}
    assert false_claims(lab) == set()


def test_a_value_that_lost_under_one_number_may_be_chosen_under_another() -> None:
    lesson = COURSE.find("be-the-leader")
    lab = lesson.lab()
    for _, move in lesson.puzzle.solution:
        lab.do(move)
    assert false_claims(lab) == set()
