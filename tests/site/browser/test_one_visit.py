"""What the page says and offers as a visitor goes from view to view. The tests share one tab."""

import re

import pytest
import pytest_asyncio

from benchmarks.browser.site import see
from paxos_engine.lab import Lab
from paxos_tui.site.parts import PYTHON
from tests.layers import ROOT
from tests.released.write_site import earlier_versions
from tests.site.browser.pages import (
    IN_BROWSER,
    choose,
    click,
    holds,
    make_moves,
    opened,
    press,
    resize,
    see_hint,
    visit,
)
from tests.web.client import until

pytestmark = [*IN_BROWSER, pytest.mark.asyncio(loop_scope="module")]

CODE = "ace.edit('editor').getValue()"

QUESTION = "document.querySelector('dialog').open"

CUT_OFF = """[...document.querySelectorAll("body > p, #stage > p")]
  .filter((line) => line.scrollWidth > line.clientWidth || line.scrollHeight > line.clientHeight)
  .map((line) => line.textContent)"""


@pytest.fixture(scope="module")
def downloads(tmp_path_factory):
    return tmp_path_factory.mktemp("downloads")


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def page(site, downloads):
    async with visit(downloads, f"{site}#grade") as page:
        await opened(page, "#grade")
        yield page


async def leave(page):
    """Answer the question about unsaved moves, if there is one."""
    await page.evaluate("document.querySelector('dialog[open] [value=leave]')?.click()")


async def open_lab(page):
    await click(page, "nav a[href='#lab']")
    await leave(page)
    await see(page, "move 0")
    await opened(page, "#lab=")


async def open_editor(page):
    await click(page, "nav a[href='#grade']")
    await leave(page)
    await opened(page, "#grade")
    await page.evaluate("location.hash = 'grade=value'")
    await see(page, "One value")
    await holds(page, "document.querySelector('#exercise').value === 'value'")


async def open_code(page, folder, text):
    (file := folder / "work.py").write_text(text)
    await choose(page, file)
    await holds(page, f"{CODE} === {text!r}")


async def message_about(page, name):
    """Wait for the line of the page that names a file, and return it."""
    await see_hint(page, name, "body")
    return re.search(f".*{re.escape(name)}.*", await page.evaluate("document.body.innerText"))[0]


async def test_the_text_of_a_lab_has_its_moves(page):
    await open_lab(page)
    await make_moves(page, 2)
    text = await page.evaluate("document.querySelector('#reading').textContent")
    assert text.endswith("Branch A (right rules).Move 1: Make A1 fail.Move 2: Bring A1 back.")


async def test_a_file_does_not_keep_the_address_of_an_earlier_branch(page, downloads):
    await open_lab(page)
    await press(page, "S")
    (saved,) = await until(lambda: list(downloads.glob("lab-A-*.toml")))
    await make_moves(page, 2)
    await choose(page, saved)
    await holds(page, QUESTION)
    await leave(page)
    await see(page, "A branch from the lab")
    await holds(page, "document.querySelector('#notice').hidden")
    assert await page.evaluate("location.hash") == ""


async def test_a_refusal_is_whole_begins_with_its_reason_and_goes_with_a_key(page, tmp_path):
    own_code = Lab().export("x")[0].replace("say =", 'do = "rules your-code"\nsay =')
    plain_log = '{"event": "accepted", "node": "A1", "instance": 1, "number": 1, "value": "x"}\n'
    files = {"notes.txt": "Paxos\n", "plain.jsonl": plain_log, f"{'long' * 50}.toml": own_code}
    await open_lab(page)
    await resize(page, (1280, 720))
    for name, text in files.items():
        (tmp_path / name).write_text(text)
        await choose(page, tmp_path / name)
        message = await message_about(page, name)
        assert await page.evaluate(CUT_OFF) == []
        assert message.startswith(name)
        assert not re.search("…|`|paxos-tui|--", message)
        await press(page, "down")
        assert name not in await page.evaluate("document.body.innerText")
    assert "these moves need your own Paxos." in message


PICTURE = b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR" + bytes(range(256))


async def test_a_refusal_gives_the_cause_and_lists_the_kinds_only_for_a_wrong_one(page, tmp_path):
    branch = Lab().export("x")[0]
    (tmp_path / "a.png").write_bytes(PICTURE)
    (tmp_path / "b.jpg").write_bytes(b"\xff\xd8\xff\xe0\0\x10JFIF\0")
    (tmp_path / "typo.toml").write_text(branch.replace("say =", "sayy ="))
    Lab().save(tmp_path / "first")
    Lab.from_scenario(tmp_path / "first.toml").save(tmp_path / "second")
    wrong_kind = (
        "is not a recording or a scenario. The site also opens saved branches and Python files."
    )
    endings = {
        "a.png": f"a.png {wrong_kind}",
        "b.jpg": f"b.jpg {wrong_kind}",
        "typo.toml": "did you mean 'say'?",
        "second.toml": "first.toml is missing. Choose it together with second.toml.",
    }
    await open_lab(page)
    for name, ending in endings.items():
        await choose(page, tmp_path / name)
        assert (await message_about(page, name)).endswith(ending)


async def test_a_picture_leaves_the_editor_as_it_is_and_a_recording_opens(page, tmp_path):
    (picture := tmp_path / "photo.png").write_bytes(PICTURE)
    await open_editor(page)
    await choose(page, picture)
    await see_hint(page, "photo.png", "body")
    assert await page.evaluate("document.querySelector('#editor').checkVisibility()")
    assert await page.evaluate("document.querySelector('#notice').hidden")
    assert await page.evaluate("document.querySelector('#grade').textContent") == "Grade"
    await choose(page, ROOT / "tests/tui/traces/gap.jsonl")
    await see(page, "replay gap.jsonl")


async def test_no_question_is_asked_about_moves_that_are_gone(page, tmp_path):
    (code := tmp_path / "mine.py").write_text("# mine")
    await open_lab(page)
    await make_moves(page, 1)
    await choose(page, code)
    await holds(page, QUESTION)
    await leave(page)
    await opened(page, "#grade")
    await choose(page, ROOT / "LICENSE")
    await see_hint(page, "LICENSE", "#message")
    await choose(page, ROOT / "Makefile")
    await see_hint(page, "Makefile", "#message")
    await choose(page, ROOT / "tests/tui/traces/gap.jsonl")
    assert "unsaved" not in (await see(page, "replay gap.jsonl|unsaved move"))[0]


async def test_the_news_of_a_replaced_text_goes_with_the_next_click(page, tmp_path):
    await open_editor(page)
    await open_code(page, tmp_path, "# first")
    await open_code(page, tmp_path, "# second")
    assert "work.py has replaced the text." in await message_about(page, "work.py")
    await click(page, "#versions")
    assert not re.search("replaced|old text", await page.evaluate("document.body.innerText"))


async def test_the_text_that_was_replaced_last_is_the_first_earlier_version(page, tmp_path):
    await open_editor(page)
    for text in ("# A", "# B", "# C", "# A"):
        await open_code(page, tmp_path, text)
    await click(page, "#reset")
    assert (await earlier_versions(page))[:3] == ["# A", "# C", "# B"]


async def test_the_arrow_keys_only_browse_the_earlier_versions(page, tmp_path):
    await open_editor(page)
    for text in ("# older", "# old", "# present"):
        await open_code(page, tmp_path, text)
    await page.evaluate("document.querySelector('#versions').focus()")
    for _ in range(2):
        await press(page, "down")
        assert await page.evaluate(CODE) == "# present"
    await press(page, "Tab enter")
    assert await page.evaluate(CODE) == "# older"
    assert not await page.evaluate("document.querySelector('#restore').checkVisibility()")


async def test_the_editor_links_to_its_manual_and_names_its_python(page):
    await open_editor(page)
    await click(page, "#reset")
    assert "paxos-tui" not in await page.evaluate(CODE)
    assert f"Python {PYTHON}" in await page.evaluate("document.querySelector('#tools').innerText")
    linked = "fetch(document.querySelector('#tools a').href).then((page) => page.text())"
    assert "THE CODE FAILS" in await page.evaluate(linked)


async def test_each_exercise_is_downloaded_under_its_own_name(page, downloads):
    await open_editor(page)
    await click(page, "#save")
    await page.evaluate("location.hash = 'grade=log'")
    await holds(page, "document.querySelector('#exercise').value === 'log'")
    assert "paxos-tui" not in await page.evaluate(CODE)
    await click(page, "#save")
    await until(lambda: len(list(downloads.glob("*.py"))) == 2)
    assert {file.name for file in downloads.glob("*.py")} == {"mine.py", "log.py"}
