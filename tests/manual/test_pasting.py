"""The commands that people are told to type mean the same in bash and at the prompt of zsh."""

import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from paxos_tui.site.manual import CONTENTS
from tests.layers import ENGINE, ROOT, TUI
from tests.manual.shell_examples import commands_in
from tests.tui.command import call

PAGES = [ROOT / "README.md", ROOT / "CONTRIBUTING.md", *sorted(ROOT.glob("docs/**/*.md"))]
PROGRAM = r"(?:paxos-tui|pipx?|python3?|make|\.venv/bin/[\w-]+) "
INTENDED_GLOBS = ("test_*snapshots.py", "logs/*.jsonl", "prod2/cluster.*", "/?$n")

needs_zsh = pytest.mark.skipif(not shutil.which("zsh"), reason="needs zsh")


def hazards(command):
    """Return what zsh takes for arguments, a pattern, the history or a modifier of a variable."""
    for glob in INTENDED_GLOBS:
        command = command.replace(glob, "")
    expanded = re.sub(r"""("[^"]*")|'[^']*'""", lambda found: found[1] or "Q", command)
    unquoted = re.sub(r'"[^"]*"', "Q", expanded)
    found = re.findall(r"(?<!\S)(?:#|=\w)|[\[*]|(?<!\$)\?", unquoted)
    return found + re.findall(r"!\S|\$\w+(?::[aAcehlPqQrstu]|\[)", expanded)


def block_commands():
    texts = [CONTENTS, *(page.read_text(encoding="utf-8") for page in PAGES)]
    blocks = re.findall(r"```(?:sh|console)\n.*?```", "\n".join(texts), re.DOTALL)
    return [command.line for block in blocks for command in commands_in(block)]


@pytest.mark.parametrize(
    "command",
    ["a  # why", "a #4", "pip install .[web]", "curl a?b", 'a "b!c"', 'scp "$host:tmp" .', "a =b"],
)
def test_a_hazard_is_noticed_unless_it_is_quoted(command):
    assert hazards(command)
    assert not hazards(shlex.quote(command))


def test_the_commands_of_the_pages():
    commands = block_commands()
    for page in PAGES:
        commands += re.findall(rf"`({PROGRAM}[^`]*)`", page.read_text(encoding="utf-8"))
    assert len(commands) > 150
    assert [command for command in commands if hazards(command)] == []


def test_the_commands_in_the_texts_of_the_program():
    commands = []
    for path in (*ENGINE.rglob("*"), *TUI.rglob("*")):
        if path.suffix in (".py", ".txt", ".toml", ".js", ".html"):
            text = re.sub(r"\{[^{}\n]*\}", "VALUE", path.read_text(encoding="utf-8"))
            commands += re.findall(r'(?:paxos-tui|pipx? install) [^"`,;\n]*', text)
    assert len(commands) > 50
    assert [command for command in commands if hazards(command)] == []


@pytest.mark.parametrize(
    ("verb", "source"),
    [
        ("play", ENGINE / "scenarios/canon/S04.toml"),
        ("replay", ROOT / "tests/tui/traces/gap.jsonl"),
    ],
)
def test_advice_quotes_the_name_of_a_file(tmp_path, verb, source):
    file = str(shutil.copy(source, tmp_path / f"week [1]{source.suffix}"))
    _, _, advice = call(verb, file)
    assert f"paxos-tui {verb} {shlex.quote(file)} --" in advice


def paste(shell, lines, folder):
    """Return what an interactive shell without any settings prints for `lines`."""
    options = {"bash": ["--norc", "-i"], "zsh": ["-f", "-i"]}[shell]
    done = subprocess.run(
        [shutil.which(shell), *options],
        input="".join(f"{line}\n" for line in lines),
        env={"HOME": str(folder), "PATH": f"{Path(sys.executable).parent}:/usr/bin:/bin"},
        cwd=folder,
        capture_output=True,
        text=True,
        check=False,
        start_new_session=True,  # keeps it away from the terminal of the tests
    )
    return done.stdout.splitlines()


@needs_zsh
def test_both_shells_pass_the_same_arguments(tmp_path):
    commands = [line for line in block_commands() if re.match(r"paxos-tui |pip|make ", line)]
    # Cut off pipes, redirections and further commands, so that nothing but printf runs.
    simple = [
        re.match(r"""(?:'[^']*'|"[^"$`]*"|(?!2>)[^|&;<>$`"])*""", line)[0] for line in commands
    ]
    lines = [f"printf '%s\\n' {command}" for command in simple]
    words = [word for command in simple for word in shlex.split(command)]
    for position, word in enumerate(words):
        if word in INTENDED_GLOBS:  # the reader has such a file, without which zsh refuses the line
            words[position] = word.replace("*", "one")
            file = tmp_path / words[position]
            file.parent.mkdir(exist_ok=True)
            file.touch()
    assert paste("bash", lines, tmp_path) == words
    assert paste("zsh", lines, tmp_path) == words


@needs_zsh
@pytest.mark.slow
def test_completion_works_in_a_zsh_without_settings(tmp_path):
    [line] = [line for line in block_commands() if "zsh_source" in line]
    output = paste("zsh", [line, "echo $_comps[paxos-tui]"], tmp_path)
    assert output == ["_paxos_tui_completion"]
