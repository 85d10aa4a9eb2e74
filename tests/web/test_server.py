"""Access, identity and limits of the server, with a stand-in for the consoles."""

from __future__ import annotations

import asyncio
import json
import re
import sys
from contextlib import asynccontextmanager
from pathlib import Path

import aiohttp
import psutil
import pytest

from paxos_engine.lessons.catalog import BUILT_IN
from paxos_tui.web import limits, roster, visit
from paxos_tui.web.address import Address, listen, parse_public_url
from paxos_tui.web.classroom import Classroom
from paxos_tui.web.roster import Roster
from paxos_tui.web.server import FILES, Site
from paxos_tui.web.visit import Ending
from tests.tui.lessons import COURSE
from tests.web.client import student

pytestmark = pytest.mark.real_time

SOLVED = json.dumps({"type": "finished", "lesson": "two-phases", "status": "solved"})


@pytest.fixture(autouse=True)
def consoles_are_stubs(monkeypatch):
    stub = Path(__file__).with_name("stub_console.py")
    monkeypatch.setattr(visit, "COMMAND", (sys.executable, "-IS", str(stub)))
    monkeypatch.setattr(visit, "WATCH_SECONDS", 0.01)


@asynccontextmanager
async def site(folder, *, places=5, idle=600, public=None, renew=False):
    names = Roster(folder)
    with names.locked(), listen("127.0.0.1", 0) as listener:
        names.load()
        secret = names.secret(renew=renew)
        address = Address.of(listener, "127.0.0.1", public and parse_public_url(public))
        served = Site(Classroom(COURSE, BUILT_IN, names, places, idle), address, secret)
        served.root = f"http://127.0.0.1:{listener.getsockname()[1]}/"
        served.roster, served.secret = names, secret
        async with served.serving(listener):
            yield served


async def running(browser, query=""):
    console = await browser.connect(query)
    console.pid = int((await console.expect(r"pid=(\d+) ready"))[1])
    return console


async def refusal(browser, **options):
    with pytest.raises(aiohttp.WSServerHandshakeError) as refused:
        await browser.connect(**options)
    return refused.value.status


async def test_nothing_is_served_without_the_secret(tmp_path):
    async with site(tmp_path) as served, student(served.link, "Ann") as ann:
        for name in ("", "lab", *FILES):
            assert (await ann.request(name)).status == 200
        for wrong in ("", f"{served.secret[:-1]}/", "%C3%A9/", f"{served.secret}/x/"):
            ann.link = served.root + wrong
            for name in ("", "lab", *FILES):
                assert (await ann.request(name)).status == 403
            assert (await ann.join("Bob")).status == 403
            assert await refusal(ann) == 403
        ann.link = served.link
        assert (await ann.request("..%2Fserver.py")).status == 404
        ann.link = served.link.rstrip("/")
        assert str((await ann.request()).url) == served.link


@pytest.mark.parametrize(
    "headers",
    [
        {"Origin": "http://other.example"},
        {"Origin": "http://127.0.0.1:1"},
        {"Origin": "null"},
        {"Host": "other.example"},
        {"Host": "other.example", "Origin": "http://other.example"},
        {"Host": "127.0.0.1.other.example"},
    ],
)
async def test_another_site_or_host_is_refused(tmp_path, headers):
    async with site(tmp_path) as served, student(served.link, "Ann") as ann:
        assert await refusal(ann, headers=headers) == 403
        assert (await ann.request("leave", {}, headers=headers)).status == 403
        await (await ann.connect(headers={"Origin": served.root.rstrip("/")})).expect("ready")


async def test_the_pages_load_nothing_from_elsewhere_and_say_what_is_recorded(tmp_path):
    async with site(tmp_path) as served, student(served.link) as ann:
        first = await ann.request()
        assert "What is recorded" in first.page
        assert await refusal(ann) == 403
        for response in (first, await ann.join("Ann"), await ann.request("page.css")):
            assert "//" not in response.page
            assert response.headers["Referrer-Policy"] == "same-origin"
            assert "default-src 'self'" in response.headers["Content-Security-Policy"]


@pytest.mark.parametrize("prefix", ["", "week/3/"])
async def test_a_proxy_with_tls_may_keep_or_strip_its_prefix(tmp_path, prefix):
    async with site(tmp_path, public="https://Example.edu:443/week/3") as served:
        assert served.link == f"https://example.edu/week/3/{served.secret}/"
        headers = {"Host": "example.edu", "Origin": "https://example.edu"}
        async with student(f"{served.root}{prefix}{served.secret}/") as ann:
            joined = await ann.request(
                "join", {"name": "A"}, headers=headers, allow_redirects=False
            )
            (cookie,) = joined.cookies.values()
            assert (cookie["path"], cookie["secure"], cookie["httponly"]) == ("/week/3/", 1, 1)
            assert joined.headers["Location"].startswith("./")
            headers["Cookie"] = f"{cookie.key}={cookie.value}"
            await (await ann.connect(headers=headers)).expect("ready")
            assert await refusal(ann, headers=headers | {"Origin": "http://example.edu"}) == 403


async def test_progress_survives_a_restart_a_new_link_and_a_lost_cookie(tmp_path):
    async with student("") as ann, student("") as namesake, student("") as phone:
        async with site(tmp_path) as first:
            ann.link = namesake.link = first.link
            code = re.search("<code>(.*)</code>", (await ann.join("Ann")).page)[1]
            await ann.join("Ann again")
            await namesake.join("Ann")
            console = await running(ann)
            await console.press(SOLVED)
            await console.expect("got")
        assert await console.ending() == Ending.STOPPED
        assert not psutil.pid_exists(console.pid)
        async with site(tmp_path) as second:
            assert second.secret == first.secret
            assert [visitor.name for visitor in second.roster.visitors] == ["Ann", "Ann"]
        async with site(tmp_path, renew=True) as third:
            ann.link = f"{third.root}{first.secret}/"
            assert (await ann.request()).status == 403
            ann.link = namesake.link = phone.link = third.link
            assert '{"two-phases":"solved"}' in (await running(ann)).output
            assert '"statuses":{}' in (await running(namesake)).output
            for wrong in ("", "-", code[:-1]):
                assert (await phone.request("return", {"code": wrong})).status == 400
            await phone.request("return", {"code": f" {code.upper().replace('-', ' ')}"})
            assert '{"two-phases":"solved"}' in (await running(phone)).output
            assert "Your name" in (await phone.request("leave", {})).page


async def test_names_stay_text_and_are_limited(tmp_path, monkeypatch):
    monkeypatch.setattr(roster, "MAX_NAMES", 2)
    refused = {"x" * 10_000: "at most 60", "a\x1b[2J": "control", "a\u202eb": "control"}
    refused |= {" ": "one letter", "\u200b": "one letter"}
    async with site(tmp_path) as served, student(served.link) as ann:
        for name, reason in refused.items():
            assert reason in (await ann.join(name)).page
        assert (await ann.join("x" * limits.MAX_MESSAGE_BYTES)).status == 413
        page = (await ann.join('<script>"x"</script>')).page
        assert "&lt;script&gt;&quot;x&quot;" in page
        await ann.request("leave", {})
        assert "अनु 李" in (await ann.join(" अनु\t李 ")).page
        await ann.request("leave", {})
        assert "has reached 2 names" in (await ann.join("Third")).page
        assert "Allow cookies" in (await ann.request("?new")).page


async def test_a_full_class_says_so_and_a_second_tab_takes_no_second_place(tmp_path):
    async with site(tmp_path, places=1) as served, student(served.link, "Ann") as ann:
        first = await running(ann)
        async with student(served.link, "Bob") as bob:
            full = await bob.request()
            assert (full.status, "The class is full" in full.page) == (503, True)
            assert await (await bob.connect()).ending() == Ending.FULL
            second = await running(ann, "view=lab")
            assert '"view":"lab"' in second.output
            assert await first.ending() == Ending.REPLACED
            assert not psutil.pid_exists(first.pid)
            assert (await bob.request()).status == 503
            await second.socket.close()
            while (await bob.request()).status != 200:
                await asyncio.sleep(0.01)
            assert not psutil.pid_exists(second.pid)


async def test_a_console_gets_a_bounded_size_and_none_of_the_environment(tmp_path, monkeypatch):
    monkeypatch.setenv("LECTURERS_TOKEN", "private")
    async with site(tmp_path) as served, student(served.link, "Ann") as ann:
        console = await running(ann, "width=99999&height=-4&view=../x")
        assert "'COLUMNS': '400', 'ROWS': '1'" in console.output
        assert '"view":"course"' in console.output
        assert not re.search(f"LECTURERS|'HOME'|{served.secret}", console.output)
        await console.socket.send_json(["resize", {"width": 90, "height": 10**9}])
        await console.expect('"width": 90, "height": 150')


@pytest.mark.parametrize(
    ("message", "ending"),
    [
        ('["stdin", "!0"]', Ending.QUIT),
        ('["stdin", "!70"]', Ending.FAILED),
        ("{", Ending.BAD_MESSAGE),
        ('["stdin", 1]', Ending.BAD_MESSAGE),
        ('["resize", {"width": null, "height": 1}]', Ending.BAD_MESSAGE),
        pytest.param("[" * 20_000, Ending.BAD_MESSAGE, id="deep"),
        pytest.param(json.dumps(["stdin", "x" * limits.MAX_MESSAGE_BYTES]), 1009, id="large"),
    ],
)
async def test_each_ending_has_its_code(tmp_path, message, ending):
    async with site(tmp_path) as served, student(served.link, "Ann") as ann:
        console = await running(ann)
        await console.socket.send_str(message)
        assert await console.ending() == ending
    assert not psutil.pid_exists(console.pid)


async def test_idle_time_and_memory_are_limited(tmp_path, monkeypatch):
    async with site(tmp_path, idle=0.05) as served, student(served.link, "Ann") as ann:
        assert await (await ann.connect()).ending() == Ending.IDLE
    monkeypatch.setattr(limits, "MAX_MEMORY_BYTES", 1)
    async with site(tmp_path) as served, student(served.link, "Ann") as ann:
        assert await (await ann.connect()).ending() == Ending.MEMORY


async def test_a_failure_to_save_reaches_the_visitor_and_the_log(tmp_path, caplog):
    async with site(tmp_path) as served, student(served.link, "Ann") as ann:
        console = await running(ann)
        (tmp_path / ".visitor-1.json.new").mkdir()
        await console.press(SOLVED)
        await console.expect("got")
    assert console.messages == [["unsaved"]]
    assert "progress cannot be saved" in caplog.text


def test_the_page_words_every_ending():
    script = FILES["page.js"].read_text()
    assert {*map(int, re.findall(r"^  (\d+): ", script, re.MULTILINE))} == {*Ending} - {1000}
