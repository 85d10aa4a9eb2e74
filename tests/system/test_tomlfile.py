"""Every kind of TOML file has the same limits, encodings and hints."""

import os
import random
import tomllib
from collections.abc import Callable
from pathlib import Path

import pytest

from paxos_engine import ConfigError
from paxos_engine.checks.offline import judge_trace
from paxos_engine.distributed.spec import load_spec
from paxos_engine.lessons.catalog import read_course
from paxos_engine.scenarios import ScenarioError, parse_scenario, perform, read_scenario
from paxos_engine.system.tomlfile import TomlError, parse_toml, read_text_file
from paxos_tui.console.themes import ThemeError, load_theme

READERS = [read_scenario, load_theme, load_spec]
HEAD = 'id = "a"\ntitle = "t"\nquestion = "q"\nanswer = "a"\n'


def refusal(read: Callable[[Path], object], folder: Path, text: str) -> str:
    path = folder / "cluster.toml"
    path.write_text(text, encoding="utf-8")
    with pytest.raises((ScenarioError, ThemeError, ConfigError)) as caught:
        read(path)
    return str(caught.value)


@pytest.mark.parametrize("read", READERS)
def test_every_reader_names_the_line_and_the_fix(
    read: Callable[[Path], object], tmp_path: Path
) -> None:
    advice = {
        "a = True": "write true or false",
        "a = { b = yes }": "write true or false",
        "a = none # no value": "TOML has no none",
        "a = 1,000": "without separators",
        "a = 0,5": "decimal point",
        "a = 5 s": "without a unit",
        "a: 5": "not a colon",
        "a = L1": "in quotes",
        "a = #5fd787": "in quotes",
        "a = 127.0.0.1:7000": "in quotes",
        r'a = "C:\Users"': "single quotes",
        "a = \u201cb\u201d": "curly quotes",
        "a" + ".a" * 30_000 + " = 1": "more than 16 parts",
        "[a" + ' . "a"' * 5_000 + "]": "more than 16 parts",
        "a = {b" + ".'b'" * 5_000 + " = 1}": "more than 16 parts",
        "a = " + "{a=" * 5_000: "more than 16 deep",
        "a = 0x" + "f" * 5_000: "more than 200 characters",
    }
    for line, words in advice.items():
        message = refusal(read, tmp_path, f"# first\n{line}\n")
        assert "cluster.toml:2: " in message
        assert words in message


@pytest.mark.parametrize(
    ("read", "text", "meant"),
    [
        (read_scenario, "titel = 1", "title"),
        (read_scenario, "ID = 1", "id"),
        (load_theme, "[colours]", "colors"),
        (load_theme, 'name = "a"\n[colors]\nprimry = "red"', "primary"),
        (load_spec, "[node]", "nodes"),
        (load_spec, "[options]\npipline = 1", "pipeline"),
    ],
)
def test_a_misspelt_key_gets_a_suggestion(
    read: Callable[[Path], object], text: str, meant: str, tmp_path: Path
) -> None:
    assert f"did you mean {meant!r}?" in refusal(read, tmp_path, text)


def test_keys_are_counted_with_their_parts(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("paxos_engine.system.tomlfile.MAX_KEYS", 5)
    text = "[[a.b]]\nc.d = [[1], [2]]\n[e]\n"
    assert parse_toml(text, "f")
    with pytest.raises(TomlError, match="f:4: there are more than 5 keys"):
        parse_toml(text + "g = 1", "f")


@pytest.mark.slow
def test_limits_see_what_tomllib_sees() -> None:
    """Dots and brackets in strings and comments do not count, and no string hides a deep key."""
    rng = random.Random(1)
    pieces = ['"', "'", '""', "''", "\\", '\\"', "\n", "#", " ", "a." * 20, "[" * 20, "é"]
    valid = 0
    for _ in range(3_000):
        quote = rng.choice(['"', "'", '"""', "'''"])
        text = f"k = {quote}{''.join(rng.choices(pieces, k=rng.randrange(5)))}{quote}\n"
        try:
            expected = tomllib.loads(text)
        except tomllib.TOMLDecodeError:
            with pytest.raises(TomlError, match=r"^f:\d+: "):
                parse_toml(text, "f")
            continue
        valid += 1
        assert parse_toml(text, "f") == expected
        with pytest.raises(TomlError, match="16 parts"):
            parse_toml(text + "b." * 16 + "b = 1", "f")
    assert valid > 1_000


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-le"])
def test_encodings_and_line_ends_do_not_matter(encoding: str, tmp_path: Path) -> None:
    (tmp_path / "f").write_bytes('a = "é"\r\nb = 1\r'.encode(encoding))
    assert read_text_file(tmp_path / "f") == 'a = "é"\nb = 1\n'


@pytest.mark.parametrize("source", [os.devnull, "pipe", "pipe.toml", "."])
def test_a_scenario_continues_only_a_regular_file(source: str, tmp_path: Path) -> None:
    os.mkfifo(tmp_path / "pipe")
    os.mkfifo(tmp_path / "pipe.toml")
    text = f'{HEAD}[start]\nfrom = "{source}"\n[[step]]\nsay = "a"'
    with pytest.raises(ScenarioError, match="not a regular file"):
        perform(parse_scenario(text, str(tmp_path / "a.toml")))


def test_a_device_is_not_copied_like_a_pipe() -> None:
    with pytest.raises(OSError, match="it is a device"):
        judge_trace(os.devnull)


def test_a_pipe_in_a_course_is_not_opened(tmp_path: Path) -> None:
    os.mkfifo(tmp_path / "1.toml")
    assert "not a regular file" in read_course(tmp_path).mistakes[0]


def test_an_instance_of_thousands_of_digits_is_refused() -> None:
    text = f'{HEAD}[[step]]\nsay = "a"\n[expect.right]\nchosen = {{ "{"9" * 5000}" = "X" }}'
    with pytest.raises(ScenarioError, match="an instance and its value"):
        parse_scenario(text, "f")
