"""The console shows the store's commands as they are typed, and programs get the stored form."""

import asyncio
import json
import re
from functools import cache

import pytest
from click.testing import CliRunner
from msgspec.structs import replace

from paxos_engine import ClusterConfig, ClusterView, Evidence, Store, explain_instance, tell, words
from paxos_engine.lab import Lab
from paxos_engine.lab.branches import Difference
from paxos_engine.roles import events as ev
from paxos_engine.roles.history.machine import KeyValueStore
from paxos_engine.roles.values import Command
from paxos_engine.trace.value_text import as_typed, with_typed_commands
from paxos_engine.typed_text import parse_typed
from paxos_engine.why.event import explain_event
from paxos_tui.cli import cli
from paxos_tui.console.handlers.explain import explain_row
from paxos_tui.console.screens.help import ViolationScreen
from tests.runtime.driving import new_cluster
from tests.tui.driving import finish, open_console, open_run, open_trace, painted
from tests.tui.lab_driving import open_lab

TYPED = "del k v"
STORED = parse_typed(TYPED)
FORMS = re.compile(r"del:|del k")


def staged_lab():
    """Return a lab in which the next primary finds the command, and the old one misses more."""
    lab = Lab()
    lab.do("run-on")
    old = lab.primary
    lab.submit(STORED)
    lab.do(f"deliver accept {old}->A1,A2,A3")
    lab.do("lose accepted *->*")
    lab.do(f"fail {old}")
    lab.take_over()
    lab.submit(*[STORED] * 3)
    lab.do("run-on 3")
    lab.do(f"recover {old}")
    lab.do("run-on 3")
    return lab


@cache
def run(has_own_machine=False):
    lab = staged_lab()
    first, *others = [*lab.history(), *lab.entries]
    return [replace(first, event=replace(first.event, has_own_machine=has_own_machine)), *others]


def forms_in(*texts):
    return set(FORMS.findall(" ".join(texts)))


machines = pytest.mark.parametrize(
    ("has_own_machine", "form"), [(False, "del k"), (True, "del:"), (None, "del:")]
)


@machines
@pytest.mark.slow
async def test_every_list_has_the_form_that_is_true_for_the_machine(has_own_machine, form):
    async with open_trace(run(has_own_machine), (200, 50)) as console:
        assert forms_in(console.screen()) == {form}
        for letter, name in [("m", "log"), ("g", "gaps"), ("n", "node"), ("i", "instances")]:
            await console.press("l", letter)
            assert forms_in(*console.rows(name, 200)) == {form}, name
        assert forms_in(await console.why("enter")) == {form}


@machines
@pytest.mark.slow
async def test_so_has_every_moment_and_the_explanation_of_every_row(has_own_machine, form):
    async with open_trace(run(has_own_machine), (200, 50)) as console:
        timeline = console.app.timeline
        for row in list(timeline.log.unfolded()):
            if explanation := finish(explain_row(timeline, row)):
                assert forms_in(*(line.text for line in explanation.lines)) <= {form}
        await console.press("l", "a")
        await console.press("l", "l", "home")
        while console.position < timeline.count:
            await console.press("down")
            assert forms_in(console.screen(), console.progress()) <= {form}, console.screen()


@pytest.mark.slow
def test_the_explanation_of_every_event_has_only_the_typed_line():
    view = ClusterView()
    view.apply_all(run())
    evidence = Evidence(view, run())
    evidence.is_typed = True
    texts = [line.text for entry in run() for line in explain_event(evidence, entry).lines]
    assert [text for text in texts if "del:" in text] == []
    assert sum(TYPED in text for text in texts) > 100


async def test_the_filter_finds_what_is_shown_and_the_exports_have_it(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    async with open_console((80, 24)) as console:
        await console.submit('set "my key" ""')
        await console.wait_for_status('set "my key" "" -> ok')
        log = console.app.timeline.log
        for query, is_found in [('set "my key"', True), ("set:", False), ("(6,0)", False)]:
            log.filter_text = query
            assert any(map(log.shows, log.unfolded())) == is_found
            lines = console.view.log
            assert any(query in line.text for line in lines) == is_found
        log.filter_text = ""
        await console.press("y")
        await console.until(lambda: len(list(tmp_path.glob("paxos-tui-ladder*"))) == 2)
        for file in tmp_path.glob("paxos-tui-ladder*"):
            assert "my key" in file.read_text()
            assert "(6,0)" not in file.read_text()


async def test_a_plain_command_is_told_apart_by_its_error_and_results_stay_as_stored():
    async with open_console((120, 36)) as console:
        console.cluster.submit(TYPED).result()
        await console.wait_for_text("error: write del KEY")
        Store(console.cluster).set("a", STORED)
        await console.submit("get a")
        await console.wait_for_status(f"get a -> {STORED}")
        await console.wait_for_text(f"set a {STORED}")


async def test_a_waiting_command_is_named_as_it_was_typed():
    async with open_console((120, 36)) as console:
        console.cluster.faults.partition([{"C1"}])
        await console.submit(TYPED)
        await console.wait_for_status(f"'{TYPED}' has waited")
        assert forms_in(await console.why("E")) == {"del k"}


class OwnStore(KeyValueStore):
    """A user's machine, which gets each line as it is typed."""


async def test_a_users_machine_has_no_typed_lines():
    async with open_console((120, 36), ClusterConfig(machine=OwnStore)) as console:
        await console.submit(STORED)
        await console.wait_for_status(f"{STORED} -> ")
        assert forms_in(console.screen()) == {"del:"}


@pytest.mark.slow
async def test_the_lab_words_its_moves_and_choices_with_the_typed_line():
    async with open_lab(size=(120, 36)) as console:
        await console.submit(TYPED)
        await console.wait_for_text(f"submit '{TYPED}' at")
        for _ in range(3):
            assert forms_in(console.screen()) == {"del k"}
            await console.moves(".")
        assert STORED in console.lab.moves[0]


@pytest.mark.parametrize(
    ("stored", "shown"),
    [(f"{STORED} + x + {STORED}", f"{TYPED} + x + {TYPED}"), ('get: "a + b" (5)', 'get "a + b"')],
)
def test_a_branch_shows_the_typed_lines(stored, shown):
    assert Difference(1, stored, "proposed").shown == shown


@pytest.mark.slow
async def test_a_folded_log_names_the_typed_line_among_a_load():
    async with open_console((120, 36)) as console:
        await console.press("W")
        await console.type("300")
        await console.until(lambda: console.view.answered > 100)
        for _ in range(12):
            await console.submit(TYPED)
            await console.wait_for_text(f"request {TYPED}")
            await asyncio.sleep(0.3)
            assert forms_in(console.screen()) == {"del k"}


def test_programs_get_the_stored_form():
    view = ClusterView()
    view.apply_all(run())
    chosen = next(it.event for it in reversed(run()) if isinstance(it.event, ev.AcceptedValue))
    explanation = explain_instance(Evidence(view, run()), chosen.instance)
    assert forms_in(words(chosen.value), tell(chosen), explanation.title.text) == {"del:"}
    assert forms_in(words(as_typed(chosen.value)), tell(as_typed(chosen))) == {"del k"}


def test_explain_has_the_typed_line_unless_it_prints_json(tmp_path):
    path = tmp_path / "run.jsonl"
    with new_cluster(ClusterConfig(record=path)) as cluster:
        instance = cluster.submit(STORED).result().instance
    asked = ["explain", str(path), "--instance", str(instance)]
    assert forms_in(CliRunner().invoke(cli, asked).output) == {"del k"}
    assert STORED in json.loads(CliRunner().invoke(cli, [*asked, "--json"]).output)["about"]
    assert forms_in(CliRunner().invoke(cli, ["replay", str(path), "--ladder"]).output) == {"del k"}


def broken_run():
    """Return a run in which a leader ignores the report of the chosen command."""
    lab = Lab()
    lab.do("run-on")
    old = lab.primary
    lab.submit(STORED)
    lab.do(f"deliver accept {old}->A1,A2,A3")
    lab.do("lose accepted *->*")
    lab.do(f"lose accept {old}->*")
    lab.do(f"fail {old}")
    lab.do("rules own-value")
    lab.take_over()
    lab.submit(STORED)
    lab.do("run-on 1")
    return [*lab.history(), *lab.entries]


@pytest.mark.slow
async def test_a_violation_names_the_typed_line():
    async with open_run(broken_run(), (200, 50)) as console:
        await console.press("end")
        await console.until(lambda: isinstance(console.app.screen, ViolationScreen))
        assert forms_in(painted(console)) == {"del k"}
        await console.close()
        assert "WRONG" in console.screen()
        assert forms_in(console.screen(), await console.why("enter")) == {"del k"}


def test_a_sentence_of_the_checker_changes_only_in_its_commands():
    command = Command("C1", 1, parse_typed("""del "ann's" v"""))
    text = f"{command} returned {STORED!r}"
    assert with_typed_commands(text, True) == f"""C1#1 "del ann's v" returned {STORED!r}"""
    assert with_typed_commands(text, False) == text
