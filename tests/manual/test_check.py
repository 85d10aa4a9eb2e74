"""The logs in `docs/guide/check.md` and in the README get the reports that are shown."""

import re
from pathlib import Path

import pytest

from docs.tools.reference import DOCS
from tests.manual.shell_examples import each_part, exits, is_shown_as
from tests.tui.command import call

FULL_FORM = "Find the cause with the full form"


def first_block(page, kind):
    return re.search(rf"```{kind}\n(.*?)```", page, re.DOTALL)[1]


def with_the_examples(shell, line):
    Path("examples").symlink_to(DOCS.parent / "examples")
    return shell.run(line)


SPECIAL = {
    "paxos-tui check log.jsonl": exits(1),
    "python examples/three_processes.py logs --bug": with_the_examples,
    "paxos-tui check logs/*.jsonl": exits(1),
}


@pytest.mark.slow
@each_part("guide/check.md", cut_at=[FULL_FORM], soak=[FULL_FORM], special=SPECIAL)
def test_the_commands(part, tmp_path):
    page = (DOCS / "guide/check.md").read_text(encoding="utf-8")
    (tmp_path / "log.jsonl").write_text(first_block(page, "json"), encoding="utf-8")
    part.run(tmp_path)


def test_the_log_in_the_readme_gets_the_report_that_is_shown(tmp_path):
    readme = (DOCS.parent / "README.md").read_text(encoding="utf-8")
    _, _, section = readme.partition("## Test your own Paxos")
    log = tmp_path / "log.jsonl"
    log.write_text(first_block(section, "json"), encoding="utf-8")
    done = call("check", str(log))
    assert done.returncode == 1
    assert is_shown_as(done.stdout, first_block(section, "text"))
