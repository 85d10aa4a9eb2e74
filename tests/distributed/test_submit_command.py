"""`paxos-tui submit` reads text as the console does, from its arguments or standard input."""

import io
import json
import os
import re
import shlex
import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from paxos_engine import OutcomeUnknown, Store, connect
from paxos_engine.typed_text import parse_words
from paxos_tui.cli import cli
from paxos_tui.commands.submit import _refuse_dash_for_input, _Session
from paxos_tui.output import checked_output
from tests.distributed.commands import mistake, run, run_process
from tests.distributed.harness import TIMEOUT, LocalCluster
from tests.locales import latin1_locale
from tests.tui.command import PROGRAM

FULL = Path("/dev/full")
needs_full = pytest.mark.skipif(not FULL.exists(), reason="needs a device that is always full")


@pytest.fixture(scope="module")
def directory(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    path = tmp_path_factory.mktemp("submit") / "c"
    with LocalCluster(path, leaders=1, acceptors=1, clients=1, on_thread=True):
        yield path


@pytest.mark.parametrize(
    ("arguments", "content"),
    [
        ('set k "a  b"', "a  b"),
        ("set k -5 --timeout=20", "-5"),
        ("-- set k -h", "-h"),
        ('set k "-3 hours"', "-3 hours"),
        ("set k -5h", "-5h"),
        ("set k -.5h ago", "-.5h ago"),
        ("-- set k --raw", "--raw"),
        ("-- set k 'ls --json'", "ls --json"),
        ("set k '1 # meant'", "1 # meant"),
        ("""set k '"hello world'""", '"hello world'),
    ],
)
def test_content_is_stored_as_given(directory: Path, arguments: str, content: str) -> None:
    assert run("submit", directory, *shlex.split(arguments)).output == "ok\n"
    assert run("submit", directory, "get", "k").output == f"{content}\n"


@pytest.mark.parametrize(
    ("arguments", "reason"),
    [
        ('cas k "a b"', "NEW is missing"),
        ("cas lock me (none)", "write del KEY OLD"),
        ("'cas lock me (none)'", "write del KEY OLD"),
        ("get a b", "too many words"),
        ("keys a b", "too many words: write keys [PREFIX]"),
        ("set x = 1", "leave out the ="),
        ("""'set k "hello world'""", "the quote before CONTENT is not closed"),
        ("'set port 80  # the default'", "a comment would be stored too"),
        ("set port 80 # the default", "a comment would be stored too"),
        ("set k v --value-file -", "write set KEY --value-file FILE"),
        ("set --value-file -", "write set KEY --value-file FILE"),
        ("get k --value-file -", "write set KEY --value-file FILE"),
        ("- --value-file -", "write set KEY --value-file FILE"),
        ("set k --value-file /no/such/file", "No such file"),
        ("set k '' --value-file -", "write set KEY --value-file FILE"),
        ("delete token", "'delete' is not a store command: write one of set, get, del, incr, cas,"),
        ("'sett k v'", "keys, or add --only-order"),
        ("'set: k v'", "not a store command"),
        ("set k v --raw", "write get KEY --raw"),
        ("- --raw", "write get KEY --raw"),
        ("get k --raw --json", "no --json"),
        ("-- set k v --timeout 5", "'--timeout' would be stored: put options before --"),
        ("-- set k --value-file f", "'--value-file' would be stored"),
        ("set M\udcfcller v", r"'M\udcfcller' is not text: write it in UTF-8"),
        ("'set k caf\udce9'", "is not text"),
        ("get M\udcfcller --raw", "is not text"),
        ("keys M\udcfc", "is not text"),
        ("set M\udcfcller --value-file -", "is not text"),
        ("\udcff --only-order", "is not text"),
        ("set opt -h", "put -- before the value"),
        ("set opt --help", "put -- before the value"),
        ("set opt 1 --jsno", "'--jsno' looks like an option"),
    ],
)
def test_words_that_would_be_misread_are_refused(
    directory: Path, arguments: str, reason: str
) -> None:
    assert reason in mistake("submit", directory, *shlex.split(arguments))


def test_a_path_need_not_be_text(directory: Path, tmp_path: Path) -> None:
    link, file = tmp_path / "d\udcfcmo", tmp_path / "v\udcfc"
    link.symlink_to(directory)
    file.write_text("from a file")
    assert run("submit", link, "set", "k", "--value-file", file).output == "ok\n"


def test_a_word_that_is_not_text_is_not_sent_in_json_too(directory: Path) -> None:
    result = run("submit", directory, "--json", "get", "\udcfc")
    assert json.loads(result.stdout)["outcome"] == "not sent"


@pytest.mark.slow
def test_in_a_latin1_locale_the_advice_leads_to_the_right_key(directory: Path, tmp_path) -> None:
    def submit(**variables):
        command = [*PROGRAM, "submit", directory, "set", b"J\xfcrgen", "new"]
        environment = {**os.environ, **latin1_locale(tmp_path), **variables}
        return subprocess.run(command, env=environment, capture_output=True, check=False)

    refused = submit()
    assert (refused.returncode, b"PYTHONUTF8=0" in refused.stderr) == (2, True)
    assert submit(PYTHONUTF8="0").returncode == 0
    assert json.loads(run("submit", directory, "--json", "keys", "J").stdout) == ["Jürgen"]


@pytest.mark.slow
@pytest.mark.skipif(sys.platform != "linux", reason="needs the C locale of Linux")
def test_without_utf8_mode_the_advice_leads_to_the_right_key(directory: Path) -> None:
    def submit(utf8_mode: str):
        command = [*PROGRAM, "submit", directory, "set", "Özlem".encode(), "new"]
        environment = {**os.environ, "LC_ALL": "C", "PYTHONUTF8": utf8_mode}
        return subprocess.run(command, env=environment, capture_output=True, check=False)

    refused = submit("0")
    assert (refused.returncode, b"PYTHONUTF8=1" in refused.stderr) == (2, True)
    assert submit("1").returncode == 0
    assert json.loads(run("submit", directory, "--json", "keys", "Ö").stdout) == ["Özlem"]


@pytest.mark.parametrize("arguments", ["-h", "--help", "DIR -h"])
def test_help_is_shown_without_a_value(arguments: str) -> None:
    assert "Usage:" in run("submit", *arguments.split()).stdout


def test_other_text_is_ordered_on_request(directory: Path) -> None:
    result = run("submit", directory, "put", "x", "2", "--only-order")
    assert (result.exit_code, result.output) == (0, "ordered\n")
    result = run("submit", directory, "-", "--only-order", "--json", stdin=b"put x 2\nSET x 2")
    assert [json.loads(line)["only_ordered"] for line in result.stdout.splitlines()] == [
        True,
        False,
    ]


@pytest.mark.parametrize("option", ["--only-order", "--raw"])
def test_the_options_of_the_store_are_refused_for_another_machine(tmp_path: Path, option) -> None:
    run("init", tmp_path / "c", "--machine", "shop:Till")
    assert "is for the key-value store" in mistake("submit", tmp_path / "c", "get k", option)


@pytest.mark.parametrize("words", [["get", "absent"], ["GET absent"], ["get", "ab sent"]])
def test_get_of_a_missing_key_exits_with_5(directory: Path, words: list[str]) -> None:
    result = run("submit", directory, *words)
    assert (result.exit_code, result.output) == (5, "(none)\n")
    result = run("submit", directory, *words, "--raw")
    assert (result.exit_code, result.output) == (5, "")


def test_json_tells_a_missing_key_from_one_that_holds_none(directory: Path) -> None:
    run("submit", directory, "set", "held", "(none)")
    for key, code, missing in (("held", 0, False), ("absent", 5, True)):
        result = run("submit", directory, "get", key, "--json")
        assert (result.exit_code, json.loads(result.stdout)["missing"]) == (code, missing)


def test_json_tells_a_refusal_from_a_key_that_holds_its_words(directory: Path) -> None:
    run("submit", directory, "set", "text", "error: x")
    for command, code, refused in (("get text", 0, False), ("cas text a b", 3, True)):
        result = run("submit", directory, command, "--json")
        assert (result.exit_code, json.loads(result.stdout)["refused"]) == (code, refused)


@pytest.mark.parametrize("command", ["sett k v", "set k", "set k v # note"])
def test_json_says_that_a_mistyped_command_was_not_sent(directory: Path, command: str) -> None:
    result = run_process("submit", directory, command, "--json")
    assert (result.returncode, json.loads(result.stdout)["outcome"]) == (2, "not sent")


@pytest.mark.parametrize(("last", "code"), [("keys", 5), ("cas absent a b", 3), ("delete a", 2)])
def test_a_list_goes_on_after_a_missing_key(directory: Path, last: str, code: int) -> None:
    result = run("submit", directory, "-", stdin=f"get absent\nset on 1\nget on\n{last}".encode())
    assert (result.exit_code, result.stdout.split()[:3]) == (code, ["(none)", "ok", "1"])


def test_del_of_a_missing_key_succeeds(directory: Path) -> None:
    assert run("submit", directory, "del", "absent").exit_code == 0


def test_quotes_in_a_line_hold_spaces_and_empty_text(directory: Path) -> None:
    run("submit", directory, 'set "my key"', "--value-file", "-", stdin=b"v")
    lines = b'get "my key"\nset e ""\nget e\nkeys "my k"\ndel "my key"'
    result = run("submit", directory, "-", stdin=lines)
    assert (result.exit_code, result.output) == (0, "v\nok\n\nmy key\nok\n")


def test_a_lock_can_be_released_and_taken_as_the_refusal_advises(directory: Path) -> None:
    run("submit", directory, "cas door (none) A")
    advice = mistake("submit", directory, "cas door A (none)").replace("KEY", "door")
    (release,) = re.findall(r"del door \w+", advice)
    take = "cas door (none) OLD"
    steps = [(release, "A"), (take, "B"), (release, "A"), (take, "C")]
    results = [run("submit", directory, step.replace("OLD", owner)) for step, owner in steps]
    assert [result.exit_code for result in results] == [0, 0, 3, 3]


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_lines_of_standard_input_take_effect_in_order(directory: Path, encoding: str) -> None:
    text = 'SET n "0"\r\n\r\nincr n\rincr n\n  \nset n é\nget n'
    result = run("submit", directory, "-", stdin=text.encode(encoding))
    assert (result.exit_code, result.output) == (0, "ok\n1\n2\nok\né\n")


@pytest.mark.parametrize(
    ("line", "reason"),
    [
        (b"incr m 5", "too many words"),
        (b"delete m", "'delete' is not a store command"),
        (b"a heading", "'a' is not a store command"),
        (b"set m caf\xe9", "save the input as UTF-8"),
        (b'set m "cd work', "quote before CONTENT is not closed"),
        (b'set "m n" "cd work', "quote before CONTENT is not closed"),
        (b"set m 80  # the default", "a comment would be stored too"),
        (rb'SET m "a \"q\" b"', "a backslash escapes no quote"),
        pytest.param(b"x" * 60_001, "60,000", id="long value"),
        pytest.param(b" " * 200_000, "100,000", id="long line"),
        pytest.param(b"#" * 100_001 + b"del m", "100,000", id="long comment"),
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
    "title", [b"# week 7", b" \t#del t", "\u200b# it's".encode(), b"# \xdcbung", b"#"]
)
def test_a_title_in_the_input_is_skipped_like_a_blank_line(directory: Path, title: bytes) -> None:
    lines = b"\n".join([title, b"set t #1", title, b"get t"])
    result = run("submit", directory, "-", "--json", stdin=lines)
    answers = [(it["line"], it["result"]) for it in map(json.loads, result.stdout.splitlines())]
    assert (result.exit_code, answers) == (0, [(2, "ok"), (4, "#1")])


def test_a_title_is_a_value_with_only_order_and_in_an_argument(directory: Path) -> None:
    assert run("submit", directory, "-", "--only-order", stdin=b"# week 7\n").output == "ordered\n"
    assert "'#' is not a store command" in mistake("submit", directory, "# week 7")


@pytest.mark.slow
def test_comments_for_another_state_machine_are_reported_once(directory: Path, capsys) -> None:
    with closing(_Session(directory, TIMEOUT, as_json=False, has_store=False)) as session:
        session.submit_lines(iter(["lock a#1", "lock b # mine", "# the end"]))
    output = capsys.readouterr()
    assert len(output.out.splitlines()) == 3
    (warning,) = output.err.splitlines()
    assert "line 2: # starts no comment" in warning


@pytest.mark.slow
def test_empty_input_is_reported(directory: Path) -> None:
    result = run("submit", directory, "-", stdin=b"")
    assert (result.exit_code, result.stdout, "input is empty" in result.stderr) == (0, "", True)


@pytest.mark.parametrize("text", ['"123"', "`date`", " a\r\n", "", "(none)", "error: x", "=", "#"])
def test_separate_words_are_stored_exactly(directory: Path, text: str) -> None:
    assert run("submit", directory, "set", text, text).output == "ok\n"
    result = run("submit", directory, "get", text, "--json")
    assert (result.exit_code, json.loads(result.stdout)["result"]) == (0, text)


def store_unchecked(directory: Path, *words: str) -> None:
    """Store what `submit` of 2.2.0 made of these words, even if they are not text."""
    with connect(directory, TIMEOUT) as connection:
        connection.submit(parse_words(words)).result(TIMEOUT)


def test_a_store_reaches_a_key_that_was_stored_from_bytes(directory: Path) -> None:
    key = b"M\xfcller".decode(errors="surrogateescape")
    store_unchecked(directory, "set", key, "old")
    with connect(directory, TIMEOUT) as connection:
        store = Store(connection)
        assert (store.keys("M"), store.get(key), store.delete(key)) == ([key], "old", True)


def test_a_stored_value_that_is_no_utf_8_comes_back_as_the_same_bytes(directory: Path) -> None:
    store_unchecked(directory, "set", "latin", os.fsdecode(b"caf\xe9"))
    assert run("submit", directory, "get", "latin").stdout_bytes == b"caf\xe9\n"
    assert run("submit", directory, "get", "latin", "--raw").stdout_bytes == b"caf\xe9"


def test_a_value_comes_unchanged_from_a_file_or_standard_input(directory: Path, tmp_path) -> None:
    text = '\ufeff  "é"\r\ndel f\0\n'
    (tmp_path / "value").write_bytes(text.encode())
    run("submit", directory, "set", "f", "--value-file", tmp_path / "value")
    run("submit", directory, "SET g", "--value-file", "-", stdin=text.encode())
    for key in "fg":
        assert json.loads(run("submit", directory, "get", key, "--json").stdout)["result"] == text
        assert run("submit", directory, "get", key, "--raw").stdout_bytes == text.encode()


def test_raw_output_refuses_a_value_that_has_no_bytes(directory: Path) -> None:
    store_unchecked(directory, "set", "half", "\ud800")
    assert "use --json" in mistake("submit", directory, "get", "half", "--raw")
    assert json.loads(run("submit", directory, "get half", "--json").stdout)["result"] == "\ud800"


@pytest.mark.parametrize(
    ("data", "reason"),
    [(b"caf\xe9", "not UTF-8 text, from byte 4"), pytest.param(b"x" * 70_000, "60,000", id="long")],
)
def test_a_file_that_cannot_be_stored_is_refused(directory: Path, tmp_path, data, reason) -> None:
    (tmp_path / "value").write_bytes(data)
    assert reason in mistake("submit", directory, "set", "f", "--value-file", tmp_path / "value")


def test_a_dash_as_content_is_refused_while_there_is_input(tmp_path, monkeypatch) -> None:
    (tmp_path / "input").touch()
    reader, writer = os.pipe()
    os.close(writer)
    for source in (reader, tmp_path / "input"):
        with open(source) as stdin:
            monkeypatch.setattr(sys, "stdin", stdin)
            for words in (["set", "k", "-"], ["set k -"], ["set", "a b", "-"]):
                with pytest.raises(ValueError, match="--value-file"):
                    _refuse_dash_for_input(words, parse_words(words))
            _refuse_dash_for_input(["set k '-'"], "set k -")
    with open(os.devnull) as stdin:
        monkeypatch.setattr(sys, "stdin", stdin)
        _refuse_dash_for_input(["set", "k", "-"], "set k -")


def test_keys_are_listed(directory: Path) -> None:
    for key in ("app/b", "app/a c", "app/d\ne"):
        run("submit", directory, "set", key, "1")
    listed = run("submit", directory, "keys", "app/")
    assert (listed.stdout, "--json" in listed.stderr) == ("app/a c\napp/b\napp/d\u240ae\n", True)
    assert "app/d\ne" in json.loads(run("submit", directory, "keys", "--json").stdout)
    assert run("submit", directory, "keys", "nothing").output == ""
    lines = run("submit", directory, "-", "--json", stdin=b"KEYS 'app/b'")
    assert json.loads(lines.stdout) == {"line": 1, "outcome": "chosen", "keys": ["app/b"]}


def test_a_key_that_is_too_long_to_be_listed_is_reported_in_one_line(directory: Path) -> None:
    key = "k" * 59_994
    run("submit", directory, "set", key, "v")
    result = run("submit", directory, "-", stdin=b"keys")
    run("submit", directory, "del", key)
    assert "too long to be listed" in result.exception.message


@pytest.mark.parametrize("holder", ["a", "(none)", pytest.param("x" * 59_990, id="long")])
def test_a_refusal_exits_with_3(directory: Path, holder: str) -> None:
    run("submit", directory, "set", "lock", holder)
    for words in (["cas", "lock", "(none)", "b"], ["cas lock (none) b"], ["incr", "lock"]):
        result = run("submit", directory, *words)
        assert (result.exit_code, result.stdout[:11]) == (3, "error: lock")


def test_a_refusal_ends_the_input_but_a_stored_error_does_not(directory: Path) -> None:
    lines = b"set e error: x\nget e\ndel missing\ncas e a b\ndel e\n"
    result = run("submit", directory, "-", stdin=lines)
    assert (result.exit_code, len(result.stdout.splitlines())) == (3, 4)
    assert "line 4: the store refused it" in result.stderr
    assert run("submit", directory, "get e").output == "error: x\n"


def exit_code_writing_to(output: Path | int, *arguments: object) -> int:
    with open(output, "w") as stream, pytest.raises(SystemExit) as ended, checked_output(stream):
        cli.main(["submit", *map(str, arguments)])
    return ended.value.code


@needs_full
@pytest.mark.parametrize(
    ("arguments", "code"),
    [
        ("incr full", 4),
        ("incr full --json", 4),
        ("get full --raw", 4),
        ("keys full", 4),
        ("cas full no yes", 3),
        ("get absent", 5),
        ("get a b --json", 2),
    ],
)
def test_the_exit_code_tells_the_outcome_although_the_output_fails(
    directory: Path, capsys, arguments: str, code: int
) -> None:
    run("submit", directory, "set full 0")
    assert exit_code_writing_to(FULL, directory, *arguments.split()) == code
    assert "the output cannot be written: No space left" in capsys.readouterr().err


@needs_full
def test_an_unknown_outcome_keeps_its_code_if_the_output_fails(directory, monkeypatch) -> None:
    def lose_answer(*_: object) -> None:
        raise OutcomeUnknown("no answer")

    monkeypatch.setattr(_Session, "_request", lose_answer)
    assert exit_code_writing_to(FULL, directory, "incr", "full", "--json") == 1


@needs_full
@pytest.mark.parametrize(("first", "content"), [("incr full", "1\n"), ("get absent", "0\n")])
def test_no_line_is_sent_after_the_output_has_failed(
    directory: Path, monkeypatch, capsys, first: str, content: str
) -> None:
    run("submit", directory, "set full 0")
    lines = io.BytesIO(f"{first}\n\nincr full\n".encode())
    monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(lines))
    assert exit_code_writing_to(FULL, directory, "-") == 4
    assert capsys.readouterr().err.splitlines() == [
        "paxos-tui: line 1: the output cannot be written: No space left on device",
        "paxos-tui: line 3: neither this line nor a later one was sent",
    ]
    assert run("submit", directory, "get full").output == content


def test_a_closed_pipe_keeps_its_exit_code(directory: Path) -> None:
    reader, writer = os.pipe()
    os.close(reader)
    assert exit_code_writing_to(writer, directory, "incr", "piped") == 141
