"""The names and paths in "Reading the protocol" exist, and a command takes the way it describes."""

import ast
import re
import sys
from functools import cache

import pytest

from paxos_engine import ClusterConfig
from paxos_engine.roles import new_disks
from paxos_engine.scenarios import read_scenario
from paxos_engine.wire.pump import AdversarialMessagePump
from paxos_tui.cli import cli
from tests.layers import ENGINE, ROOT
from tests.runtime.driving import new_cluster

PAGE = (ROOT / "docs/reading.md").read_text(encoding="utf-8")
CLASSES_OF_THE_POST = """PaxosLeader PaxosAcceptor PaxosLeaderProtocol PaxosAcceptorProtocol
InstanceRecord MessagePump AdversarialMessagePump"""


@cache
def names_in(path):
    """Return the classes of a file, and their methods as `Class.method`."""
    names = set()
    for node in ast.parse(path.read_text(encoding="utf-8")).body:
        if isinstance(node, ast.ClassDef):
            methods = [part for part in node.body if isinstance(part, ast.FunctionDef)]
            names.add(node.name)
            names.update(f"{node.name}.{method.name}" for method in methods)
    return names


def section(title):
    _, _, rest = PAGE.partition(f"\n## {title}\n")
    text, _, _ = rest.partition("\n## ")
    return text


def calls_for_one_command():
    """Return the qualified names of the functions that a running cluster calls for a command."""
    calls = []

    def record(frame, event, _):
        if event == "call":
            calls.append(frame.f_code.co_qualname)

    with new_cluster(ClusterConfig()) as cluster:
        cluster.submit("elects a primary").result()
        previous = sys.getprofile()
        sys.setprofile(record)
        try:
            cluster.submit("x").result()
        finally:
            sys.setprofile(previous)
    return calls


def test_every_path_exists():
    paths = re.findall(
        r"`(?:paxos_engine/)?([\w/]+(?:\.py|/))`", PAGE.replace("`paxos_engine/`", "")
    )
    assert len(paths) > 20
    assert [path for path in paths if not (ENGINE / path).exists()] == []


def test_every_folder_of_the_roles_is_named():
    for file in ENGINE.glob("roles/*/__init__.py"):
        assert f"`roles/{file.parent.name}/`" in PAGE


def test_every_class_and_method_exists():
    defined = set()
    for package in ("roles", "wire", "node"):
        for path in (ENGINE / package).rglob("*.py"):
            defined |= names_in(path)
    named = set(re.findall(r"`([A-Z][\w.]+)`", PAGE))
    assert len(named) > 30
    assert named - defined == set()


def test_the_table_gives_the_file_of_each_name_and_has_the_classes_of_the_post():
    files = dict(re.findall(r"\| `([\w.]+)` in `([\w/.]+)` \|", PAGE))
    assert set(CLASSES_OF_THE_POST.split()) <= files.keys()
    for name, path in files.items():
        assert name in names_in(ENGINE / path)


@pytest.mark.parametrize("option", re.findall(r"`(--[^`]+)`", PAGE))
def test_every_option_exists(option):
    flag, *values = option.split()
    run = cli.get_command(None, "run")
    [parameter] = [parameter for parameter in run.params if flag in parameter.opts]
    for value in values:
        assert value in parameter.type.choices


def test_a_command_passes_the_methods_in_the_order_of_the_page():
    steps = re.findall(r"`(\w+\.\w+)`", section("One command's way"))
    assert len(steps) > 10
    later_calls = iter(calls_for_one_command())
    for step in steps:
        assert step in later_calls, f"{step} is not called after the steps before it"


def test_the_references_in_the_six_files_can_be_followed():
    paths = re.findall(r"\d\. `(roles/\w+\.py)`", section("Six files, in this order"))
    assert len(paths) == 6
    source = "".join((ENGINE / path).read_text(encoding="utf-8") for path in paths)
    assert re.findall(r" \((?:rule \d|[23](?:\.\d)?|S\d\d\w?)[,)]", source) == []
    for name in set(re.findall(r"scenario (S\w+)", source)):
        assert read_scenario(ENGINE / f"scenarios/canon/{name}.toml").wrong_rule
    for number in re.findall(r"new-disk rules? (\d+)", source):
        assert f"\n{number}. " in new_disks.__doc__


def test_a_running_cluster_sends_through_the_adversarial_pump():
    assert AdversarialMessagePump._dispatch.__qualname__ in calls_for_one_command()
    assert "_dispatch" in vars(AdversarialMessagePump)


def test_the_first_screen_of_the_readme_links_to_the_page():
    first_screen = (ROOT / "README.md").read_text(encoding="utf-8").splitlines()[:24]
    assert "(docs/reading.md)" in "\n".join(first_screen)
