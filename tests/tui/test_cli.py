"""The command line without a terminal: output and exit codes."""

import json
import signal
import socket
import subprocess
import sys
from pathlib import Path

import pytest

from paxos_engine import ClusterConfig, read_trace
from paxos_tui.console.actions import ACTIONS
from tests.runtime.driving import new_cluster
from tests.tui.command import PROGRAM, call


def test_the_seeds_demo_chooses_all_thousand_commands_with_two_acceptors_failed() -> None:
    done = call("run", "--commands", "1000", "--fail", "A1,A2", "--json")
    assert done.returncode == 0, done.stderr
    report = json.loads(done.stdout)
    assert report["chosen"] == 1000
    assert report["agree"]
    assert report["missing"] == []
    assert report["agreed_instances"] >= 1000
    assert report["histories"]["L1"] == report["histories"]["L2"]
    assert set(report["latency_ms"]) == {"p50", "p90", "p99"}


in_soak = pytest.mark.soak


@pytest.mark.parametrize(
    ("profile", "commands"),
    [
        ("hostile", 20),
        *(pytest.param(p, 1000, marks=in_soak) for p in ("jittery", "lossy", "hostile")),
    ],
)
def test_the_demo_finishes_under_every_fault_profile(profile: str, commands: int) -> None:
    count = str(commands)
    done = call("run", "--commands", count, "--fail", "A1,A2", "--faults", profile, "--json")
    assert done.returncode == 0, done.stdout + done.stderr
    report = json.loads(done.stdout)
    assert report["good"]
    assert report["chosen"] == commands


@pytest.mark.parametrize(
    ("profile", "commands"),
    [
        ("lossy", 20),
        *(pytest.param(p, 120, marks=in_soak) for p in ("calm", "jittery", "lossy", "hostile")),
    ],
)
def test_classic_mode_leaves_one_history_under_every_fault_profile(
    profile: str, commands: int
) -> None:
    count = str(commands)
    done = call("run", "--commands", count, "--faults", profile, "--mode", "classic", "--json")
    assert done.returncode == 0, done.stdout + done.stderr
    assert json.loads(done.stdout)["good"]


def test_the_report_for_a_person_names_what_counts() -> None:
    done = call("run", "--commands", "5")
    assert done.returncode == 0
    for words in ("L1: ", "L2: ", "5 of 5", "histories agree   yes", "commits a second", "p99"):
        assert words in done.stdout


def test_an_even_number_of_acceptors_gets_a_warning() -> None:
    done = call("run", "--commands", "3", "--acceptors", "4")
    assert done.returncode == 0
    assert "4 acceptors: 3 make a quorum, 1 may fail, no more than with 3" in done.stderr
    assert "make a quorum" not in call("run", "--commands", "3").stderr


def test_missing_commands_make_the_exit_code_one() -> None:
    done = call("run", "--commands", "3", "--fail", "A1,A2,A3", "--timeout", "0.3")
    assert done.returncode == 1
    assert "0 of 3" in done.stdout
    assert "missing           command-1" in done.stdout


def test_a_recording_replaces_one_of_before_as_the_help_says(tmp_path: Path) -> None:
    trace = tmp_path / "trace.jsonl"
    assert call("play", "S20", "--headless", "--record", str(trace)).returncode == 0
    assert call("run", "--commands", "1", "--record", str(trace)).returncode == 0
    assert read_trace(trace).header.command.startswith("paxos-tui run --commands 1")
    for command in ((), ("run",), ("play",), ("explore",)):
        text = " ".join(call(*command, "--help").stdout.split())
        assert " is replaced." in text, command
    assert "replace earlier ones." in text  # what explore saves by itself


def test_a_cluster_that_cannot_start_leaves_a_recording_of_before(tmp_path: Path) -> None:
    trace = tmp_path / "trace.jsonl"
    data = tmp_path / "data"
    assert call("play", "S20", "--headless", "--record", str(trace)).returncode == 0
    before = trace.read_bytes()
    with new_cluster(ClusterConfig(data_dir=data)):
        for cannot in (
            ("--data-dir", str(data)),
            ("--write-off", "L1"),
            ("--base-port", "99999"),
            ("--fail", "Z7"),
        ):
            assert call("run", "--record", str(trace), *cannot).returncode == 2, cannot
            assert trace.read_bytes() == before, cannot


@pytest.mark.parametrize("ending", ["", ".gz", ".zst"])
def test_a_recording_says_by_which_command_it_was_made(tmp_path: Path, ending: str) -> None:
    trace = tmp_path / f"a trace.jsonl{ending}"
    assert call("run", "--commands", "3", "--record", str(trace)).returncode == 0
    recording = read_trace(trace)
    header = recording.header
    assert header.command == f"paxos-tui run --commands 3 --record '{trace}'"
    names = [entry.event.name for entry in recording]
    assert (names[0], names.count("submitted")) == ("header", 4)
    assert {"sent", "delivered", "accepted", "learned", "applied", "answered"} <= {*names}
    assert recording.damage is None


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        (("run", "--acceptors", "0"), ": --acceptors is 0: give a whole number from 1 to 99"),
        (("run", "--gap-fill-after", "-1"), ": --gap-fill-after is -1.0: give seconds"),
        (("run", "--write-off", "L9"), ": --write-off is 'L9': choose one of L1, L2"),
        (("run", "--write-off", "L1,L2"), ": --write-off names every leader"),
        (("run", "--leaders", "many"), "'--leaders': 'many' is not a whole number."),
        (("run", "--commands", "abc"), "'--commands': 'abc' is not a whole number."),
        (("run", "--commands", "0"), "'--commands': 0 is not from 1 to 10000000."),
        (("run", "--timeout", "soon"), "'--timeout': 'soon' is not a number."),
        (("run", "--timeout", "0"), "'--timeout': 0.0 is less than 0.1."),
        (("run", "--timeout", "nan"), "'--timeout': nan is not a number of seconds"),
        (("check", __file__), "line 1: not JSON (at character "),
        (("run", "--fail", "Z7"), "there is no node Z7"),
        (("run", "--faults", "evil"), "evil"),
        (("run", "--bogus"), "--bogus"),
        (("run", "--base-port", "99999"), ": --base-port is 99999: 8 ports from there"),
        (("run", "--record", "nowhere/at/all.jsonl"), "cannot"),
        ((), "needs a terminal"),
        (("sideways",), "sideways"),
        (("--faults", "hostile", "run"), "write paxos-tui run --faults"),
        (("--seed", "3", "run", "--commands", "1"), "write paxos-tui run --seed"),
    ],
)
def test_bad_input_is_one_clear_line(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, arguments: tuple[str, ...], words: str
) -> None:
    monkeypatch.chdir(tmp_path)
    done = call(*arguments)
    assert done.returncode == 2
    assert words in done.stderr
    assert len(done.stderr.strip().splitlines()) == 1
    assert "Traceback" not in done.stderr


@pytest.mark.parametrize(("name", "opens"), [("run1", "replay"), ("mine.toml", "play")])
def test_a_file_in_place_of_a_command_is_answered_with_what_opens_it(
    name: str, opens: str, tmp_path: Path
) -> None:
    path = tmp_path / name
    path.touch()
    done = call(str(path))
    assert (done.returncode, done.stdout) == (2, "")
    text = f"paxos-tui: {str(path)!r} is a file. To open it: paxos-tui {opens} {path}\n"
    assert done.stderr == text


def test_restore_is_answered_with_init_and_not_with_restart() -> None:
    done = call("restore", "monday.backup")
    assert (done.returncode, done.stderr.endswith("init NEW --from FILE\n")) == (2, True)


@pytest.mark.real_time
def test_a_process_of_its_own_leaves_with_the_same_words_and_codes() -> None:
    for arguments, code in ((("run", "--commands", "3"), 0), (("run", "--bogus"), 2)):
        done = subprocess.run([*PROGRAM, *arguments], capture_output=True, text=True, check=False)
        assert done.returncode == code
        if code:
            assert done.stderr == call(*arguments).stderr
        else:
            assert "3 of 3" in done.stdout
            assert all(line.startswith("waiting: ") for line in done.stderr.splitlines())
            assert "━" not in done.stdout, "no progress without a terminal"


def test_a_port_in_use_is_named() -> None:
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as taken:
        taken.bind(("127.0.0.1", 0))
        port = taken.getsockname()[1]
        done = call("run", "--base-port", str(min(port, 65_000) if port <= 65_000 else port - 7))
    assert done.returncode == 2
    assert str(port) in done.stderr


@pytest.mark.real_time
def test_help_and_version_read_well_and_load_no_textual() -> None:
    assert "Open a console" in call("--help").stdout
    assert "histories agree" in call("run", "--help").stdout
    assert call("--version").stdout.startswith("paxos-tui, version ")
    program = (
        "import sys\n"
        "from paxos_tui.cli import cli\n"
        "import paxos_tui.commands.run, paxos_tui.commands.reports.run\n"
        "assert not any(m.split('.')[0] == 'textual' for m in sys.modules)\n"
    )
    subprocess.run([sys.executable, "-c", program], check=True, timeout=60)


@pytest.mark.parametrize(
    ("command", "keys"),
    [
        ((), {"s": "submit.one", "p": "nodes.toggle_primary", "a": "network.adversary"}),
        (("replay",), {"space": "time.play", "!": "time.violation", "#": "time.seek"}),
        (("play",), {">": "time.interest", "R": "time.other_rules", "i": "look.about"}),
    ],
)
def test_the_keys_that_help_names_do_what_it_says(
    command: tuple[str, ...], keys: dict[str, str]
) -> None:
    does = {action.key_label: action.name for action in ACTIONS}
    text = call(*command, "--help").stdout.split()
    for key, name in keys.items():
        assert key in text
        assert does[key] == name


@pytest.mark.real_time
def test_ctrl_c_while_the_program_is_still_loading_is_one_line() -> None:
    program = (
        "import sys\n"
        "class Interrupted:\n"
        "    def find_spec(name, path=None, target=None):\n"
        "        if name == 'paxos_tui.cli':\n"
        "            raise KeyboardInterrupt\n"
        "sys.meta_path.insert(0, Interrupted)\n"
        "from paxos_tui.__main__ import main\n"
        "main()\n"
    )
    done = subprocess.run(
        [sys.executable, "-c", program], capture_output=True, text=True, check=False, timeout=60
    )
    assert (done.returncode, done.stderr) == (130, "paxos-tui: stopped\n")


@pytest.mark.slow
@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGHUP, signal.SIGINT])
@pytest.mark.real_time
def test_a_signal_ends_a_run_without_a_traceback(number: signal.Signals, tmp_path: Path) -> None:
    data = ("--data-dir", str(tmp_path / "data"))
    assert call("run", "--commands", "1", *data).returncode == 0
    command = [*PROGRAM, "run", "--commands", "10", "--fail", "A1,A2,A3", *data]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as child:
        assert child.stderr is not None
        assert b"continuing from there" in child.stderr.readline()  # the cluster runs
        child.send_signal(number)
        _, errors = child.communicate()
    assert child.returncode == 128 + number
    assert b"Traceback" not in errors
