"""Runs the shell examples of a page in a temporary folder, and checks what they print.

A page has one such test, in `tests/manual/test_<page>.py`:

    SPECIAL = {
        "paxos-tui grade mine.py": exits(1),
        "paxos-tui lab": opens("Lab", keys="q"),
        "paxos-tui serve": keeps_running("http://"),
    }

    @each_part("guide/teach.md", cut_at=["Mark a class"], soak=["Mark a class"], special=SPECIAL)
    def test_the_commands(part, tmp_path):
        ...  # write the files that the page takes for granted
        part.run(tmp_path)
        ...  # look at the files that the commands have left

`each_part` makes one test of the whole page, or one of each part if you cut it at headings. A part
starts in an empty folder, and is named after its first heading. No command can be left out, and
`test_shell_examples.py` fails for a guide page that has commands and no such test.

**On the page,** an `sh` block has a command on each line; a backslash continues the line. A `text`
block that follows it with no prose between is the output of its last command. In a `console` block,
commands begin with `$ `, and each is followed by its output. Shown output must be all that the
command prints, standard output first. `...` stands for any lines, or for any text within a line.
Differences in spaces and line breaks are ignored, so you may wrap long lines.

**By default,** a command must exit with 0. A plain `paxos-tui ...` runs in the test's process and
on its clock, which is virtual unless you mark the test `real_time`. Anything else runs in a bash of
its own, so variables do not last, but `cd` does. A command that ends with `&` runs until `kill %N`
or the end of the part.

**`special`** maps a command, exactly as it is written, to another way to run it: `exits`,
`opens`, `keeps_running`, `in_bash`, or your own function of the `Shell` and the command. Yours may
prepare something and then call `shell.run(line)`, or drive the console on the virtual clock. It
returns the output, or None if the page shows none.
"""

import os
import re
import shlex
import subprocess
import sys
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import ExitStack, chdir
from dataclasses import dataclass, field
from pathlib import Path
from tempfile import NamedTemporaryFile
from unittest.mock import patch

import pytest

from docs.tools.reference import DOCS
from tests.tui.command import call
from tests.tui.terminals import TIMEOUT, Terminal

_HEADING_OR_BLOCK = re.compile(
    r"^#+ (?P<heading>[^\n]*)|^(?P<indent> *)```(?P<kind>\w*)[^\n]*\n(?P<body>.*?)^ *```$",
    re.MULTILINE | re.DOTALL,
)
_QUOTED = r"""'[^']*'|"[^"]*\""""


@dataclass
class Command:
    """A command of a page, the heading above it, and the output that the page shows."""

    line: str
    heading: str
    shown: str = ""


def commands_in(text: str) -> list[Command]:
    """Return the commands of a page, in order."""
    commands = []
    heading = ""
    end_of_sh = None
    for found in _HEADING_OR_BLOCK.finditer(text):
        kind = found["kind"]
        heading = found["heading"] or heading
        assert kind not in ("bash", "shell", "zsh", ""), f"name this block sh or text: {found[0]}"
        if kind == "text" and end_of_sh and text[end_of_sh : found.start()].isspace():
            commands[-1].shown = found["body"]
        end_of_sh = found.end() if kind == "sh" else None
        if kind not in ("sh", "console"):
            continue
        for line in map(str.strip, re.sub(r" *\\\n *", " ", found["body"]).splitlines()):
            if kind == "console" and not line.startswith("$ "):
                commands[-1].shown += line + "\n"
            elif line:
                commands.append(Command(line.removeprefix("$ "), heading))
    return commands


def is_shown_as(output: str, shown: str) -> bool:
    """Return whether `shown` is the whole output, apart from spacing and `...`."""
    pattern = ""
    for line in map(str.strip, shown.splitlines()):
        pieces = [r"\s+".join(map(re.escape, piece.split())) for piece in line.split("...")]
        pattern += r"(?s:.*?)" if line == "..." else r"\s*.*?\s*".join(pieces) + r"\s*"
    return re.fullmatch(pattern, output.strip()) is not None


class Shell(ExitStack):
    """Runs commands in the current folder, and ends its jobs when it is left."""

    def __init__(self) -> None:
        super().__init__()
        self.jobs: dict[int, subprocess.Popen[bytes]] = {}

    def run(self, line: str, code: int = 0) -> str:
        """Run a command in the default way, check its exit code, and return its output."""
        words = shlex.split(line)
        if line.endswith("&"):
            return self.start(line)
        if job := re.fullmatch(r"kill %(\d+)(; wait)?", line):
            actual = _stop(self.jobs.pop(int(job[1])))
            output = ""
        elif words[0] == "cd" and len(words) == 2:
            os.chdir(words[1])
            actual = 0
            output = ""
        elif words[0] == "paxos-tui" and not re.search(r"[|&;<>*?$~{]", re.sub(_QUOTED, "", line)):
            if words[1:2] == ["submit"] and "--timeout" not in words:
                # On a busy machine, the `up` before it takes longer than the default to start.
                words.insert(2, f"--timeout={TIMEOUT}")
            with patch("logging.basicConfig"):
                actual, out, err = call(*words[1:])
            output = out + err
        else:
            return in_bash(self, line, code)
        assert actual == code, f"{line} exits with {actual}:\n{output}"
        return output

    def start(self, line: str, *words: str) -> str:
        """Start a job, and return its output once that has all of `words`."""
        log = self.enter_context(NamedTemporaryFile())  # noqa: SIM115
        command = _bash("exec " + line.removesuffix("&"))
        job = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.callback(_stop, job)
        self.jobs[max(self.jobs, default=0) + 1] = job
        deadline = time.monotonic() + TIMEOUT
        while True:
            output = Path(log.name).read_text(encoding="utf-8")
            if all(word in output for word in words):
                return output
            assert job.poll() is None, f"{line} has ended:\n{output}"
            assert time.monotonic() < deadline, f"{line} does not print {words}:\n{output}"
            time.sleep(0.03)


Way = Callable[[Shell, str], str | None]


def _bash(line: str) -> list[str]:
    programs = shlex.quote(str(Path(sys.executable).parent))
    return ["bash", "-e", "-o", "pipefail", "-c", f"PATH={programs}:$PATH; {line}"]


def _stop(job: subprocess.Popen[bytes]) -> int:
    job.terminate()
    try:
        return job.wait(TIMEOUT)
    finally:
        job.kill()


def in_bash(shell: Shell, line: str, code: int = 0) -> str:
    """Run a command as a process, even if it could run in the test's own."""
    done = subprocess.run(
        _bash(line), input="", capture_output=True, text=True, timeout=TIMEOUT, check=False
    )
    output = done.stdout + done.stderr
    assert done.returncode == code, f"{line} exits with {done.returncode}:\n{output}"
    return output


def exits(code: int) -> Way:
    """Expect another exit code than 0."""
    return lambda shell, line: shell.run(line, code)


def keeps_running(*words: str) -> Way:
    """Start the command as a job, and go on once it has printed `words`."""
    return lambda shell, line: shell.start(line, *words)


def opens(*words: str, keys: str = "q", code: int = 0) -> Way:
    """Run the command on a terminal, wait for `words` on the screen, and end it with `keys`."""

    def on_a_terminal(shell: Shell, line: str) -> None:
        with Terminal(_bash("exec " + line)) as terminal:
            terminal.expect(*words)
            terminal.type(keys)
            assert terminal.read_until_exit() == code, terminal.text[-2000:]

    return on_a_terminal


@dataclass
class Part:
    """Consecutive commands of a page, which share a folder."""

    special: Mapping[str, Way]
    commands: list[Command] = field(default_factory=list)

    def run(self, folder: Path) -> None:
        """Run every command, and compare its output with the page."""
        with chdir(folder), Shell() as shell:
            for command in self.commands:
                output = self.special.get(command.line, Shell.run)(shell, command.line) or ""
                if command.shown:
                    assert is_shown_as(output, command.shown), f"{command.line} prints:\n{output}"
            for number, job in shell.jobs.items():
                assert job.poll() in (None, 0), f"job {number} has failed: {job.args[-1]}"


def each_part(
    page: str,
    *,
    cut_at: Sequence[str] = (),
    soak: Sequence[str] = (),
    special: Mapping[str, Way] | None = None,
) -> pytest.MarkDecorator:
    """Give a test the argument `part`. `page` is relative to docs/; `soak` names the slow parts."""
    commands = commands_in((DOCS / page).read_text(encoding="utf-8"))
    parts: dict[str, Part] = {}
    for command in commands:
        if not parts or (command.heading in cut_at and command.heading not in parts):
            part = Part(special or {})
            parts[command.heading] = part
        part.commands.append(command)
    unknown = {*cut_at, *soak} - set(parts) | set(special or ()) - {
        command.line for command in commands
    }
    assert not unknown, f"{page} has no such command, or no such part with commands: {unknown}"
    cases = [
        pytest.param(part, id=name, marks=[pytest.mark.soak] if name in soak else [])
        for name, part in parts.items()
    ]
    return pytest.mark.parametrize("part", cases)
