"""The packed vote table behaves like a dict."""

from hypothesis import given
from hypothesis import strategies as st

from paxos_engine.checks.votetable import VoteRow, VoteTable
from paxos_engine.roles.values import ProposalNumber

instances = st.integers(-2, 12) | st.integers(2**63 - 2, 2**63 - 1)
numbers = st.integers(-(2**63), 2**63 - 1)
votes = st.builds(VoteRow, numbers, numbers, numbers, numbers, numbers)
steps = st.lists(st.tuples(st.sampled_from(["put", "put", "remove", "drop"]), instances, votes))


@given(steps)
def test_the_vote_table_matches_a_dict(steps: list[tuple[str, int, VoteRow]]) -> None:
    rows = VoteTable()
    table = dict[int, VoteRow]()
    for what, instance, vote in steps:
        match what:
            case "put":
                rows.put(instance, vote)
                table[instance] = vote
            case "remove" if instance in table:
                rows.remove(instance)
                del table[instance]
            case "drop":
                rows.drop(instance)
                table = {i: kept for i, kept in table.items() if i > instance}
        assert [*rows.between(-3, None)] == sorted(table.items())
        assert [*rows.between(3, 9)] == [(i, v) for i, v in sorted(table.items()) if 3 <= i <= 9]
        assert [rows.get(i) for i in range(-3, 14)] == [table.get(i) for i in range(-3, 14)]
        assert len(rows) == len(table)
        assert all((i in rows) == (i in table) for i in range(-3, 14))


def test_a_range_is_covered_only_if_each_instance_has_a_fitting_vote() -> None:
    rows = VoteTable()
    number = ProposalNumber(1, 2)
    votes = {1: (1, 1, 2), 2: (2, 1, 2), 4: (3, 1, 2), 5: (9, 1, 2), 6: (4, 1, 2), 7: (5, 1, 1)}
    for instance, vote in (votes | {8: (5, 1, 2), 9: (5, 2, 2)}).items():
        rows.put(instance, VoteRow(*vote, 0, 0))
    ranges = [(first, last) for first in range(11) for last in range(first, 11)]
    covered = [bounds for bounds in ranges if rows.covers(*bounds, number, max_mark=5)]
    assert covered == [(1, 1), (1, 2), (2, 2), (4, 4), (6, 6), (8, 8)]
