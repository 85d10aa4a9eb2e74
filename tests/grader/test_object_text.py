"""A node's attributes as text."""

import pytest

from tests.grader.files import FIRST_LINE, loaded

pytestmark = pytest.mark.usefixtures("forked_children")

HELPERS = """from dataclasses import dataclass, field

class Helper:
    def __init__(self, owner): self.owner = owner

@dataclass
class Attempt:
    owner: object
    hidden: int = field(default=0, repr=False)

@dataclass(frozen=True)
class Ballot:
    round: int

@dataclass
class Named:
    def __repr__(self): return "mine"
"""


@pytest.mark.quick_one_in(4)
@pytest.mark.parametrize(
    ("code", "first", "second"),
    [
        ("self.a = self.b = Helper(self)", "Helper(owner=self)", "self.a"),
        (
            "self.a = {1: Attempt(self)}; self.b = self.a[1]",
            "{1: Attempt(owner=self)}",
            "self.a[1]",
        ),
        (
            "self.a = Helper(0); self.b = self.a.owner = [self.a]",
            "Helper(owner=[self.a])",
            "[self.a]",
        ),
        (
            "self.a = self.b = [Ballot(1), Named()]",
            "[Ballot(round=1), mine]",
            "[Ballot(round=1), mine]",
        ),
    ],
)
def test_each_object_is_printed_once_unless_it_is_a_value(tmp_path, code, first, second):
    with loaded(tmp_path, {FIRST_LINE: HELPERS + FIRST_LINE, "self.begin(None)": code}) as program:
        texts = dict(program.describe(program.start(1, 3).after).attributes)
    assert (texts["a"], texts["b"]) == (first, second)
