"""New labs and all shipped files run the current protocol, and stored files the one they had."""

import re
from pathlib import Path

import pytest

from paxos_engine import ClusterConfig
from paxos_engine.lab import Lab, LabError
from paxos_engine.lessons.catalog import BUILT_IN, read_course
from paxos_engine.roles.assembly.config import RIGHT
from paxos_engine.roles.revisions.selection import CURRENT_REVISION
from paxos_engine.scenarios import ScenarioError, parse_scenario, perform, read_scenario
from paxos_engine.scenarios.shipped import shipped_scenario, shipped_scenarios
from paxos_engine.variants.chains import chain_searches
from paxos_engine.variants.scripts import built_in_scripts
from tests.runtime.driving import new_cluster

DOCS = Path(__file__).parents[2] / "docs"
HEAD = 'id = "i"\ntitle = "t"\nquestion = "q"\nanswer = "a"\n'
STALL = ("run-on 1", "pause A1,A2,A3", "run-on 2", "resume A1,A2,A3", "run-on 3")
LESSON = BUILT_IN / "10-log.toml"


def write(path, start):
    path.write_text(f'{HEAD}[start]\n{start}\n[[step]]\nsay = "s"\n')
    return path


def revision_of(path):
    return Lab.from_scenario(path).config.revision


def takeovers(lab):
    return [entry.node for entry in lab.entries if entry.event.name == "primary"]


def test_no_shipped_scenario_or_lesson_falls_behind():
    scenarios = [*shipped_scenarios(), *(lesson.scenario for lesson in read_course().lessons)]
    behind = [scenario.id for scenario in scenarios if scenario.start.revision != CURRENT_REVISION]
    assert behind == []


def test_no_search_falls_behind():
    starts = [script.scenario.start for script in built_in_scripts(RIGHT)]
    chain_starts = [search.start_of(0) for search in chain_searches(RIGHT, runs=1_000)]
    assert chain_starts
    assert {start.revision for start in (*starts, *chain_starts)} == {CURRENT_REVISION}


@pytest.mark.parametrize("page", ["scenarios", "lessons"])
def test_no_example_of_the_manual_falls_behind(page):
    text = (DOCS / "reference" / f"{page}.md").read_text()
    assert set(re.findall(r"(?m)^revision = (\d+)", text)) == {str(CURRENT_REVISION)}


@pytest.mark.parametrize(
    "make", [Lab, Lab.single, lambda **options: Lab.from_scenario("S04", **options)]
)
def test_a_lab_runs_the_current_revision_unless_a_program_asks_for_another(make):
    assert make().config.revision == CURRENT_REVISION
    assert make(revision=3).config.revision == 3
    for unknown in (0, CURRENT_REVISION + 1, "3"):
        with pytest.raises(LabError, match=f"has the revisions 1 to {CURRENT_REVISION}, not"):
            make(revision=unknown)


@pytest.mark.parametrize(("revision", "expected"), [(None, []), (3, ["L2"])])
def test_stalled_acceptors_unseat_the_primary_only_in_an_old_lab(revision, expected):
    lab = Lab(revision=revision)
    lab.do(*STALL)
    assert takeovers(lab) == expected


@pytest.mark.parametrize("start", ["", 'from = "lab"', 'from = "S16c"', f"from = '{LESSON}'"])
def test_a_file_runs_the_revision_that_it_names_or_else_the_third(tmp_path, start):
    assert revision_of(write(tmp_path / "old.toml", start)) == 3
    assert revision_of(write(tmp_path / "new.toml", f"{start}\nrevision = 5")) == 5


def test_a_file_that_names_none_follows_the_users_file_that_it_continues(tmp_path):
    write(tmp_path / "old.toml", 'from = "S16c"')
    write(tmp_path / "new.toml", 'from = "S16c"\nrevision = 5')
    assert revision_of(write(tmp_path / "a.toml", 'from = "old.toml"')) == 3
    assert revision_of(write(tmp_path / "b.toml", 'from = "new.toml"')) == 5


def test_a_branch_keeps_its_revision_when_the_file_that_it_continues_moves_on(tmp_path):
    source = write(tmp_path / "source.toml", 'from = "lab"\nrevision = 4')
    (branch,) = Lab.from_scenario(source).save(tmp_path / "branch.toml")
    write(source, 'from = "lab"\nrevision = 5')
    assert revision_of(branch) == 4


@pytest.mark.quick_one_in(4)
@pytest.mark.parametrize("revision", [3, CURRENT_REVISION])
@pytest.mark.parametrize("source", ["S16c", LESSON])
def test_a_saved_or_exported_branch_plays_as_the_lab_did(tmp_path, source, revision):
    lab = Lab.from_scenario(source, revision=revision)
    lab.do("pause A1,A2,A3", "run-on 1.5", "resume A1,A2,A3", "run-on 0.5")
    (path,) = lab.save(tmp_path / "branch.toml")
    exported, _ = lab.export("branch.toml")
    for scenario in (read_scenario(path), parse_scenario(exported, "branch.toml")):
        assert scenario.start.revision == revision
        assert list(perform(scenario).entries[-len(lab.entries) :]) == lab.entries


def test_a_recording_cannot_be_continued_in_another_revision(tmp_path):
    with new_cluster(ClusterConfig(acceptors=3, past_bytes=1 << 20)) as cluster:
        cluster.submit("x").result()
        path, _ = Lab.from_cluster(cluster).save(tmp_path / "branch.toml")
    assert perform(read_scenario(path)).good
    with pytest.raises(ScenarioError, match=f"it ran revision {CURRENT_REVISION}, not 3"):
        perform(read_scenario(path).with_revision(3))


def test_a_file_of_a_later_release_says_so(tmp_path):
    path = write(tmp_path / "later.toml", f"revision = {CURRENT_REVISION + 1}")
    with pytest.raises(ScenarioError, match="toml:6: revision: this needs a newer paxos-tui"):
        read_scenario(path)


@pytest.mark.slow
@pytest.mark.parametrize("name", [scenario.id for scenario in shipped_scenarios()])
def test_a_shipped_scenario_still_plays_for_the_branches_of_earlier_releases(name):
    scenario = shipped_scenario(name).with_revision(3)
    assert perform(scenario).good
    assert not scenario.wrong_rule or perform(scenario, wrong=True).good
