"""Building the site, without npm: what it publishes, and what a failure leaves."""

import re
import shutil
import stat

import pytest

from paxos_engine.lessons.catalog import read_course
from paxos_tui.site import build
from paxos_tui.site.course_check import first_mistake
from paxos_tui.site.identity import site_id
from paxos_tui.site.parts import WHEELS
from tests.layers import ROOT
from tests.tui.command import call
from tests.tui.lessons import EXAMPLE


def files_in(folder):
    found = (path for path in folder.rglob("*") if path.is_file())
    return {path.relative_to(folder).as_posix(): path.read_bytes() for path in found}


def publish(folder, out, version):
    folder.mkdir(exist_ok=True)
    (folder / "index.html").write_bytes(build.MARK + b"ASSETS/code.zip")
    (folder / "code.zip").write_text(version)
    (manual := folder.with_name("manual")).mkdir(exist_ok=True)
    (manual / "tour.html").write_text(version)
    build._publish(folder, manual, out, "id")
    return (out / "index.html").read_bytes().removeprefix(build.MARK).decode()


def test_a_new_version_replaces_the_old_one_and_nothing_else(tmp_path):
    old = publish(tmp_path / "assets", out := tmp_path / "out", "1")
    (out / "CNAME").write_text("example.edu")
    assert publish(tmp_path / "assets", out, "1") == old
    new = publish(tmp_path / "assets", out, "2")
    assert new != old
    assert set(files_in(out)) == {"CNAME", "index.html", new, "paxos-manual/tour.html"}
    assert (out / "paxos-manual/tour.html").read_text() == "2"


def test_the_copy_of_a_read_only_installation_is_writable(tmp_path):
    installed = tmp_path / "installed"
    (installed / "roles").mkdir(parents=True)
    (installed / "roles/leader.py").write_text("pass")
    for path in [*installed.rglob("*"), installed]:
        path.chmod(0o555)
    copy = tmp_path / "copy"
    build._copy_folder(installed, copy)
    assert files_in(copy) == {"roles/leader.py": b"pass"}
    assert all(path.stat().st_mode & stat.S_IWUSR for path in [copy, *copy.rglob("*")])


def test_an_error_names_the_file_that_has_it_and_not_the_output(tmp_path, monkeypatch):
    missing = tmp_path / "missing"
    monkeypatch.setattr(build.parts, "fetch", lambda work: missing.read_bytes())
    code, _, error = call("site", str(tmp_path / "public"))
    assert code == 2
    assert f"{missing}: No such file" in error
    assert "public" not in error


@pytest.mark.parametrize(
    ("tools", "reason"), [((), "needs Node.js 26 or newer with npm"), (("npm", "node"), "offline")]
)
def test_a_failed_build_says_why_and_leaves_the_old_site(tmp_path, monkeypatch, tools, reason):
    publish(tmp_path / "assets", out := tmp_path / "out", "1")
    before = files_in(out)
    for name in tools:
        (tmp_path / name).write_text("#!/bin/sh\necho offline >&2\nexit 1\n")
        (tmp_path / name).chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    code, _, error = call("site", str(out))
    assert code == 2
    assert reason in error
    assert files_in(out) == before


def test_the_page_of_another_program_is_not_replaced(tmp_path):
    (tmp_path / "index.html").write_text("mine")
    code, _, error = call("site", str(tmp_path))
    assert (code, files_in(tmp_path)) == (2, {"index.html": b"mine"})
    assert "is not from paxos-tui" in error
    assert build.MARK in (build.PACKAGE / "site/static/index.html").read_bytes()


def test_a_course_brings_what_its_lessons_start_from_and_nothing_else(tmp_path):
    (course := tmp_path / "given/week").mkdir(parents=True)
    (course / "1.toml").write_text(EXAMPLE)
    (course / "2.toml").write_text(
        EXAMPLE.replace('"count"', '"b"').replace('"single"', '"../s.toml"')
    )
    (course / "marks.csv").write_text("private")
    (course.parent / "s.toml").write_text(EXAMPLE)
    path = build._copy_course(read_course(course), tmp_path / "course")
    assert set(files_in(tmp_path / "course")) == {"s.toml", "week/1.toml", "week/2.toml"}
    copied = read_course(tmp_path / "course" / path)
    assert [lesson.scenario.id for lesson in copied.lessons] == ["count", "b"]


def test_the_check_of_a_course_names_a_lesson_or_a_start_that_cannot_be_read(tmp_path):
    (course := tmp_path / "week").mkdir()
    (course / "1.toml").write_text(EXAMPLE)
    assert first_mistake(str(course)) == ""
    (course / "2.toml").write_text("id = {")
    assert "2.toml:1: not valid TOML" in first_mistake(str(course))
    (course / "2.toml").replace(tmp_path / "start.toml")
    (course / "1.toml").write_text(EXAMPLE.replace('"single"', '"../start.toml"'))
    assert "start.toml:1: not valid TOML" in first_mistake(str(course))


@pytest.mark.slow
@pytest.mark.skipif(shutil.which("npm") is None, reason="there is no npm on the PATH")
def test_a_lesson_that_only_the_builders_python_reads_is_not_published(tmp_path):
    (course := tmp_path / "week").mkdir()
    (course / "mine.toml").write_text(EXAMPLE.replace("goal = {", "goal = {\n"))  # TOML 1.1
    assert read_course(course).mistakes == ()
    code, _, error = call("site", str(tmp_path / "out"), str(course))
    assert code == 2
    assert re.search(r"(?ms)^mine\.toml:\d+: not valid TOML.*only TOML 1\.0", error)
    assert not (tmp_path / "out").exists()


@pytest.mark.slow
def test_a_site_keeps_its_id_only_in_the_same_folder_with_the_same_course(tmp_path):
    (tmp_path / "1.toml").write_text(EXAMPLE)
    index = tmp_path / "out/index.html"
    first = site_id(index, read_course())
    assert site_id(index, read_course()) != first
    (assets := tmp_path / "assets").mkdir()
    shutil.copy(build.PACKAGE / "site/static/index.html", assets)
    (manual := tmp_path / "manual").mkdir()
    build._publish(assets, manual, index.parent, first)
    assert site_id(index, read_course()) == first
    assert site_id(index, read_course(tmp_path)) != first


def test_nothing_that_the_site_ships_imports_the_commands():
    for path in ROOT.glob("paxos_*/**/*.py"):
        if not build.LEFT_OUT.search(path.relative_to(ROOT).as_posix()):
            assert not re.search(rb"paxos_tui(\.| import )(commands|cli)\b", path.read_bytes()), (
                path
            )


def test_the_wheels_have_the_versions_that_are_tested():
    assert set(WHEELS) <= set((ROOT / "constraints.txt").read_text().split())
