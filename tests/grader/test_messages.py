"""The grader's messages have named fields, and the user's code sees only plain values."""

import marshal

import pytest

from paxos_engine.grader.messages import (
    INTEGER,
    NO_OP,
    NONE,
    TIMEOUT,
    Message,
    Number,
    Vote,
    answer_input,
    arguments_of,
)
from paxos_engine.grader.steps import Send, Step

LOW = Number(1, 2)
HIGH = Number(3, 1)

FOR_ONE_VALUE = [
    (TIMEOUT, []),
    (Message("prepare", Number(7, INTEGER)), [7]),
    (Message("accept", HIGH, value="X"), [(3, 1), "X"]),
    (Message("promise", HIGH), ["A2", (3, 1), (0, 0), None]),
    (Message("promise", HIGH, voted=NONE), ["A2", (3, 1), None, None]),
    (Message("promise", HIGH, voted=LOW, value="Y"), ["A2", (3, 1), (1, 2), "Y"]),
    (Message("accepted", HIGH, value="X"), ["A2", (3, 1)]),
    (Message("nack", LOW, promised=HIGH), ["A2", (1, 2), (3, 1)]),
]
FOR_A_LOG = [
    (Message("request", value="X"), ["X"]),
    (Message("accept", HIGH, 4, value=NO_OP), [(3, 1), 4, None]),
    (Message("promise", HIGH), ["A2", (3, 1), {}]),
    (Message("promise", HIGH, votes=(Vote(4, LOW, NO_OP),)), ["A2", (3, 1), {4: ((1, 2), None)}]),
    (Message("accepted", HIGH, 4, value="X"), ["A2", (3, 1), 4]),
]


@pytest.mark.parametrize(("is_log", "cases"), [(False, FOR_ONE_VALUE), (True, FOR_A_LOG)])
def test_the_users_code_gets_plain_values(is_log, cases) -> None:
    for message, expected in cases:
        arguments = arguments_of(answer_input("A2", message), is_log=is_log)
        assert repr(arguments) == repr(expected)  # a named tuple would compare equal


def test_a_step_keeps_its_fields_between_the_processes() -> None:
    messages = [message for message, _ in FOR_ONE_VALUE + FOR_A_LOG]
    step = Step(5, tuple(Send(message, 12) for message in messages), (11, 12), "printed")
    plain = marshal.loads(marshal.dumps(step.to_plain()))
    assert repr(Step.from_plain(plain)) == repr(step)
    assert {step: "known"}[plain] == "known"  # `Program` finds a known step without converting
