"""Every view shows the result that the program got, while recordings keep the store's `ok`."""

import json
import re

from msgspec.structs import replace

from paxos_engine import ClusterConfig, ClusterView, read_trace
from paxos_engine.checks.safety import SafetyChecker
from paxos_engine.ladder.fold import Ladder
from paxos_engine.roles import events as ev
from paxos_engine.roles.messages import Replies
from paxos_tui.timeline import index
from tests.bundled_scenarios import played
from tests.runtime.driving import new_cluster
from tests.tui.command import call
from tests.tui.driving import open_console, open_run, timeline_of
from tests.tui.lab_driving import LabDriver

OK = re.compile(r"\bok\b")


class Agreeable:
    """A user's machine that says "ok" to everything."""

    def apply(self, value):
        return "ok"

    def snapshot(self):
        return b""

    def restore(self, snapshot):
        pass


def record(path, *values, **options):
    """Record a run of `values`, one after the other; return the results that the program got."""
    with new_cluster(ClusterConfig(record=path, **options)) as cluster:
        return [cluster.submit(value).result().result for value in values]


def replies_in_log(path):
    return re.findall(r"reply #(?:[2-9]) '?(\w+)", call("replay", str(path), "--ladder").stdout)


def test_replay_agrees_with_the_program_and_the_recording_keeps_its_ok(tmp_path):
    path = tmp_path / "run.jsonl"
    results = record(path, "sett x 5", "set x ok", b"set x 1", "get x", "hello")
    assert results == ["ordered", "ok", "ordered", "ok", "ordered"]
    assert replies_in_log(path) == results
    diagram = call("replay", str(path), "--mermaid").stdout
    assert re.findall(r"reply #35;[2-9] (\w+)", diagram) == results
    assert "ordered" not in path.read_text().replace(str(tmp_path), "")
    assert call("check", str(path)).returncode == 0


def test_a_users_machine_keeps_its_ok(tmp_path):
    path = tmp_path / "run.jsonl"
    assert record(path, "hello", machine=Agreeable) == replies_in_log(path) == ["ok"]
    assert "'ok'" in call("explain", str(path), "--command", "C1#1").stdout


def test_a_recording_that_names_no_machine_shows_what_it_stored(tmp_path):
    path = tmp_path / "run.jsonl"
    record(path, "hello")
    first, rest = path.read_text().split("\n", 1)
    header = json.loads(first)
    del header["has_own_machine"]
    path.write_text(f"{json.dumps(header)}\n{rest}")
    assert replies_in_log(path) == ["ok"]


def test_explain_says_ordered_for_the_command_and_each_of_its_events(tmp_path):
    path = tmp_path / "run.jsonl"
    record(path, "hello")
    questions = [("--command", "C1#1")]
    questions += [("--event", str(it.seq)) for it in read_trace(path) if "'ok'" in repr(it.event)]
    assert len(questions) >= 4
    for question in questions:
        text = call("explain", str(path), *question).stdout
        assert "'ordered'" in text
        assert not OK.search(text)


def test_replies_that_share_a_message_keep_their_own_results_in_copies_of_a_view(tmp_path):
    path = tmp_path / "run.jsonl"
    with new_cluster(ClusterConfig(record=path)) as cluster:
        futures = [cluster.submit(value) for value in ["hello", "set x 1"] * 5]
        results = [future.result().result for future in futures]
    view, ladder = ClusterView(), Ladder()
    for entry in read_trace(path):
        view, ladder = view.copy(), ladder.copy()
        view.apply(entry)
        ladder.apply(entry)
    assert [answer.result for answer in view.answers] == results
    for messages in (view.log, [message for row in ladder.rows for message in row.messages]):
        replies = [it for m in messages if type(m.body) is Replies for it in m.body.replies]
        assert replies
        assert [it.result for it in replies] == [results[it.sequence - 1] for it in replies]


def test_seeking_back_through_checkpoints_keeps_the_results(tmp_path, monkeypatch):
    monkeypatch.setattr(index, "CHECKPOINT_SPACING", 7)  # also between a command and its reply
    results = record(tmp_path / "run.jsonl", *["hello", "set x 1"] * 3)
    entries = list(read_trace(tmp_path / "run.jsonl"))
    answers = [entry for entry in entries if type(entry.event) is ev.Answered]
    cursor = timeline_of(entries).cursor
    cursor.go_to_end()
    cursor.finish_seek()
    for answer, result in reversed(list(zip(answers, results, strict=True))):
        cursor.go_to_event(answer.seq)
        cursor.finish_seek()
        replies = [row for row in cursor.rows().rows if row.kind == "reply"]
        row = [row for row in replies if row.seq <= answer.seq][-1]
        assert cursor.view.answers[-1].result == row.subject == result


def test_a_trace_that_lacks_the_submission_knows_the_command_from_its_application(tmp_path):
    record(tmp_path / "run.jsonl", "hello")
    view = ClusterView()
    entries = read_trace(tmp_path / "run.jsonl")
    view.apply_all(it for it in entries if not isinstance(it.event, ev.Submitted))
    assert [answer.result for answer in view.answers] == ["ordered"]


def test_the_evidence_of_a_violation_says_ordered():
    assert "with result 'ordered'" in "".join(played("S11", wrong=True).explanation)
    entries = played("S11").entries
    applied = next(it for it in entries if type(it.event) is ev.Applied and it.event.result == "ok")
    checker = SafetyChecker.of(entries[0].event)
    for entry in [*entries, replace(applied, seq=entries[-1].seq + 1)]:
        checker.observe(entry)
    assert "with result 'ordered'" in "".join(checker.explanation)


async def test_the_log_the_messages_the_explanation_and_the_export_say_ordered():
    async with open_console((120, 36)) as console:
        await console.submit("sett x 5")
        await console.wait_for_text("reply #2 ordered")
        assert any("ordered" in row for row in console.rows("log", 120))
        await console.press("y")
        await console.until(lambda: "reply #2 ordered" in console.app.clipboard)
        assert "with the result 'ordered'" in await console.why("enter")
        assert not OK.search(console.screen())


async def test_the_progress_line_of_a_replay_says_ordered(tmp_path):
    record(tmp_path / "run.jsonl", "hello")
    entries = list(read_trace(tmp_path / "run.jsonl"))
    end = max(at for at, entry in enumerate(entries) if type(entry.event) is ev.Answered)
    async with open_run(entries[: end + 1], (200, 50)) as console:
        await console.press("end")
        await console.until(lambda: "gets the answer 'ordered'" in console.progress())


async def test_a_lab_says_ordered_for_a_command_from_before_it_began():
    async with open_console((120, 36)) as live:
        console = LabDriver(live.app, live.pilot)
        await console.submit("set x 1")
        await console.wait_for_answers(1)
        console.cluster.faults.partition([set(console.cluster.acceptors)])
        await console.submit("hello")
        await console.wait_for_text("request hello")
        await console.keys("O")
        await console.keys("M")
        await console.type("heal")
        await console.keys("space")
        await console.wait_for_text("reply #3 ordered")


async def test_plain_text_is_answered_as_chosen_and_keeps_its_result():
    async with open_console() as console:
        await console.submit("x")
        await console.wait_for_status("x -> ")
        assert console.last_message() == "x -> chosen, in #2. As plain text, it changes no key."
        assert [answer.result for answer in console.view.answers] == ["ordered"]
