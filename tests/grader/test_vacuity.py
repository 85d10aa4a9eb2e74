"""Safety counts only for a file that has something to be safe about."""

import pytest

from benchmarks.grading import log_variants, paxos_variants
from benchmarks.grading.log_variants import BARRIER, STUCK, UNSAFE, log_variant
from benchmarks.grading.paxos_variants import RARE_BUGS, USUAL_BUGS, variant
from paxos_engine.grader.program import Program
from paxos_engine.grader.vacuity import vacuous_safety
from tests.grader.files import OTHER_STYLES, TRIES_ONCE
from tests.grader.lazy_files import ONLY_STUCK, SHORTCUTS

pytestmark = pytest.mark.usefixtures("forked_children")

REASONS = {
    "a lock at A1": "L2 cannot finish if L1 stops after its prepare has reached A1",
    "a lock at A2": "its prepare has reached A2",
    "log: a lock until the first vote": "its prepare has reached A2",
    "log: a lock in mid-run": "its accept for slot 2 has reached A2",
    "first come, and no phase 1": "L2 learns nothing",
    "first come, and no numbers": "keeps its first value",
    "the first vote stays": "keeps its first value",
    "log: votes once in a slot": "L2 does not apply the same commands",
    "log: the first command stays": "keeps the first command of a slot",
}

HONEST = {
    "L1 is highest, and tries once": variant(
        TRIES_ONCE | {"self.round, self.node.rank": "self.round, 4 - self.node.rank"}
    ),
    "tries once": variant(TRIES_ONCE),
    "waits for all": variant({" // 2 + 1": ""}),
    **ONLY_STUCK,
    **{name: variant(edits) for name, edits in (OTHER_STYLES | USUAL_BUGS | RARE_BUGS).items()},
    **{style: variant({}, style) for style in paxos_variants.STYLES},
    **{f"log: {style}": log_variant({}, style) for style in log_variants.STYLES},
    "log: a barrier": log_variant(BARRIER),
    **{
        f"log: {name}": log_variant(edits)
        for name, edits in (UNSAFE | STUCK).items()
        if name != "it never votes twice in a slot"
    },
}
"""Correct files in many styles, and files with one bug."""


def reason_for(folder, source):
    (path := folder / "mine.py").write_text(source, encoding="utf-8")
    with Program(path) as program:
        return vacuous_safety(program)


@pytest.mark.parametrize("name", REASONS)
def test_a_file_that_is_safe_by_doing_too_little_is_told_why(tmp_path, name):
    assert REASONS[name] in reason_for(tmp_path, SHORTCUTS[name][0])


@pytest.mark.slow
@pytest.mark.parametrize("name", HONEST)
def test_the_safety_of_an_honest_file_counts(tmp_path, name):
    assert reason_for(tmp_path, HONEST[name]) == ""
