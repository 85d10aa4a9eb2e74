"""Access, identity and limits of the server, with a stand-in for the consoles."""

import json
import re
import socket
from types import SimpleNamespace

import aiohttp
import psutil
import pytest

from paxos_tui.console.screens.main import MIN_SIZE
from paxos_tui.web import limits, roster, xterm
from paxos_tui.web.address import Address
from paxos_tui.web.connection import Ending
from paxos_tui.web.server import FILES
from tests.web.client import student, until
from tests.web.stub_site import SOLVED, running, site

pytestmark = pytest.mark.real_time


async def refusal(browser, **options):
    with pytest.raises(aiohttp.WSServerHandshakeError) as refused:
        await browser.connect(**options)
    return refused.value.status


async def test_nothing_is_served_without_the_secret(tmp_path):
    async with site(tmp_path) as served, student(served.link, "Ann") as ann:
        for name in ("", "lab", "xterm.js", *FILES):
            assert (await ann.request(name)).status == 200
        for wrong in ("", f"{served.secret[:-1]}/", "%C3%A9/", f"{served.secret}/x/"):
            ann.link = served.root + wrong
            for name in ("", "lab", "xterm.js", "status", *FILES):
                assert (await ann.request(name)).status == 403
            assert (await ann.join("Bob")).status == 403
            assert await refusal(ann) == 403
        ann.link = served.link
        assert (await ann.request("..%2Fserver.py")).status == 404
        ann.link = served.link.rstrip("/")
        assert str((await ann.request()).url) == served.link


@pytest.mark.quick_one_in(6)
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


@pytest.mark.parametrize("other", ['state={"a": 1, "b": [2]}', "name=Ann Lee", "a,b=1", "flag"])
async def test_the_cookie_of_another_program_on_the_host_does_not_hide_ours(tmp_path, other):
    async with site(tmp_path) as served, student(served.link) as ann:
        joined = await ann.request("join", {"name": "Ann"}, allow_redirects=False)
        (cookie,) = joined.cookies.values()
        ann.session.cookie_jar.clear()
        headers = {"Cookie": f"{other}; {cookie.key}={cookie.value}"}
        await (await ann.connect(headers=headers)).expect("ready")


async def test_progress_survives_a_restart_a_new_link_and_a_lost_cookie(tmp_path):
    async with student("") as ann, student("") as namesake, student("") as phone:
        async with site(tmp_path) as first:
            ann.link = first.link
            namesake.link = ann.link
            code = re.search("<code>(.*)</code>", (await ann.join("Ann")).page)[1]
            await ann.join("Ann again")
            await namesake.join("Ann", namesake="yes")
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
            ann.link = third.link
            namesake.link = ann.link
            phone.link = ann.link
            assert '{"two-phases":"solved"}' in (await running(ann)).output
            assert '"statuses":{}' in (await running(namesake)).output
            for wrong in ("", "-", code[:-1]):
                assert (await phone.request("return", {"code": wrong})).status == 400
            await phone.request("return", {"code": f" {code.upper().replace('-', ' ')}"})
            assert '{"two-phases":"solved"}' in (await running(phone, "view=lab")).output
            assert "Your name" in (await phone.request("leave", {})).page


async def test_names_stay_text_and_are_limited(tmp_path):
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
        assert "Allow cookies" in (await ann.request("?new")).page


async def test_a_name_that_has_opened_no_lesson_makes_way_in_a_full_roster(tmp_path, monkeypatch):
    monkeypatch.setattr(roster, "MAX_NAMES", 3)
    async with (
        site(tmp_path) as served,
        student(served.link, "Ann") as ann,
        student(served.link, "Bob") as bob,
        student(served.link) as other,
    ):
        console = await running(ann)
        await console.press(SOLVED)
        await console.expect("got")
        await ann.request("leave", {})
        await running(bob, "view=lab")
        for name in ("x", "y", "Cy"):
            await other.request("leave", {})
            assert (await other.join(name)).status == 200
        assert [visitor.name for visitor in served.roster.visitors] == ["Ann", "Bob", "Cy"]
        assert sorted(path.stem[-1] for path in tmp_path.glob("visitor-*")) == ["1", "2", "5"]
        await running(other)
        assert "has reached 3 names" in (await ann.join("Dee")).page


async def test_a_taken_name_gets_a_hint_before_it_is_added_again(tmp_path):
    async with site(tmp_path) as served, student(served.link, "Ann <b>"), student(served.link) as b:
        page = (await b.request("join?lesson=3", {"name": " ann  <B>"})).page
        assert "already taken" in page
        assert 'action="return?lesson=overlap"' in page
        assert "<B>" not in page
        assert len(served.roster.visitors) == 1
        hidden = dict(re.findall(r'type="hidden" name="(\w+)" value="(\w+)"', page))
        assert (await b.join("Ann <b>", **hidden)).status == 200
        assert len(served.roster.visitors) == 2


@pytest.mark.parametrize("address", ["/?lesson=3", "?lesson=OVERLAP", "/lab?lesson=overlap"])
async def test_a_link_names_a_lesson_by_number_or_id_even_before_the_name(tmp_path, address):
    async with site(tmp_path) as served, student(served.link.rstrip("/")) as ann:
        action = re.search('action="(join.*?)"', (await ann.request(address)).page)[1]
        ann.link = served.link
        page = (await ann.request(action, {"name": "Ann"})).page
        assert 'data-view="course" data-lesson="overlap"' in page
        assert '"lesson":"overlap"' in (await running(ann, "lesson=overlap")).output
        missing = await ann.request("?lesson=<x>")
        assert missing.status == 404
        assert "&lt;x&gt;" in missing.page
        assert 'href="./?lesson=overlap"' in missing.page


@pytest.mark.parametrize(
    ("bound", "hosts"),
    [("0.0.0.0", ["172.17.0.1", "10.0.0.5"]), ("::", ["172.17.0.1", "10.0.0.5", "2001:db8::5"])],
)
def test_a_server_on_all_interfaces_has_a_link_for_each_address(monkeypatch, bound, hosts):
    def family(address):
        return socket.AF_INET6 if ":" in address else socket.AF_INET

    interfaces = {
        "lo": ["127.0.0.1", "::1"],
        "docker0": ["172.17.0.1"],
        "eth0": ["2001:db8::5", "fe80::5%eth0", "10.0.0.5", "169.254.0.5"],
        "unplugged": ["10.9.9.9"],
    }
    found = {
        name: [SimpleNamespace(family=family(address), address=address) for address in addresses]
        for name, addresses in interfaces.items()
    }
    stats = {name: SimpleNamespace(isup=name != "unplugged") for name in interfaces}
    monkeypatch.setattr(psutil, "net_if_addrs", lambda: found)
    monkeypatch.setattr(psutil, "net_if_stats", lambda: stats)
    listener = SimpleNamespace(
        family=family(bound), getsockname=lambda: (bound, 8000), getsockopt=lambda *_: 0
    )
    address = Address.of(listener, bound, None)
    assert [url.host for url in (address.url, *address.others)] == hosts


async def test_a_proxy_that_drops_the_upgrade_headers_is_logged_once(tmp_path, caplog):
    async with site(tmp_path) as served, student(served.link, "Ann") as ann:
        assert [(await ann.request("ws")).status for _ in range(2)] == [400, 400]
        assert (await ann.request("status")).status == 204
        await ann.request("leave", {})
        assert (await ann.request("status")).status == 403
    assert caplog.text.count("the proxy must pass on Upgrade and Connection") == 1


async def test_what_a_console_writes_to_standard_error_is_logged_at_once(tmp_path, caplog):
    async with site(tmp_path) as served, student(served.link, "Ann") as ann:
        console = await running(ann)
        await console.press("#Traceback\n  \x1b[2Jline\n")
        await until(lambda: len(caplog.messages) == 2)
    assert caplog.messages[0] == "visitor 1: Traceback"
    assert "\x1b" not in caplog.messages[1]


async def test_a_console_gets_a_bounded_size_and_none_of_the_environment(tmp_path, monkeypatch):
    monkeypatch.setenv("LECTURERS_TOKEN", "private")
    async with site(tmp_path) as served, student(served.link, "Ann") as ann:
        console = await running(ann, "width=99999&height=-4&view=../x")
        assert "'COLUMNS': '400', 'ROWS': '1'" in console.output
        assert '"view":"course"' in console.output
        assert not re.search(f"LECTURERS|'HOME'|{served.secret}", console.output)
        await console.socket.send_json(["resize", {"width": 90, "height": 10**9}])
        await console.expect('"width": 90, "height": 150')


@pytest.mark.quick_one_in(5)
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
    async with site(tmp_path) as served, student(served.link, "Bob") as bob:
        assert await (await bob.connect()).ending() == Ending.MEMORY


async def test_a_failure_to_save_reaches_the_visitor_and_the_log(tmp_path, caplog):
    async with site(tmp_path) as served, student(served.link, "Ann") as ann:
        console = await running(ann)
        (tmp_path / ".visitor-1.json.new").mkdir()
        await console.press(SOLVED)
        await console.expect("got")
    assert console.messages == [["unsaved"]]
    assert "progress cannot be saved" in caplog.text


def test_the_page_knows_the_smallest_console_and_gets_every_script_that_it_imports():
    scripts = "".join(path.read_text() for name, path in FILES.items() if name.endswith(".js"))
    assert "MIN_SIZE = {{ cols: {}, rows: {} }}".format(*MIN_SIZE) in scripts
    assert set(re.findall(r'from "\./(.*)"', scripts)) < FILES.keys()
    for name in re.findall(r"xterm\.([A-Z]\w+)", scripts):
        assert f"{name}:".encode() in xterm.script().rpartition(b"window.xterm=")[2]


def test_the_page_words_every_ending():
    script = FILES["page.js"].read_text()
    assert {*map(int, re.findall(r"^  (\d+): ", script, re.MULTILINE))} == {*Ending} - {1000}
