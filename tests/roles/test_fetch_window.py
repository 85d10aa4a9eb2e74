"""The window of requests with which a leader fetches a snapshot, or a log of large values."""

from collections import Counter
from collections.abc import Callable

import pytest

from paxos_engine.roles.assembly.config import ProtocolConfig
from paxos_engine.roles.effects import Effects
from paxos_engine.roles.history import transfer
from paxos_engine.roles.history.catch_up import MAX_INSTANCES_AHEAD, missing_pages
from paxos_engine.roles.history.log import ReplicatedLog
from paxos_engine.roles.history.snapshot import Snapshot
from paxos_engine.roles.history.transfer import IDLE_SECONDS, SnapshotTransfer, make_chunk
from paxos_engine.roles.history.window import MAX_REQUESTS, RequestWindow
from paxos_engine.roles.leading.election import Timing
from paxos_engine.roles.messages import (
    CatchUpRequest,
    Message,
    SnapshotChunk,
    SnapshotRequest,
)
from paxos_engine.roles.revisions.revision2 import StopAndWaitLearner
from paxos_engine.roles.values import NOOP, ProposalNumber
from tests.roles.link import Link, Network

CHUNK = 100
CHUNKS = 400
RTT = Network().rtt
TIMING = Timing()


@pytest.fixture(autouse=True)
def small_chunks(monkeypatch: pytest.MonkeyPatch) -> None:
    """Make a snapshot of 40 KB behave like one of 50 MB."""
    monkeypatch.setattr(transfer, "CHUNK_BYTES", CHUNK)
    monkeypatch.setattr(transfer, "PIECE_BYTES", 30 * CHUNK)
    per_byte = transfer.PAUSE_SECONDS_PER_BYTE * 50e6 / (CHUNK * CHUNKS)
    monkeypatch.setattr(transfer, "PAUSE_SECONDS_PER_BYTE", per_byte)


def with_snapshot(network: Network | None = None, **options: int) -> Link:
    link = Link(network or Network(), **options)
    link.choose(10, 2980)
    link.compact()
    assert CHUNKS - 1 < len(link.sender.log.snapshot.body) / CHUNK < CHUNKS
    return link


def fetch_half(link: Link) -> None:
    link.run_until(lambda: (p := link.receiver.fetching) and p.received >= p.size // 2)


def repeated(link: Link) -> list[int]:
    """Return the numbers of the chunks that were requested again, once for each time."""
    asked = Counter(request.offset // CHUNK for request in link.of_kind(SnapshotRequest))
    return sorted((asked - Counter(asked.keys())).elements())


def lose_once(*chunks: int) -> Callable[[Message], bool]:
    left = {chunk * CHUNK for chunk in chunks}

    def drops(message: Message) -> bool:
        is_lost = type(message) is SnapshotChunk and message.offset in left
        if is_lost:
            left.remove(message.offset)
        return is_lost

    return drops


@pytest.mark.parametrize(("window", "round_trips"), [(1, 401), (4, 104), (MAX_REQUESTS, 19)])
def test_the_window_opens_to_its_limit_and_asks_for_each_chunk_once(
    window: int, round_trips: int
) -> None:
    link = with_snapshot(window=window)
    assert link.finish() == pytest.approx(round_trips * RTT, abs=1.5 * RTT)
    assert link.most_replies_in_flight == window
    assert len(link.of_kind(SnapshotRequest)) == CHUNKS


@pytest.mark.parametrize(
    ("room", "clients", "window"), [(2 << 20, 1, 32), (1 << 20, 2, 32), (142_000, 1, 2), (9, 1, 1)]
)
def test_the_window_fits_the_socket_buffers(
    room: int, clients: int, window: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.undo()
    assert ProtocolConfig(room=room, clients=clients).make("L1", 1).learner._window == window


def test_a_lost_chunk_is_requested_again_while_the_others_flow() -> None:
    link = with_snapshot()
    link.drops = lose_once(100, 101, 200)
    assert link.finish() < 21 * RTT
    assert repeated(link) == [100, 101, 200]


def test_the_loss_of_a_whole_window_costs_one_timeout() -> None:
    link = with_snapshot()
    link.drops = lose_once(*range(100, 100 + MAX_REQUESTS))
    assert link.finish() < 23 * RTT + TIMING.retransmit_after
    assert repeated(link) == [*range(100, 100 + MAX_REQUESTS)]


def test_losses_at_the_end_are_repeated_several_at_a_time() -> None:
    link = with_snapshot()
    link.drops = lose_once(*range(CHUNKS - 17, CHUNKS - 1))
    assert link.finish() < 20 * RTT + 8 * (TIMING.retransmit_after + RTT)


def test_a_timeout_does_not_delay_the_detection_of_later_losses() -> None:
    window = RequestWindow(2, TIMING)
    pages = [range(at, at + 1) for at in range(4)]
    window.fill(pages, 0.0)
    assert window.on_timeout() == [0]
    window.on_reply(0, 0.16)
    assert window.fill(pages[1:], 0.16) == pages[1:3]
    window.on_reply(2, 0.17)
    assert window.fill(pages[3:], 0.17) == pages[3:]
    window.on_reply(3, 0.21)
    assert window.fill(pages[1:2], 0.21) == pages[1:2]


def test_requests_reach_only_so_far_beyond_a_missing_chunk() -> None:
    link = with_snapshot()
    link.drops = lambda message: type(message) is SnapshotChunk and message.offset == 20 * CHUNK
    link.run_until(lambda: link.now > 2)
    assert link.receiver.fetching.received == (20 + transfer.MAX_CHUNKS_AHEAD - 1) * CHUNK


def test_a_transfer_that_begins_with_a_stray_chunk_asks_for_the_first() -> None:
    link = with_snapshot()
    stray = make_chunk(link.sender.log.snapshot, SnapshotRequest(10, 7 * CHUNK))
    link.receiver.on_snapshot_chunk("L2", "", stray, 0.0, Effects())
    link.finish()
    assert link.now < TIMING.catch_up_after + 21 * RTT


def test_the_sender_decides_the_size_of_the_chunks() -> None:
    first = SnapshotChunk(9, "0" * 16, 1000, b"", 0, bytes(300))
    assembly = SnapshotTransfer(first)
    assembly.add(first)
    assert [*assembly.missing()] == [range(300, 600), range(600, 900)]


def test_reordered_and_duplicated_messages_cause_few_requests() -> None:
    link = with_snapshot(Network(jitter=0.02, duplicates=0.3))
    assert link.finish() < 25 * (RTT + 0.02)
    assert len(repeated(link)) < CHUNKS // 50


@pytest.mark.parametrize("seed", range(4))
def test_a_bad_network_is_much_faster_with_a_window(seed: int) -> None:
    network = Network(jitter=0.03, loss=0.1, duplicates=0.1, seed=seed)
    assert with_snapshot(network).finish() < with_snapshot(network, window=1).finish() / 8


def test_chunks_do_not_queue_for_long_on_a_narrow_link() -> None:
    link = with_snapshot(Network(per_reply=0.03))
    assert link.finish() < 1.02 * CHUNKS * 0.03
    assert link.longest_queue < 1.5 * TIMING.heartbeat_every
    assert repeated(link) == []


def test_a_long_round_trip_is_no_loss() -> None:
    link = with_snapshot(Network(rtt=0.25))
    assert link.finish() < 22 * 0.25
    assert len(repeated(link)) <= 1


def test_a_transfer_outlasts_the_pause_in_which_the_sender_takes_a_newer_snapshot() -> None:
    link = with_snapshot()
    fetch_half(link)
    link.choose(5, 1)
    link.compact()
    link.busy_until = link.now + 3
    link.finish()
    assert {chunk.applied for chunk in link.of_kind(SnapshotChunk)} == {10}
    assert len(repeated(link)) <= MAX_REQUESTS // 4 + 3 / TIMING.retransmit_after


def test_a_late_loss_does_not_meet_a_sender_that_has_dropped_the_snapshot() -> None:
    link = with_snapshot()
    fetch_half(link)
    link.choose(5, 1)
    link.sender.take_snapshot(Effects())
    link.drops = lose_once(CHUNKS - 2)
    link.finish()
    assert {chunk.applied for chunk in link.of_kind(SnapshotChunk)} == {10}


def test_a_sender_that_has_lost_the_snapshot_is_not_waited_for() -> None:
    link = with_snapshot()
    fetch_half(link)
    link.sender = with_snapshot().sender  # as after a restart
    link.choose(5, 1)
    link.compact()
    assert link.finish() < 3


def test_a_silent_sender_is_given_up() -> None:
    link = with_snapshot()
    fetch_half(link)
    link.drops = lambda message: True
    link.run_until(lambda: link.receiver.fetching is None)
    assert transfer.MAX_PAUSE_SECONDS < link.now < IDLE_SECONDS


def test_the_log_after_a_snapshot_is_asked_of_its_sender_at_once_and_again() -> None:
    link = with_snapshot()
    link.choose(5, 1)
    link.run_until(lambda: link.receiver.snapshot_applied)
    assert link.sent[-1] == (link.now, "L2", CatchUpRequest(11, 15))
    installed = link.now
    link.drops = lambda message: True
    link.run_until(lambda: link.now > installed + 2)
    assert {to for at, to, _ in link.sent if at >= installed} == {"L1", "L2"}
    link.run_until(lambda: link.sent[-1][1] == "L3")


def test_a_transfer_ends_when_the_log_has_overtaken_it() -> None:
    link = with_snapshot()
    fetch_half(link)
    link.receiver.log.install(link.sender.log.snapshot)
    assert link.receiver.fetching is None
    link.choose(5, 1)
    assert link.finish() < 2


def test_the_sender_compacts_again_once_the_peer_is_idle() -> None:
    link = with_snapshot()
    fetch_half(link)
    link.choose(5, 1)
    link.now += IDLE_SECONDS - 1
    link.compact()
    assert link.sender.log.compacted == 10
    link.now += 1
    link.compact()
    assert link.sender.log.compacted == 15
    assert link.sender._sender.served("L1", SnapshotRequest(10, 0)) is None


def test_the_sender_keeps_only_what_the_peer_has_yet_to_ask_for() -> None:
    sender = transfer.SnapshotSender()
    snapshot = Snapshot(10, "0" * 16, bytes(2 * CHUNK))
    request = SnapshotRequest(10, 0)
    sender.serve("L1", snapshot, request, 0.0)
    sender.on_catch_up_request("L1", 10, 1.0)
    assert sender.served("L1", request) is snapshot
    assert (sender.needs_any_up_to(10), sender.needs_any_up_to(11)) == (False, True)
    sender.on_catch_up_request("L1", 100 + MAX_INSTANCES_AHEAD, IDLE_SECONDS - 1)
    sender.forget_idle_peers(IDLE_SECONDS + 1)
    assert sender.served("L1", request) is None
    assert (sender.needs_any_up_to(100), sender.needs_any_up_to(101)) == (False, True)


def test_the_sender_compacts_before_commands_would_wait() -> None:
    link = with_snapshot(retain=20)
    fetch_half(link)
    for entries, compacted in ((10, 10), (1, 21)):
        link.choose(entries, 1)
        link.compact()
        assert link.sender.log.compacted == compacted
    link.finish()


def test_a_snapshot_of_one_chunk_travels_as_in_version_0_3(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.undo()
    links = Link(Network(loss=0.3)), Link(Network(loss=0.3), kind=StopAndWaitLearner)
    for link in links:
        link.choose(10, 1)
        link.compact()
        link.choose(3000, 1)
        link.finish()
        link.compact()
        assert link.sender.log.kept == 0
    assert links[0].sent == links[1].sent


def test_progress_counts_each_chunk_once_in_any_order() -> None:
    snapshot = Snapshot(9, "0" * 16, bytes(range(250)) * 2)
    chunks = [make_chunk(snapshot, SnapshotRequest(9, at)) for at in range(0, 500, CHUNK)]
    misplaced = make_chunk(snapshot, SnapshotRequest(9, 150))
    assembly = SnapshotTransfer(chunks[0])
    progress = []
    for chunk in (chunks[0], chunks[3], chunks[3], misplaced, chunks[1], chunks[0], chunks[2]):
        assert assembly.add(chunk) is None
        progress.append(assembly.received)
    assert progress == [100, 200, 200, 200, 300, 300, 400]
    assert assembly.add(chunks[4]) == snapshot


@pytest.mark.parametrize("sizes", [[20_000], [5_000], [300, 20_000, 300]])
def test_a_log_of_large_values_is_fetched_with_a_window(sizes: list[int]) -> None:
    links = Link(Network()), Link(Network(), kind=StopAndWaitLearner)
    for link in links:
        for size in sizes:
            link.choose(300, size)
    assert links[0].finish() < links[1].finish() / 5
    assert links[0].most_replies_in_flight <= MAX_REQUESTS
    assert sum(len(getattr(m, "entries", ())) for *_, m in links[0].sent) == 300 * len(sizes)


def test_a_log_of_large_values_arrives_over_a_bad_network() -> None:
    network = Network(jitter=0.03, loss=0.1, duplicates=0.1)
    links = Link(network), Link(network, window=1)
    for link in links:
        link.choose(200, 20_000)
    assert links[0].finish() < links[1].finish() / 5


def test_requests_for_the_log_reach_only_so_far_beyond_a_missing_entry() -> None:
    link = Link(Network())
    link.choose(1000, 2000)
    link.drops = lambda message: type(message) is CatchUpRequest and message.first == 46
    link.run_until(lambda: link.sent and link.sent[-1][1] == "L3")
    assert link.receiver.log.chosen_up_to == 45
    assert 0 <= link.receiver.log.highest_chosen - 45 - MAX_INSTANCES_AHEAD < 15


def test_the_window_for_the_log_opens_again_after_an_outage() -> None:
    link = Link(Network())
    link.choose(200, 20_000)
    link.run_until(lambda: link.receiver.log.chosen_up_to >= 70)
    link.drops = lambda message: link.now < 2
    assert link.finish() < 2 + 2 * TIMING.catch_up_after + 12 * RTT


def test_the_sender_keeps_the_log_for_as_long_as_the_peer_fetches_it() -> None:
    link = with_snapshot(Network(rtt=0.2), window=1)
    link.choose(100, 20_000)
    link.run_until(lambda: link.receiver.log.chosen_up_to == 100)
    assert link.now > max(at for at, _, m in link.sent if type(m) is SnapshotChunk) + IDLE_SECONDS
    link.compact()
    assert link.sender.log.compacted == 10


def test_pages_leave_out_what_is_known_or_requested() -> None:
    log = ReplicatedLog()
    window = RequestWindow(4, TIMING)
    log.learn(9, ProposalNumber(1, 1), NOOP)
    window.fill([range(3, 7)], 0.0)
    pages = [(page[0], page[-1]) for page in missing_pages(log, window, last=15, length=4)]
    assert pages == [(1, 2), (7, 8), (10, 13), (14, 15)]


def test_a_rest_that_fits_one_page_is_requested_as_in_version_0_3() -> None:
    links = Link(Network()), Link(Network(), kind=StopAndWaitLearner)
    for link in links:
        link.choose(20, 2000)
        link.receiver.log.learn(18, *link.sender.log.chosen(18))
        link.finish()
    assert links[0].sent == links[1].sent
