"""Further replies give a sample of the round trip only if they prove that no copy was lost."""

import pytest

from paxos_engine.roles.clients.needless_retries import MAX_WATCHED, NeedlessRetryDetector


def answered(*sequences):
    """Return a detector for commands sent at 0, 0.2 and 0.4 s, and first answered at 1 s."""
    detector = NeedlessRetryDetector()
    for sequence in sequences:
        detector.on_first_reply(sequence, "L1", 1.0, retries=2, first_sent=0.0, last_sent=0.4)
    return detector


@pytest.mark.parametrize(
    ("replies", "samples"),
    [
        ([("L1", 1.2), ("L1", 1.4), ("L1", 1.5)], [None, 1.0, None]),
        ([("L1", 1.2), ("L2", 1.4)], [None, None]),
        ([("L1", 1.01), ("L1", 1.02)], [None, None]),
    ],
    ids=["one for each copy", "from another leader", "all at once"],
)
def test_a_sample_needs_a_reply_for_each_copy_at_their_pace(replies, samples):
    detector = answered(7)
    assert [detector.on_further_reply(7, leader, now) for leader, now in replies] == samples


def test_commands_whose_replies_were_lost_do_not_pile_up():
    detector = answered(*range(MAX_WATCHED + 1))
    for sequence, sample in ((0, None), (1, 1.0)):
        detector.on_further_reply(sequence, "L1", 1.2)
        assert detector.on_further_reply(sequence, "L1", 1.4) == sample
