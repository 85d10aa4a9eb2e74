"""Keys that need a file say so if the working folder was deleted."""

import pytest

from paxos_engine.lab import Lab
from paxos_engine.scenarios import read_scenario
from tests.tui.driving import open_trace, painted
from tests.tui.lab_driving import open_lab


@pytest.fixture
def folder(tmp_path, monkeypatch):
    folder = tmp_path / "work"
    folder.mkdir()
    monkeypatch.chdir(folder)
    return folder


@pytest.mark.parametrize("continues_file", [False, True])
async def test_a_branch_can_be_saved_elsewhere(folder, tmp_path, continues_file):
    lab = Lab()
    if continues_file:
        lab.save("../first.toml")
        lab = Lab.from_scenario(read_scenario("../first.toml"))
    lab.do("fail A1")
    async with open_lab(lab, (80, 24)) as console:
        folder.rmdir()
        await console.press("S")
        await console.type("here")
        assert "Type a full path: the working folder was deleted." in painted(console)
        await console.type(str(tmp_path / "kept"))
        await console.until(lambda: "Saved" in console.app.timeline.remark)
    assert "fail A1" in (tmp_path / "kept.toml").read_text()


async def test_the_folder_may_go_while_the_console_asks_to_replace_a_file(folder):
    (folder / "old.toml").touch()
    async with open_lab(Lab(), (80, 24)) as console:
        await console.press("S")
        await console.type("old")
        await console.wait_for_question("Replace it?")
        (folder / "old.toml").unlink()
        folder.rmdir()
        await console.press("enter")
        await console.wait_for_status("the working folder was deleted")


@pytest.mark.parametrize("target", [".", ".."])
async def test_exports_name_the_cause(folder, monkeypatch, target):
    monkeypatch.setenv("PAXOS_TUI_SCREENSHOTS", target)
    async with open_trace("gap") as console:
        folder.rmdir()
        for key, what in [("y", "rows"), ("P", "screenshot")]:
            await console.press(key)
            await console.wait_for_status(f"{what} cannot be saved: the working folder was deleted")


async def test_a_linked_folder_keeps_the_name_that_the_user_gave(folder, tmp_path):
    (folder / "link").symlink_to(tmp_path)
    Lab().save("link/first.toml")
    async with open_lab(Lab.from_scenario(read_scenario("link/first.toml"))) as console:
        await console.press("S")
        await console.type("second")
        await console.until(lambda: "keep link/first.toml." in console.app.timeline.remark)
