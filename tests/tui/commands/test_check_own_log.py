"""`check` on a user's own log: the plain form, departures, and the defaults of the full form."""

import json
import re
from pathlib import Path

import pytest

from paxos_engine.trace.recording.loggers import DEFAULTS, MESSAGE_DEFAULTS
from paxos_engine.trace.recording.plain.values import MAX_VALUES_COUNTED
from paxos_tui.commands.replay import open_timeline
from tests.checks.log_builder import HIGH, MID, Y, chosen, voted
from tests.checks.plain_logs import accepted, decided, overruled, promised
from tests.trace.other_program import by_process, run, saved
from tests.tui.command import call


def plain_log(folder, *votes, name="log.jsonl"):
    """Write votes, each a node, a ballot and a value, and a line of another event."""
    lines = [{"node": n, "event": "accepted", "ballot": b, "value": v} for n, b, v in votes]
    lines.append({"event": "gc"})
    (folder / name).write_text("".join(f"{json.dumps(line)}\n" for line in lines))
    return str(folder / name)


def words(done):
    return " ".join((done.stdout + done.stderr).split())


def test_the_report_says_what_it_has_read_and_assumed(tmp_path):
    done = call("check", plain_log(tmp_path, (0, 1, "x"), (1, 1, "x")))
    assert done.returncode == 0
    assert "3 acceptors (1 without a line), and a quorum of 2" in words(done)
    assert "0 promises, 2 votes and 0 decisions skipped unknown events: 'gc' (1)" in words(done)


def test_the_report_says_that_it_has_assumed_a_single_decree(tmp_path):
    done = call("check", plain_log(tmp_path, (0, 1, "x"), (1, 1, "y")))
    assert 'no line has an "instance", so this is taken for a single decree' in words(done)


@pytest.mark.parametrize("later", [[], accepted("cd", 2)], ids=["doubt", "departure"])
def test_a_decision_on_a_smaller_quorum_names_the_option(later, tmp_path):
    lines = promised("abcde", 1) + accepted("ab", 1) + decided("a") + later
    log = tmp_path / "log.jsonl"
    log.write_text("\n".join(map(json.dumps, lines)))
    overview, verdict = words(call("check", str(log))).split("verdict")
    assert "chooses a value with 2 votes, give --phase2 2" in overview
    assert "--phase2" in verdict
    assert call("check", str(log), "--phase2", "2").returncode == 0
    assert "only a guess" not in words(call("check", str(log), "--phase2", "3"))


@pytest.mark.parametrize(
    ("verdict", "code", "more"),
    [("DEPARTS", 3, []), ("VIOLATED", 1, accepted("a", 1)), ("not", 3, decided("a", "y", 1))],
)
def test_the_causes_of_a_step_back_stand_directly_below_the_verdict(verdict, code, more, tmp_path):
    lines = promised("ab", 2) + accepted("ab", 2) + promised("a", 1) + more
    log = tmp_path / "log.jsonl"
    log.write_text("\n".join(map(json.dumps, lines)))
    done = call("check", str(log))
    row = re.search(rf"verdict +{verdict}.*(\n {{11}}.*)+", done.stdout)[0]
    assert done.returncode == code
    for said in ("line 1, then line 5", "lost disk", "several runs", "begin with the round"):
        assert said in " ".join(row.split())
    assert "from_instance" in row
    for habit in ("outside the acceptor's lock", "votes that are copied"):
        assert re.search(f"(?m)^ +- logging {habit}", row)


@pytest.mark.parametrize(
    ("line", "faults"),
    [
        (
            '{"node": 0, "type": "accepted", "slot": 0, "round": 1, "cmd": "x"}',
            'it lacks "event": "accepted", "instance", "ballot" and "value".',
        ),
        (
            '{"node": 0, "type": "accepted", "slot": 0, "ballot": 1, "value": "x"}',
            'it lacks "event": "accepted" and "instance".',
        ),
        (
            '{"id": 0, "event": "promise", "instance": 0, "round": 1}',
            'it lacks "event": "promised", "node" and "ballot".',
        ),
        (
            '{"node": 0, "event": "accepted", "slot": 0, "round": 1, "cmd": "x"}',
            "accepted lacks 'ballot'.*'value'.*'instance'",
        ),
        (
            "level=INFO msg=accepted node=0 slot=0 ballot=1 value=x",
            'not JSON.* it lacks "event": "accepted" and "instance".',
        ),
    ],
)
def test_a_first_attempt_is_shown_a_plain_line_and_all_that_it_lacks(line, faults, tmp_path):
    logs = [tmp_path / "first.log", tmp_path / "second.log"]
    for log in logs:
        log.write_text(f"listening on port=80\n{line}\n")
    for files in (logs[:1], logs):
        done = call("check", *map(str, files))
        assert done.returncode in (2, 3)
        assert re.search(f'line 2: {faults}.* {{"node": 0, "event": ', words(done))
        assert not re.search(r"\bseq\b", words(done))


def test_the_full_form_is_read_in_utf_16_too(tmp_path):
    (log,) = saved(tmp_path, {"full.jsonl": run()})
    commands = [("check", log), ("explain", log, "--instance", "1"), ("replay", log, "--ladder")]
    clean = [call(*command).stdout for command in commands]
    Path(log).write_text(Path(log).read_text(), encoding="utf-16")
    assert [call(*command).stdout for command in commands] == clean


def test_options_correct_the_size_of_the_cluster(tmp_path):
    first = plain_log(tmp_path, (0, 1, "x"), (1, 1, "x"), name="first.jsonl")
    second = plain_log(tmp_path, (2, 2, "y"), (3, 2, "y"), (4, 2, "y"), name="second.jsonl")
    assert call("check", first, second).returncode == 0
    done = call("check", first, second, "--phase2", "2", "--json")
    report = json.loads(done.stdout)
    assert (done.returncode, report["plain"]["acceptors"], report["plain"]["phase2"]) == (1, 5, 2)
    assert [(step["file"], step["line"]) for step in report["proof"]][-1] == (second, 2)
    assert "7 acceptors" in call("check", first, second, "--acceptors", "7").stdout
    refused = call("check", first, second, "--acceptors", "3")
    assert (refused.returncode, refused.stderr.count("\n")) == (2, 1)


def test_a_header_leaves_no_room_for_those_options(tmp_path):
    (log,) = saved(tmp_path, {"full.jsonl": chosen().lines})
    done = call("check", log, "--phase2", "1")
    assert done.returncode == 2
    assert "--phase2 is for a plain log" in done.stderr


def test_text_from_the_log_cannot_control_the_terminal(tmp_path):
    log = plain_log(tmp_path, ("a\x1b[2J\n", 1, "\x9b\ud800"), ("b\ud800", 1, "\u202e" * 20))
    done = call("check", log)
    assert done.returncode == 1
    assert all(line.isprintable() for line in done.stdout.split("\n"))


@pytest.mark.parametrize("command", [("explain", "--instance", "1"), ("replay", "--ladder")])
def test_the_other_commands_ask_for_the_full_form_in_one_line(command, tmp_path):
    log = plain_log(tmp_path, (0, 1, "x"))
    for files in ([log], [log, plain_log(tmp_path, (1, 1, "x"), name="other.jsonl")]):
        done = call(*command, *files)
        assert (done.returncode, done.stdout, done.stderr.count("\n")) == (2, "", 1)
        assert "needs the full form" in done.stderr


def test_a_departure_is_loud_unless_only_the_votes_count(tmp_path):
    (log,) = saved(tmp_path, {"full.jsonl": chosen().promise("A1", MID).lines})
    done = call("check", log)
    assert done.returncode == 3
    assert "verdict DEPARTS from the paper: a promise reports what was accepted" in words(done)
    assert "line 9, 8.000 s: A1 promises 1.L2" in words(done)
    assert "no harm in this run. It is a bug, unless your design does so on purpose" in words(done)
    report = json.loads(call("check", log, "--json").stdout)
    assert (report["verdict"], report["only_departs"]) == ("not checked", True)
    lenient = call("check", log, "--votes-only")
    assert lenient.returncode == 0
    assert 'warning it departs from "a promise reports what was accepted"' in words(lenient)
    assert "correct Paxos" not in words(lenient)


def test_a_departure_in_a_log_that_is_not_fully_checked_is_not_called_harmless(tmp_path):
    (log,) = saved(tmp_path, {"full.jsonl": chosen().promise("A1", MID).add("A1", "gc").lines})
    said = words(call("check", log))
    assert "departure it departs from" in said
    assert "no harm" not in said


def test_a_violation_names_the_departure_before_it(tmp_path):
    (log,) = saved(tmp_path, {"full.jsonl": chosen().promise("A1", HIGH).propose(HIGH, Y).lines})
    done = call("check", log)
    assert done.returncode == 1
    assert "Here, L1 proposes C1#2 'set k y' for #1 under 2.L1, but" in words(done)
    assert 'Probable cause: it departs from "a promise reports what was accepted"' in words(done)


def test_the_console_agrees_on_files_without_messages(tmp_path):
    def opened(log):
        files = saved(tmp_path, by_process(log.sync("A3").lines))
        index = open_timeline(list(map(Path, files))).cursor.index
        while not index.at_end:
            index.advance(100)
        return index, words(call("check", *files))

    index, said = opened(chosen().learn())
    assert not index.unchecked
    assert f"checks {index.rules} of 32 invariants" in said
    index, said = opened(voted().learn())
    assert "nothing is chosen there" in index.unchecked
    assert index.unchecked in said


def test_a_log_may_leave_out_every_field_that_has_a_default(tmp_path):
    lines = run()
    for line in lines:
        defaults = DEFAULTS.get(line["event"]) or MESSAGE_DEFAULTS.get(line.get("kind"), {})
        for key in (*defaults, "cursor"):
            line.pop(key, None)
    done = call("check", *saved(tmp_path, {"full.jsonl": lines}))
    assert done.returncode == 0, done.stdout
    assert "checks 32 invariants and linearizability" in words(done)


def test_one_run_names_all_faults_of_a_line(tmp_path):
    lines = [*chosen().lines, {"node": 1, "event": "promised", "number": 3, "Compacted": 0}]
    said = words(call("check", *saved(tmp_path, {"full.jsonl": lines})))
    for field in ("t", "node", "number", "from_instance", "reported", "Compacted", "mark"):
        assert f"'{field}'" in said


@pytest.mark.parametrize("options", [(), ("--instance", "1")])
def test_the_ladder_says_why_a_log_without_messages_has_no_rows(options, tmp_path):
    done = call("replay", *saved(tmp_path, {"full.jsonl": chosen().lines}), "--ladder", *options)
    assert "has no messages (level protocol)" in words(done)


def check_lines(folder, lines, *options):
    log = folder / "log.jsonl"
    log.write_text("".join(f"{json.dumps(line)}\n" for line in lines))
    return call("check", str(log), *options)


@pytest.mark.parametrize(
    ("values", "count", "row"),
    [
        (["x"], 1, 'only "x" verdict'),
        (["start", "x", "x", None], 3, '3 different, such as "x" verdict'),
        ([7, 7], 1, "only 7 All commands look alike"),
        ([None, 7, 7], 2, "only 7 and the no-op All commands look alike"),
        ([None, None], 1, "only null All commands look alike"),
        (["x" * 500], 1, f'only "{"x" * 59}... verdict'),
        (range(MAX_VALUES_COUNTED + 1), 10_000, "at least 10,000 different, such as 10000 verdict"),
    ],
)
def test_a_safe_report_shows_its_values(values, count, row, tmp_path):
    lines = promised("ab", 1, None)
    for instance, value in enumerate(values):
        lines += accepted("a", 1, value, instance)
    done = check_lines(tmp_path, lines)
    assert done.returncode == 0
    assert f"values {row}" in words(done)
    plain = json.loads(check_lines(tmp_path, lines, "--json").stdout)["plain"]
    assert plain["values"] == count
    assert plain["example_value"] in row.split()


def test_values_that_a_logger_has_emptied_get_their_advice_once(tmp_path):
    done = check_lines(tmp_path, accepted("ab", 1, {}) + accepted("ab", 1, {}, 1))
    assert (done.returncode, words(done).count("such as its id")) == (3, 1)


def test_a_plain_log_calls_no_violation_later_than_another(tmp_path):
    done = check_lines(tmp_path, accepted("ab", 1) + accepted("bc", 2, "y"))
    assert words(done).endswith("1 more violation: a chosen value is never overruled.")


def test_running_out_of_memory_is_one_line_and_no_verdict(tmp_path, monkeypatch):
    def exhaust(*lines):
        raise MemoryError

    monkeypatch.setattr("paxos_engine.trace.recording.plain.log.read_plain_line", exhaust)
    assert check_lines(tmp_path, accepted("ab", 1)) == (2, "", "paxos-tui: out of memory\n")


def test_a_log_without_votes_has_no_values(tmp_path):
    assert "values none verdict not checked" in words(check_lines(tmp_path, promised("ab", 1)))


def test_the_example_of_a_value_cannot_control_the_terminal(tmp_path):
    done = check_lines(tmp_path, accepted("ab", 1, "a\x1b[2J\x9b\u202e"))
    assert 'values only "a' in words(done)
    assert words(done).isprintable()


@pytest.mark.parametrize(
    ("lines", "code"),
    [
        (overruled(), 1),
        (accepted("a", 1, "x") + accepted("b", 1, "y"), 1),
        (accepted("ab", 1, "x") + decided("a", "y"), 1),
        (decided("a", "y") + accepted("ab", 1, "x"), 1),
        (decided("a", "x") + decided("b", "y") + accepted("a", 1), 1),
        (accepted("a", 1, "x") + accepted("c", 2, "y"), 3),
    ],
)
def test_two_compared_values_are_doubted_after_the_evidence(lines, code, tmp_path):
    done = check_lines(tmp_path, lines)
    assert done.returncode == code
    assert words(done).index("one command that is logged differently") > words(done).rindex('"y"')
    assert ("\nvalues " in done.stdout) == (code != 1)


def test_a_broken_promise_is_not_put_down_to_its_value(tmp_path):
    done = check_lines(tmp_path, promised("ab", 2) + accepted("a", 1))
    assert done.returncode == 1
    assert "logged differently" not in words(done)
