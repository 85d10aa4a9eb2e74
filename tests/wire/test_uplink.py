"""An uplink shares its bandwidth, keeps each connection in order, and has a finite queue."""

from paxos_engine.faults.bandwidth import Bandwidth
from paxos_engine.wire.uplink import PACKET_OVERHEAD, Uplink

SIZE = 1_000 - PACKET_OVERHEAD


def departures(uplink) -> list[tuple[str, float, float]]:
    """Return each datagram, when it leaves, and how long it has waited."""
    left = []
    while (t := uplink.next_departure) is not None:
        datagram, waited = uplink.depart()
        left.append((datagram, t, waited))
    return left


def test_connections_share_an_uplink_and_a_full_queue_drops():
    uplink = Uplink(Bandwidth(1_000, max_queued=2))
    assert [uplink.enqueue("L2", name, SIZE, 0.0) for name in "abc"] == [True, True, False]
    assert uplink.enqueue("L3", "d", SIZE, 0.5)
    assert uplink.offered_bytes == 4_000
    assert departures(uplink) == [("a", 1.5, 1.5), ("d", 2.5, 2.0), ("b", 3.0, 3.0)]


def test_a_new_bandwidth_applies_to_the_rest_of_what_is_queued():
    uplink = Uplink(Bandwidth(1_000))
    uplink.enqueue("L2", "a", SIZE, 0.0)
    uplink.set_bandwidth(Bandwidth(100), 0.5)
    assert departures(uplink) == [("a", 5.5, 5.5)]


def test_the_end_of_the_limit_releases_the_queue_in_order():
    uplink = Uplink(Bandwidth(1))
    uplink.enqueue("L2", "long", SIZE, 0.0)
    uplink.enqueue("L2", "short", 1, 0.0)
    uplink.set_bandwidth(None, 2.0)
    assert departures(uplink) == [("long", 2.0, 2.0), ("short", 2.0, 2.0)]
