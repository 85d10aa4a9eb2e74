"""In the present, `-` slows the real cluster, and every word on the screen stays true."""

import asyncio
import random
import re

import pytest

from paxos_engine import Ladder, LinkFaults, read_trace
from paxos_engine.ladder.labels import row_label
from paxos_engine.roles.events import Delayed, Delivered, Lost, Sent
from paxos_engine.roles.messages import CatchUpRequest
from paxos_tui.console.widgets.status_line import StatusLine
from paxos_tui.web.buttons import button_bar
from paxos_tui.web.protocol import MAX_BUTTONS
from tests.tui.arrows import Arrows
from tests.tui.driving import lines_of
from tests.tui.slow_driving import is_flying, real_time, row_with, slow_console, submit_until_flying
from tests.tui.timer_oracle import Timers
from tests.virtual_time import current_runner

UNTRUE = re.compile(r"\blate\b|later|waited|again|ADVERSARY|outage")


def labels(rows):
    return [" ".join(part.text for part in row_label(row, 5)) for row in rows]


@pytest.mark.parametrize(
    ("keys", "seconds"),
    [
        ((), 1),
        pytest.param(("minus",), 2, marks=pytest.mark.slow),
        pytest.param(("minus",) * 3, 4, marks=pytest.mark.slow),
    ],
)
async def test_a_message_is_seen_to_travel_for_a_millisecond_of_the_cluster(keys, seconds):
    async with slow_console() as console:
        await console.press(*keys)
        assert f"travels for {seconds} s. Only + and G lead back" in console.status()
        await submit_until_flying(console, "reply #3")
        began = real_time()
        heads = []
        while is_flying(console, "reply #3"):
            heads.append(row_with(console, "reply #3").index("◁"))
            await console.next_frame()
        assert real_time() - began == pytest.approx(seconds, abs=0.25)
        assert heads == sorted(heads, reverse=True)
        assert len(set(heads)) >= 6
        (reply,) = console.app.timeline.latest_ladder.rows[-1].messages
        assert reply.ended - reply.t == pytest.approx(0.001, abs=0.0001)
        assert f"SLOW MOTION {console.view.now:.3f} s" in console.top()
        assert not UNTRUE.search(console.screen())


async def test_plus_leads_back_to_full_speed_where_space_freezes_only_the_view():
    async with slow_console() as console:
        await submit_until_flying(console, "accept #3")
        await console.press("minus", "space", "plus")
        assert "STOPPED" in console.top()
        await console.press("plus")
        assert not re.search("STOPPED|SLOW", console.top())
        assert console.cluster.unanswered == 0
        await console.press("plus")
        assert console.last_message() == "The cluster runs at full speed."
        await console.press("space")
        before = console.cluster.now
        await asyncio.sleep(1)
        assert console.cluster.now == pytest.approx(before + 1, abs=0.01)
        assert "AGO" in console.top()


async def test_space_stops_the_cluster_and_a_fault_acts_at_once():
    async with slow_console() as console:
        await submit_until_flying(console, "accept #3")
        await console.press("space")
        before = (console.cluster.now, console.ladder())
        await asyncio.sleep(3)
        assert (console.cluster.now, console.ladder()) == before
        assert "Stopped: space goes on." in console.status()
        await console.press("1", "p")
        assert row_with(console, "A1 fails")
        await console.press("space")
        await console.until(lambda: row_with(console, "accepted #3"))
        assert row_with(console, "accept #3").count("✗") == 1
        assert row_with(console, "accept #3").count("▶") == 4  # although their sender has failed


async def test_the_log_waits_until_all_receivers_have_had_their_turn(monkeypatch):
    async with slow_console() as console:
        await console.press("minus", "minus")
        await submit_until_flying(console, "accept #3")
        monkeypatch.setattr(console.cluster._parts.pumps["A5"], "receive_all", lambda limit: [])
        await console.until(lambda: console.app.timeline.latest_ladder.rows[-1].what == "accepted")
        await console.next_frame()
        assert not row_with(console, "accepted #3")
        await console.until(lambda: row_with(console, "accepted #3"))  # but not for long


@pytest.mark.slow
async def test_each_try_travels_in_a_row_of_its_own_and_away_from_its_sender(monkeypatch):
    async with slow_console() as console:
        arrows = Arrows(console, monkeypatch)
        await console.press("1", "2", "3")
        await console.submit("set x 1")
        rows = console.app.timeline.latest_ladder.rows
        await console.until(lambda: sum("request again" in it for it in labels(rows)) == 3)
        assert sum("accept again" in it for it in labels(rows)) >= 3
        assert not re.search(r" \d+ tries", str(labels(rows)))
        arrows.verify()


async def test_an_accept_for_a_failed_acceptor_is_seen_to_travel():
    async with slow_console() as console:
        await console.press("1")
        await submit_until_flying(console, "accept #3")
        await console.press("space", "1", "space")
        await console.until(lambda: row_with(console, "accept #3").count("▷") == 5)
        await console.until(lambda: row_with(console, "accepted #3 by 5"))


async def test_a_row_stays_on_the_screen_while_its_messages_travel():
    async with slow_console() as console:
        await submit_until_flying(console, "accept #3")
        await console.press("space", *"1122334455112233")
        assert "accept #3" in console.ladder()[0]
        assert "A3 is back" in console.ladder()[-1]
        assert "some rows give way" in console.screen()
        await console.press("space")
        await console.until(lambda: row_with(console, "accepted #3"))
        assert "some rows give way" not in console.screen()


@pytest.mark.slow
@pytest.mark.parametrize("fate", ["answered", "lost"])
async def test_the_clock_does_not_wait_for_a_poll(fate, monkeypatch):
    async with slow_console() as console:
        await console.press("plus", *"12345", *(["p"] if fate == "lost" else []))
        await asyncio.sleep(3)
        await console.press("minus")
        reader = console.cluster.trace.reader()
        arrows = Arrows(console, monkeypatch)
        await asyncio.sleep(15)
        sent = [it.event for it in reader.drain() if type(it.event) is Sent]
        assert any(type(it.body) is CatchUpRequest for it in sent)
        assert not row_with(console, "asks for")
        arrows.verify()


@pytest.mark.slow
async def test_the_chart_tells_the_wait_that_the_status_line_tells():
    async with slow_console() as console:
        await console.press("1", "2", "3")
        await console.submit("set x 1")
        await console.wait_for_status("has waited 0.4 s")
        while "has waited 0.7 s" not in console.status():
            told = float(re.search(r"has waited ([\d.]+) s", console.status())[1])
            number, unit = re.search(r"([\d.]+) (m?s) wait", console.screen()).groups()
            assert float(number) / (1000 if unit == "ms" else 1) == pytest.approx(told, abs=0.051)
            await console.next_frame()
        await console.press("r")
        await console.wait_for_answers(2)
        await console.next_frame()
        assert re.search(r"(?s) [12] answers?/s.* no wait", console.screen())


@pytest.mark.parametrize("seconds", [33, pytest.param(1_033, marks=pytest.mark.slow)])
async def test_rows_keep_their_milliseconds_and_their_labels(seconds):
    async with slow_console() as console:
        await console.press("plus")
        console.app.timeline.pace._now += seconds
        await asyncio.sleep(2)
        await console.press("minus")
        await console.submit("set x 1")
        await console.wait_for_answers(2)
        await console.next_frame()
        times = [line.split()[0] for line in console.ladder()[-4:]]
        assert all(re.fullmatch(r"\d+\.\d{3}", time) for time in times)
        assert len(set(times)) == 4
        assert "by 5 of 5 [CHOSEN]" in console.ladder()[-2]


@pytest.mark.slow
async def test_a_promise_gives_up_its_count_before_the_value_that_it_reports():
    async with slow_console() as console:
        await console.submit("set w 12")
        await console.until(lambda: is_flying(console, "accept #3"))
        console.cluster.faults.partition([["L1"]])
        await console.until(lambda: is_flying(console, "accepted #3"))
        await console.press("p")
        await console.until(lambda: not is_flying(console, "accepted #3"))
        await console.press("h")
        await console.until(lambda: row_with(console, "L1 leads"))
        assert row_with(console, "reports").rstrip(" …").endswith("reports #3 set w 12")


@pytest.mark.parametrize(
    ("before", "key", "untrue"),
    [
        ((), "p", "L2 is primary|L2 primary"),
        (("1",), "1", "A1 is down|A1 down"),
        (("1", "2", "3"), "3", "No quorum"),
    ],
)
async def test_the_status_line_joins_no_key_with_the_state_before_it(
    before, key, untrue, monkeypatch
):
    async with slow_console() as console:
        await console.press("space", *before)
        painted = []
        show = StatusLine.show

        def show_and_note(line, *args, **options):
            show(line, *args, **options)
            painted.append(" ".join(lines_of(line)) + str(line._wrapped))

        monkeypatch.setattr(StatusLine, "show", show_and_note)
        await console.press(key)
        await asyncio.sleep(0.3)
        told = [text for text in painted if console.last_message()[:12] in text]
        assert len(told) > 1
        assert not any(re.search(untrue, text) for text in told)
        assert "primary." in told[-1]


async def test_the_status_line_joins_no_key_with_the_past():
    async with slow_console() as console:
        await console.press("space", "p", "up", "up")
        assert console.view.primaries == ["L2"]
        assert "This is the past" in console.status()
        assert "failed" not in console.status()


async def test_the_status_line_joins_no_answer_with_the_past():
    async with slow_console() as console:
        await submit_until_flying(console, "reply #3")
        await console.press("home")
        await console.wait_for_status("set x 1 -> ok")
        assert "primary" not in console.screen().splitlines()[-2]


async def test_what_a_paused_node_has_sent_arrives():
    async with slow_console() as console:
        await submit_until_flying(console, "accept #3")
        console.cluster.pause("L2")
        await asyncio.sleep(1.5)
        assert row_with(console, "accept #3").count("▶") == 5


@pytest.mark.parametrize("is_slow", [False, True])
async def test_a_new_split_stops_a_delayed_message_only_in_slow_motion(is_slow):
    async with slow_console() as console:
        await console.press(*(() if is_slow else ("plus",)))
        cluster = console.cluster
        reader = cluster.trace.reader()
        cluster.faults.set_link("C1", "L2", LinkFaults(delay=0.03))
        cluster.submit("set x 1")
        events = []

        def has(kind):
            events.extend(it.event for it in reader.drain())
            return any(type(it) is kind and it.message.startswith("C1") for it in events)

        current_runner().run_until(lambda: has(Delayed), 5)
        cluster.faults.cut("C1", "L2")
        current_runner().run_until(lambda: has(Lost) or has(Delivered), 5)
        assert (has(Lost), has(Delivered)) == (is_slow, not is_slow)


async def test_at_full_speed_a_paused_node_keeps_its_delayed_datagrams():
    async with slow_console() as console:
        await console.press("plus")
        cluster = console.cluster
        cluster.faults.set_link("L2", "A1", LinkFaults(delay=0.5))
        await console.submit("set x 1")
        cluster.pause("L2")
        received = cluster.counters["A1"]["received"]
        cluster.fail("L1")
        await asyncio.sleep(1)
        assert cluster.counters["A1"]["received"] == received


async def test_missed_heartbeats_are_seen_before_the_takeover():
    async with slow_console() as console:
        await console.press("p")
        await console.until(lambda: re.search("heartbeats.*·", console.screen().splitlines()[3]))
        missed_at = real_time()
        await console.until(lambda: is_flying(console, "prepare 2.L1"))
        assert 1 < real_time() - missed_at < 8


@pytest.mark.slow
@pytest.mark.parametrize("keys", [(), ("1", "r", "2", "r")], ids=["calm", "nodes come back"])
async def test_no_overlapping_flight_is_late_on_the_screen_or_in_the_recording(keys, tmp_path):
    path = tmp_path / "run.jsonl"
    async with slow_console(record=path) as console:
        for number in range(10):
            console.cluster.submit(f"set k{number} 1")
            await asyncio.sleep(0.3 + number / 10)
            await console.press(*keys[number % 4 :][:1])
        await console.wait_for_answers(11)
        shown = labels(console.app.timeline.latest_ladder.rows)
    assert not UNTRUE.search(str(shown))
    assert sum(label.startswith("reply") for label in shown) == 12
    replayed = Ladder()
    replayed.apply_all(read_trace(path))
    assert labels(replayed.rows) == shown


@pytest.mark.slow
async def test_the_load_runs_on_the_slow_clock_and_is_not_folded():
    async with slow_console() as console:
        await console.press("w")
        began = console.cluster.now
        await console.until(lambda: is_flying(console, "request work-9"))
        assert console.cluster.now - began == pytest.approx(9 / 20, abs=0.03)
        assert "load 20/s." in console.status()
        assert "≈" not in console.screen()
        await console.press("plus")
        assert console.app.timeline.log.is_folded


async def test_in_the_past_the_keys_set_the_playback_which_rejoins_a_stopped_present():
    async with slow_console() as console:
        await submit_until_flying(console, "accepted #3")
        await console.press("space", "up", "up", "minus")
        assert (
            console.last_message()
            == "Paused. Space will play in slow motion: a message travels for 2 s."
        )
        await console.wait_for_status("This is the past; the cluster is stopped.")
        await console.press("space")
        await console.until(lambda: console.app.timeline.follows)
        await console.next_frame()
        assert "STOPPED" in console.top()
        assert "AGO" not in console.top()
        await console.press("space")
        await console.wait_for_answers(2)


@pytest.mark.parametrize(
    ("keys", "message", "next_key"),
    [
        (["up"], "Paused.", "end"),
        (["up"], "Paused.", "space"),
        (["home", "space"], "Playing in", "space"),
        (["home", "space"], "Playing in", "end"),
    ],
)
async def test_what_a_speed_key_says_of_the_playback_goes_when_that_changes(
    keys, message, next_key
):
    async with slow_console() as console:
        await console.press(*keys, "minus")
        assert message in console.status()
        await console.press(next_key)
        await console.next_frame()
        assert message not in console.status()


async def test_a_stopped_cluster_is_not_said_to_need_only_waiting():
    async with slow_console() as console:
        await console.press("p")
        await console.submit("set x 1")
        await asyncio.sleep(2)
        assert "You only have to wait" in await console.why("E")
        await console.press("space")
        for text in (console.app.main.why.text, await console.why("escape", "E")):
            assert "You only have to wait" not in text
            assert "The cluster is stopped: space lets it go on." in text


@pytest.mark.slow
async def test_a_gap_is_made_at_full_speed():
    async with slow_console() as console:
        await console.press("space", "G")
        assert "back at full speed" in console.status()
        await console.press("minus")
        assert console.last_message() == "A gap is being made, which needs full speed."
        await console.wait_for_status("is made")
        await console.press("end", "minus")
        assert "SLOW MOTION" in console.top()


@pytest.mark.slow
async def test_the_lab_opens_on_a_stopped_flight_and_leaves_it_stopped():
    async with slow_console() as console:
        await submit_until_flying(console, "accept #3")
        await console.press("space", "O")
        await console.until(lambda: console.app.timeline.takes_moves)
        await console.press("minus")
        assert "real time" not in console.last_message()
        await console.press("space")
        await console.until(lambda: row_with(console, "reply #3"))
        assert console.app.viewer.home.is_stopped
        assert console.cluster.unanswered == 1


async def test_a_phone_has_buttons_for_slow_motion():
    def buttons():
        bar = button_bar(console.app).buttons
        assert len(bar) == MAX_BUTTONS
        return [(button.key, button.label) for button in bar]

    async with slow_console() as console:
        assert buttons()[-4:-1] == [("-", "slower"), ("space", "stop"), ("+", "faster")]
        assert {"s", "p", "x", "L", "%", "."} <= dict(buttons()).keys()
        await console.press("space")
        assert ("space", "go on") in buttons()
        await console.press("plus")
        assert buttons()[-4] == ("-", "slow motion")


WALK_KEYS = (
    *("minus", "minus", "minus", "plus", "space", "space", "space", "up", "end", "end"),
    *("full_stop", "full_stop", "up", "up", "right", "comma", "space", "L", "percent_sign"),
    *(
        "1",
        "2",
        "3",
        "p",
        "r",
        "a",
        "x",
        "h",
        "v",
        "n",
        "w",
        "L",
        "percent_sign",
        "at",
        "E",
        "escape",
        "s",
        "s",
        "C",
    ),
)


@pytest.mark.slow
@pytest.mark.parametrize(
    "seed", [0, 1, *(pytest.param(seed, marks=pytest.mark.soak) for seed in range(2, 30))]
)
async def test_a_walk_among_the_fault_keys_is_safe_and_truly_drawn(seed, tmp_path, monkeypatch):
    rng = random.Random(seed)
    async with slow_console(seed=seed, data_dir=tmp_path if seed % 2 else None) as console:
        cluster = console.cluster
        arrows = Arrows(console, monkeypatch)
        timers = Timers(console, monkeypatch)
        times = []
        for key in rng.choices(WALK_KEYS, k=50):
            await console.press(key)
            if key == "s":
                await console.type("incr n")
            elif console.app.screen is not console.app.main:
                await console.press("enter")
            await asyncio.sleep(rng.choice([0, 0, 0.3, 1.2]))
            times.append(cluster.now)
        assert times == sorted(times)
        await console.press("escape", "escape", "end", "plus", "plus", "plus", "minus")
        await console.submit("incr n")
        await asyncio.sleep(5)
        for seq in rng.choices(arrows.sent_seqs, k=5):
            await console.press("number_sign")
            await console.type(f"event {seq - 1}")
            await console.press("space")
            await asyncio.sleep(20)
            if arrows.checked["playback"]:  # not if more travel than fit
                break
        arrows.verify()
        assert arrows.checked.keys() == {"present", "playback"}
        await timers.verify()
        assert timers.checked.keys() >= {"present", "heartbeat"}
        await console.press("escape", "end", "r", "plus", "plus", "plus")
        cluster.faults.clear()
        answer = cluster.submit("set z 1")
        await console.until(answer.done)
        assert answer.result().result == "ok"
        assert (cluster.violation, cluster.why_unchecked, cluster.failures) == (None, "", ())
        assert console.top().endswith("  SAFE ")
