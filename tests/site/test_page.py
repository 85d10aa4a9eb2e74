"""What the page has before any script has arrived, and the manual and the wheel beside it."""

import base64
import hashlib
import json
import re
import shutil
import subprocess
import sys
from xml.etree import ElementTree as ET

import pytest

from paxos_engine.lessons.catalog import read_course
from paxos_tui.site.manual import MANUAL_FOLDER, write_manual
from paxos_tui.site.page import complete_page, write_still_picture
from paxos_tui.site.wheel import PACKAGE, data_folder, write_wheel
from tests.tui.lessons import EXAMPLE


def test_the_page_names_lessons_as_text_and_may_run_its_own_script(tmp_path):
    title = "</script><b>Zählen"
    lesson = re.sub(r"(?m)^title = .*", f'title = "{title}"', EXAMPLE)
    (tmp_path / "1.toml").write_text(lesson, encoding="utf-8")
    assets = shutil.copytree(PACKAGE / "site/static", tmp_path / "assets")
    complete_page(assets, read_course(tmp_path))
    page = (assets / "index.html").read_text(encoding="utf-8")
    data = json.loads(re.search(r'json">(.*?)</script>', page)[1])
    assert data["titles"]["lesson=count"] == data["titles"]["lesson=1"] == f"Lesson 1: {title}"
    assert data["titles"]["scenario=s10b"].startswith("Scenario S10b: ")
    assert "ASSETS/worker.js" in data["files"]
    assert all((assets / file.removeprefix("ASSETS/")).is_file() for file in data["files"])
    script = re.search(r"(?s)<script>(.*?)</script>", page)[1]
    assert f"'sha256-{base64.b64encode(hashlib.sha256(script.encode()).digest()).decode()}'" in page


def test_a_link_preview_gets_a_title_and_a_description_that_it_does_not_cut():
    page = (PACKAGE / "site/static/index.html").read_text(encoding="utf-8")
    preview = dict(re.findall(r'<meta [^>]*property="og:(\w+)" content="([^"]*)"', page))
    assert "Paxos" in preview["title"]
    assert preview["description"].startswith("Paxos lets computers agree")
    assert len(preview["description"]) <= 160


def test_the_still_picture_has_all_that_is_visible_and_no_animation(tmp_path):
    write_still_picture(tmp_path)
    still = tmp_path / "failover-still.svg"
    assert "animation" not in still.read_text(encoding="utf-8")
    layers = ET.parse(data_folder("docs") / "pictures/failover.svg").findall(".//*[@id]")
    visible = [layer.get("id") for layer in layers if layer.get("visibility") != "hidden"]
    assert visible
    assert [layer.get("id") for layer in ET.parse(still).findall(".//*[@id]")] == visible


def test_every_link_of_the_manual_and_to_it_leads_to_a_file_and_a_heading(tmp_path):
    (tmp_path / "program.whl").touch()
    write_manual(tmp_path, "program.whl")
    write_still_picture(tmp_path)
    pages = {path.name: path.read_text(encoding="utf-8") for path in tmp_path.glob("*.html")}
    assert 'href="program.whl"' in pages["index.html"]
    assert 'href="tour.html"' in pages["index.html"]
    assert 'src="submit.svg"' in pages["tour.html"]
    index = (PACKAGE / "site/static/index.html").read_text(encoding="utf-8")
    links = re.findall(rf'"{MANUAL_FOLDER}/((?!licences)[^"]*)"', index)
    assert len(links) == 5
    for name, page in pages.items():
        found = re.findall(r'(?:href|src)="(?!https?:)([^"]*)"', page.partition("<main>")[2])
        links += [name + link if link.startswith("#") else link for link in found]
    for link in links:
        name, _, heading = link.partition("#")
        assert (tmp_path / name).is_file(), link
        assert not heading or f'id="{heading}"' in pages[name], link


@pytest.mark.slow
def test_the_wheel_installs_a_program_that_writes_the_same_wheel(tmp_path):
    wheel = tmp_path / write_wheel(tmp_path)
    target = tmp_path / "installed"
    install = [sys.executable, "-m", "pip", "install", "--no-deps", "--no-index", "--target"]
    subprocess.run([*install, target, wheel], check=True, capture_output=True)
    assert (target / "bin/paxos-tui").is_file()
    script = """
from pathlib import Path
from paxos_tui.site import wheel
assert wheel.PACKAGE.parent == Path.cwd().resolve()
wheel.write_wheel(Path())
"""
    subprocess.run([sys.executable, "-c", script], cwd=target, check=True)
    assert (target / wheel.name).read_bytes() == wheel.read_bytes()
    play = [sys.executable, "-m", "paxos_tui", "play", "S04", "--headless"]
    assert b"as expected, safe" in subprocess.check_output(play, cwd=target)


@pytest.mark.slow
def test_the_keyboard_reaches_every_code_block_and_table_of_the_manual(tmp_path):
    write_manual(tmp_path, "program.whl")
    pages = "".join(page.read_text(encoding="utf-8") for page in tmp_path.glob("*.html"))
    tags = set(re.findall(r"<(?:pre|table)\b[^>]*>", pages))
    assert tags == {'<pre tabindex="0">', '<table tabindex="0">'}
