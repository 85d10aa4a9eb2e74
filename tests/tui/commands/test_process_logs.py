"""`check`, `explain` and `replay` with the logs of another program, one file for each process."""

import ast
import json
import re
import subprocess
import sys
from pathlib import Path

import pytest

from paxos_engine import Entry, write_trace
from paxos_engine.checks.agreement import ONE_VALUE
from paxos_engine.checks.reports import TRUE_REPORT
from paxos_engine.roles.events import TurnsTaken
from paxos_engine.scenarios.wrong_rules import WRONG_RULES
from paxos_engine.simulation.swarm import generate_plan
from paxos_engine.simulation.trial import run_plan
from paxos_tui.commands.replay import open_timeline
from tests.checks.malformed_logs import AT_ANY_LEVEL, WITH_MESSAGES, everywhere, setting, without
from tests.checks.other_designs import DESIGNS, Run
from tests.layers import ROOT
from tests.trace.other_program import by_process, run, saved
from tests.tui.command import call
from tests.work_budget import one_in

EXAMPLE = ROOT / "examples/three_processes.py"
FORMAT_ERRORS = AT_ANY_LEVEL | WITH_MESSAGES


def words(done):
    return " ".join((done.stdout + done.stderr).split())


def logs_of_the_example(folder, *options):
    subprocess.run([sys.executable, EXAMPLE, folder, *options], check=True, timeout=120)
    return sorted(map(str, folder.iterdir()))


def final_label(paths):
    timeline = open_timeline([Path(path) for path in paths])
    timeline.cursor.go_to_end()
    timeline.cursor.finish_seek()
    return timeline.verdict.label


def test_the_example_imports_only_the_standard_library():
    nodes = list(ast.walk(ast.parse(EXAMPLE.read_text("utf-8"))))
    names = [node.module for node in nodes if isinstance(node, ast.ImportFrom)]
    names += [node.names[0].name for node in nodes if isinstance(node, ast.Import)]
    assert {name.partition(".")[0] for name in names} <= sys.stdlib_module_names


@pytest.mark.real_time
def test_the_example_is_safe(tmp_path):
    logs = logs_of_the_example(tmp_path)
    report = json.loads(call("check", *logs, "--json").stdout)
    assert (report["verdict"], report["checks_left_out"], len(logs)) == ("safe", [], 3)
    assert report["instances"] >= 6
    assert call("check", *logs[:2]).returncode == 3
    assert call("check", logs[0]).returncode == 3


@pytest.mark.real_time
def test_the_bug_of_the_example_is_found_and_blamed_on_an_acceptor(tmp_path):
    logs = logs_of_the_example(tmp_path, "--bug")
    done = call("check", *logs)
    assert done.returncode == 1
    assert f'Probable cause: it departs from "{TRUE_REPORT}"' in words(done)
    assert ONE_VALUE in words(done)
    explained = call("explain", *logs, "--instance", "1").stdout
    assert "WRONG: A" in explained
    assert "WRONG: L" not in explained


def test_every_way_to_print_takes_several_files(tmp_path):
    logs = saved(tmp_path, by_process(run()))
    for form in ("--ladder", "--mermaid", "--chart"):
        done = call("replay", *logs, form)
        assert (done.returncode, done.stderr) == (0, "")
        assert "3 answers" in done.stdout or "set k 3" in done.stdout
        assert call("replay", *logs[1:], form).returncode == 3


def test_explain_says_where_an_event_stands(tmp_path):
    logs = saved(tmp_path, by_process(run()))
    done = call("explain", *logs, "--event", "1")
    assert done.returncode == 0
    assert f"This event is in {logs[0]}, line 2." in done.stdout


def test_explain_says_if_the_order_is_unknown_or_the_format_is_not_kept(tmp_path):
    logs = saved(tmp_path, by_process(run(level="protocol")))
    done = call("explain", *logs, "--instance", "1")
    assert done.returncode == 3
    assert "is ordered partly by clocks" in done.stdout
    assert "WRONG" not in done.stdout
    (log,) = saved(tmp_path, {"one.jsonl": without("synced")(run())})
    done = call("explain", log, "--instance", "1")
    assert done.returncode == 3
    assert "departs from the format at line" in done.stdout


def test_explain_takes_the_names_of_another_program(tmp_path):
    names = {"A1": "disk-one", "C1": "app"}
    rename = everywhere({"node", "from", "to", "client"}, lambda name: names.get(name, name))
    relist = everywhere({"acceptors", "voters"}, lambda old: [names.get(it, it) for it in old])
    (log,) = saved(tmp_path, {"one.jsonl": relist(rename(run()))})
    assert call("explain", log, "--node", "disk-one").stdout.startswith("disk-one ")
    assert "'set k 2'" in call("explain", log, "--command", "app#2").stdout


@pytest.mark.slow
def test_the_console_gives_the_verdict_of_check(tmp_path):
    assert final_label(saved(tmp_path, by_process(run()))) == "SAFE"
    assert final_label(saved(tmp_path, by_process(run()))[1:]).startswith("NOT CHECKED")
    hidden = by_process(run(bug="hides votes", level="protocol"))
    assert final_label(saved(tmp_path, hidden)).startswith("NOT SAFE: A")
    for error in (
        setting("", "event", str.capitalize),
        without("synced", "learned", "applied", "answered"),
        without("submitted"),
    ):
        label = final_label(saved(tmp_path, {"one.jsonl": error(run(level="protocol"))}))
        assert label.startswith("NOT CHECKED"), label


def test_the_console_is_not_safe_after_an_unknown_event(tmp_path):
    lines = [*run(commands=1), {"t": 1, "node": "A1", "event": "gc"}]
    for files in ({"one.jsonl": lines}, by_process(lines)):
        assert final_label(saved(tmp_path, files)).startswith("NOT CHECKED")


@pytest.mark.slow
def test_no_command_blames_another_design(tmp_path):
    lines = [line | {"t": line["t"] + 1.7e9} for line in Run(1, set(DESIGNS), steps=120).lines]
    (log,) = saved(tmp_path, {"one.jsonl": lines})
    Path(log).write_bytes(b"starting\n" + Path(log).read_bytes())
    report = words(call("check", log))
    assert "without 1 line of other output" in report
    assert "warning it departs from" in report
    assert report.endswith("verdict safe")
    assert final_label([log]) == "SAFE"
    for command, *options in (["replay", "--ladder"], ["explain", "--instance", "1"]):
        done = call(command, log, *options)
        assert done.returncode == 0
        assert not re.search("WRONG|None|17000", done.stdout)


def test_the_report_gives_a_format_error_beside_a_violation(tmp_path):
    (log,) = saved(tmp_path, {"one.jsonl": without("submitted")(run(bug="ignores reports"))})
    done = call("check", log)
    assert done.returncode == 1
    assert "\nformat     line " in done.stdout


@pytest.mark.parametrize("command", [["check"], ["explain", "--node", "A1"], ["replay", "--chart"]])
def test_a_file_that_does_not_belong_gets_one_line(tmp_path, command):
    logs = saved(tmp_path, by_process(run(commands=1)))
    (tmp_path / "notes.txt").write_text("hello\n")
    for extra, said in (
        (logs[0], "is given twice"),
        (f"{tmp_path}/gone.jsonl", f"cannot read {tmp_path}/gone.jsonl"),
        (f"{tmp_path}/notes.txt", "notes.txt, line 1: not JSON"),
    ):
        done = call(*command, *logs, extra)
        assert done.returncode == 2
        assert said in done.stderr
        assert len(done.stderr.splitlines()) == 1


def test_a_wrong_rule_that_never_syncs_is_no_format_error(tmp_path):
    entries = []
    run_plan(generate_plan(0, WRONG_RULES["answer-first"].rules), (entries.append,))
    turns = TurnsTaken(b"", {"wrong_rules": ["answer-first"]})
    write_trace(tmp_path / "run.jsonl", [*entries, Entry(entries[-1].seq + 1, 9.0, "L1", turns)])
    assert call("check", str(tmp_path / "run.jsonl")).returncode == 1


@pytest.mark.parametrize("name", one_in(14, FORMAT_ERRORS))
def test_no_command_blames_a_node_for_a_format_error(tmp_path, name):
    (log,) = saved(tmp_path, {"one.jsonl": FORMAT_ERRORS[name][0](run(commands=2))})
    for command in (["explain", log, "--instance", "1"], ["replay", log, "--ladder"]):
        done = call(*command)
        assert done.returncode == 3
        assert not re.search("WRONG|RULE BROKEN", done.stdout)
        assert FORMAT_ERRORS[name][1] in words(done)


def test_a_promise_of_an_older_number_is_shown_and_its_leader_blamed(tmp_path):
    lines = run(commands=2)
    first, *_, last = (line for line in lines if line["event"] == "proposed")
    promises = [line for line in lines if line.get("kind") == "promise"]
    stale = next(line for line in promises if line["message"] in first["promises"])
    fresh = [line for line in promises if line["message"] in last["promises"]]
    kept = next(line for line in fresh if line["node"] != stale["node"])
    last["promises"] = [kept["message"], stale["message"]]
    unheard = {line["message"] for line in promises[promises.index(fresh[0]) :]} - {kept["message"]}
    lines = [it for it in lines if it["event"] != "delivered" or it["message"] not in unheard]
    (log,) = saved(tmp_path, {"one.jsonl": lines})
    report = json.loads(call("check", log, "--json").stdout)
    assert lines.index(stale) + 1 in [step["line"] for step in report["departures"][0]["proof"]]
    assert "WRONG: L" in call("explain", log, "--instance", str(last["instance"])).stdout


def test_the_report_says_if_there_was_no_answer_to_judge(tmp_path):
    for lines, is_said in ((run(), False), (without("answered")(run()), True)):
        (log,) = saved(tmp_path, {"one.jsonl": lines})
        assert ("nothing to judge" in call("check", log).stdout) is is_said
