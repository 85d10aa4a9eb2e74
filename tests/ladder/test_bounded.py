"""The ladder's tables of limited size."""

from paxos_engine.ladder.bounded import BoundedDict


def test_the_oldest_key_is_evicted_and_a_copy_is_independent() -> None:
    table: BoundedDict[str, int] = BoundedDict(2)
    for value, key in enumerate("aba"):
        table.put(key, value)
    other = table.copy()
    assert other == {"a": 2, "b": 1}
    table.put("c", 3)
    other.put("d", 4)
    assert (table, other) == ({"b": 1, "c": 3}, {"b": 1, "d": 4})
