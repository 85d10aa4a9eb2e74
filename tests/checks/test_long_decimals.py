"""The numbers in another program's log are compared by all their digits."""

import json
import random
from decimal import Decimal
from fractions import Fraction

import msgspec
import pytest

from paxos_engine.trace.recording.exact_json import WrittenFloat, canonical_json
from tests.checks.foreign_logs import judged_file, judged_plain
from tests.trace.other_program import HEADER, encoded, run
from tests.work_budget import seeds

EARLY = "1800000000.250000001"
LATE = "1800000000.250000002"

DIFFERENT = [
    (EARLY, LATE),
    (EARLY, "1800000000.25"),
    (EARLY, f'"{EARLY}"'),
    ("1.00000000000000000001", "1"),
    ("9007199254740993.0", "9007199254740992"),
    ("1e-400", "0"),
    (f'{{"at": [{EARLY}]}}', f'{{"at": [{LATE}]}}'),
]
EQUAL = [
    ("1.0", "1.00"),
    ("-0.0", "0"),
    ("1e23", "100000000000000000000000"),
    ("1E-7", "0.00000010"),
    (EARLY, "1.8000000002500000010e9"),
    ('{"b": 1.50, "a": "1.0"}', '{"a": "1.0", "b": 1.5}'),
    ('{"b": [2.0, true, null], "é": {}}', '{"é": {}, "b": [2, true, null]}'),
]


def vote(node, value='"x"', ballot="1", instance="0", form="%s"):
    fields = f'"instance": {instance}, "ballot": {ballot}, "value": {value}'
    return (form % f'{{"node": {node}, "event": "accepted", {fields}}}').encode() + b"\n"


@pytest.mark.parametrize("form", ["%s", "INFO %s done", '{"time": 0.5, "fields": %s}'])
@pytest.mark.parametrize(("one", "other"), DIFFERENT + EQUAL)
def test_values_are_equal_only_if_their_numbers_are(one, other, form):
    verdict = judged_plain([vote(0, one, form=form), vote(1, other, form=form)]).verdict
    assert verdict == ("safe" if (one, other) in EQUAL else "violated")


def test_the_report_shows_every_digit():
    (violation,) = judged_plain([vote(0, EARLY), vote(1, LATE)]).violations
    assert violation.text.startswith(f"both {EARLY} and {LATE} were accepted")


@pytest.mark.parametrize(("other", "verdict"), [(LATE, "violated"), (f"{EARLY}0", "safe")])
def test_the_full_form_rounds_no_value_either(other, verdict):
    lines = [line.replace(b'"set k 1"', EARLY.encode()) for line in encoded(run(commands=1))]
    at = next(at for at, line in enumerate(lines) if b'"event": "accepted"' in line)
    lines[at] = lines[at].replace(EARLY.encode(), other.encode())
    assert judged_file(lines).verdict == verdict


def test_a_fault_plan_is_read_with_ordinary_floats():
    header = judged_file(encoded([HEADER | {"faults": {"loss": 0.5}}])).header
    assert msgspec.json.encode(header.faults) == b'{"loss":0.5}'


def test_instances_are_not_rounded():
    other = vote(1, '"y"', instance="9007199254740992")
    assert judged_plain([vote(0, instance="9007199254740993.0"), other]).verdict == "safe"
    assert "should be an integer" in judged_plain([vote(0, instance=f"1.{1:020}")]).why_unchecked


@pytest.mark.parametrize("form", ["%s", "[%s, 1]"])
def test_ballots_that_would_be_rounded_to_one_are_not_checked(form):
    def judged(second):
        return judged_plain([vote(0, ballot=form % EARLY), vote(1, '"y"', form % second)])

    assert judged(LATE).why_unchecked.startswith(f"line 2: {LATE} has too many decimals")
    assert judged(f"{EARLY}0").verdict == "violated"


@pytest.mark.parametrize(
    "value",
    ["1e-999999999999999999999999", "0e999999999", f"0.{'3' * 9_000}"],
    ids=["tiny", "zero", "long"],
)
def test_an_extreme_number_gets_a_verdict(value):
    assert judged_plain([vote(0, value), vote(1, value)]).verdict == "safe"


@seeds(300, 30_000)
def test_each_number_has_one_text_with_its_exact_value(seeds):
    for seed in seeds:
        rng = random.Random(seed)
        digits = rng.randint(-(10**25), 10**25) // 10 ** rng.randrange(26)
        exponent = rng.randint(-40, 20)
        spellings = [f"{digits}e{exponent}", f"{digits * 100}.0E{exponent - 2}"]
        spellings.append(f"{Decimal(spellings[0]):f}")
        (text,) = {canonical_json(json.loads(it, parse_float=WrittenFloat)) for it in spellings}
        assert json.loads(text, parse_float=Fraction) == Fraction(spellings[0]), seed
