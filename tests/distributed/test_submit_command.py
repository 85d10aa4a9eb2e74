"""`paxos-tui submit` reads text as the console does, from its arguments or standard input."""

from __future__ import annotations

import json
import shlex
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from paxos_tui.commands.submit import _Session
from tests.distributed.commands import mistake, run
from tests.distributed.harness import TIMEOUT, LocalCluster


@pytest.fixture(scope="module")
def directory(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    path = tmp_path_factory.mktemp("submit") / "c"
    with LocalCluster(path, leaders=1, acceptors=1, clients=1, on_thread=True):
        yield path


@pytest.mark.parametrize(
    ("arguments", "content"),
    [('set k "a  b"', "a  b"), ("set k -5 --timeout=20", "-5"), ("-- set k -h", "-h")],
)
def test_content_is_stored_as_given(directory: Path, arguments: str, content: str) -> None:
    assert run("submit", directory, *shlex.split(arguments)).output == "ok\n"
    assert run("submit", directory, "get", "k").output == f"{content}\n"


@pytest.mark.parametrize(
    ("arguments", "reason"),
    [
        ('set "my key" 5', "KEY cannot contain spaces"),
        ('set "" a b', "KEY cannot be empty"),
        ('cas k "a b"', "OLD cannot contain spaces"),
        ("set opt -h", "put -- before the value"),
        ("set opt --help", "put -- before the value"),
        ("set opt 1 --jsno", "'--jsno' looks like an option"),
    ],
)
def test_words_that_would_be_misread_are_refused(
    directory: Path, arguments: str, reason: str
) -> None:
    assert reason in mistake("submit", directory, *shlex.split(arguments))


@pytest.mark.parametrize("arguments", ["-h", "--help", "DIR -h"])
def test_help_is_shown_without_a_value(arguments: str) -> None:
    assert "Usage:" in run("submit", *arguments.split()).stdout


def test_a_value_that_is_only_ordered_is_reported(directory: Path) -> None:
    result = run("submit", directory, "put", "x", "2")
    assert (result.exit_code, result.stdout) == (0, "ok\n")
    assert "only ordered" in result.stderr
    for value, only_ordered in (("put x 2", True), ("SET x 2", False)):
        result = run("submit", directory, value, "--json")
        assert json.loads(result.stdout)["only_ordered"] is only_ordered
        assert bool(result.stderr) is only_ordered


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_lines_of_standard_input_take_effect_in_order(directory: Path, encoding: str) -> None:
    text = 'SET n "0"\r\n\r\nincr n\rincr n\n  \nset n é\nget n'
    result = run("submit", directory, "-", stdin=text.encode(encoding))
    assert (result.exit_code, result.output) == (0, "ok\n1\n2\nok\né\n")


@pytest.mark.parametrize(
    ("line", "reason"),
    [
        (b"incr m 5", "too many words"),
        (b"set m caf\xe9", "save the input as UTF-8"),
        pytest.param(b"x" * 60_001, "60,000", id="long value"),
        pytest.param(b" " * 200_000, "100,000", id="long line"),
    ],
)
def test_the_first_bad_line_ends_the_input(directory: Path, line: bytes, reason: str) -> None:
    result = run("submit", directory, "-", "--json", stdin=b"set m 1\n\n" + line + b"\nincr m\n")
    first, last = map(json.loads, result.stdout.splitlines())
    assert (result.exit_code, first["line"], first["outcome"]) == (2, 1, "chosen")
    assert (last["line"], last["outcome"], reason in last["error"]) == (3, "not sent", True)
    assert result.stderr.startswith("paxos-tui: line 3: ")
    assert run("submit", directory, "get m").output == "1\n"


@pytest.mark.parametrize(
    ("line", "content", "warns"),
    [
        ("set c 1 # the first", "1 # the first", True),
        ('SET c "a b"\t#note', '"a b"\t#note', True),
        ("set c # to do", "# to do", True),
        ("set c 1 // the first", "1 // the first", True),
        ('set c "1 # meant"', "1 # meant", False),
        ("set c #fff", "#fff", False),
        ("set c http://a/b#c", "http://a/b#c", False),
    ],
)
def test_a_comment_that_is_stored_is_reported(directory: Path, line, content, warns) -> None:
    result = run("submit", directory, "-", stdin=f"\n{line}\nget c".encode())
    assert (result.exit_code, result.stdout) == (0, f"ok\n{content}\n")
    assert result.stderr.count("line 2: the comment was stored too") == warns
    assert ("comment" in run("submit", directory, line).stderr) is warns


@pytest.mark.slow
def test_a_comment_in_the_arguments_is_reported_unless_it_is_quoted(directory: Path) -> None:
    assert "comment" in run("submit", directory, "set", "c", "1", "#", "first").stderr
    assert not run("submit", directory, "set", "c", "1 # meant").stderr


@pytest.mark.slow
def test_comments_for_another_state_machine_are_reported_once(directory: Path, capsys) -> None:
    with closing(_Session(directory, TIMEOUT, as_json=False, has_store=False)) as session:
        session.submit_lines(iter(["lock a#1", "lock b # mine", "# the end"]))
    (warning,) = capsys.readouterr().err.splitlines()
    assert "line 2: # starts no comment" in warning


@pytest.mark.slow
def test_empty_input_is_reported(directory: Path) -> None:
    result = run("submit", directory, "-", stdin=b"")
    assert (result.exit_code, result.stdout, "input is empty" in result.stderr) == (0, "", True)
