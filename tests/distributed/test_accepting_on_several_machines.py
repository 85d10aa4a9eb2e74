"""The printed steps for `--accept-new-results` work where each leader has its own `up`."""

import re
import shlex
from contextlib import ExitStack

import pytest

from paxos_engine import connect
from paxos_engine.distributed.spec import Options
from tests.distributed.commands import mistake, run, run_process
from tests.distributed.harness import TIMEOUT, wait_for
from tests.distributed.machines import start_machines

pytestmark = pytest.mark.slow

NOTES = """
class Notes:
    def __init__(self): self.notes = ""
    def apply(self, value):
        if value == "read": return self.notes
        self.notes += value
        return {wording}
    def snapshot(self): return self.notes.encode()
    def restore(self, data): self.notes = data.decode()
"""

ACCEPT = "--accept-new-results"
STEPS = re.compile(
    r"stop every up;"
    r" keep one leader: the last primary, [^;]+;"
    r" start every node but the other leaders, and give (?P<option>\S+) only to its up;"
    r" wait until status says that the cluster can choose, or else keep another leader;"
    r" for each other leader NAME, move DIR/(?P<data>\S+) away;"
    r" then, on its machine, run paxos-tui (?P<command>replace DIR NAME)"
)


def write_machine(directory, wording):
    directory.mkdir(exist_ok=True)
    (directory / "notes.py").write_text(NOTES.format(wording=wording), encoding="utf-8")


def submit(host, values):
    with connect(host.directory, TIMEOUT) as connection:
        return [connection.submit(value).result(TIMEOUT).result for value in values]


def wait_until_healthy(host):
    wait_for(lambda: run("status", host.directory, "--strict").exit_code == 0)


def start_hosts(tmp_path, stack, *groups, wording="'noted'"):
    write_machine(tmp_path / "operator", wording)
    leaders = sum(group.startswith("L") for group in groups)
    options = {"machine": "notes:Notes", "leaders": leaders, "acceptors": 3, "clients": 1}
    return start_machines(tmp_path, stack, *groups, options=Options(snapshot_every=20), **options)


def stop_and_reword(hosts):
    for host in hosts:
        host.stop()
        write_machine(host.directory, "'taken down'")


def start_with_one_leader(steps, kept, others):
    for host in others:
        host.start(*host.names[1:])
    kept.start(*kept.names, steps["option"])


def replace_leader(steps, host):
    name = host.names[0]
    (host.directory / steps["data"].replace("NAME", name)).rename(host.directory / "away")
    words = {"DIR": host.directory, "NAME": name}
    return [words.get(word, word) for word in steps["command"].split()]


def follow(steps, kept, others, stack):
    start_with_one_leader(steps, kept, others)
    wait_for(lambda: "The cluster can choose" in run("status", kept.directory).stdout)
    for host in others:
        printed = run(*replace_leader(steps, host)).stdout
        _, *names = shlex.split(re.search(r"with: paxos-tui up (.*)", printed)[1])
        stack.push(type(host)(host.directory, names)).up()
    wait_until_healthy(kept)


def assert_that_every_leader_has(notes, hosts, client):
    """Equal hashes after a read show that all leaders have answered it alike."""
    assert submit(client, ["!", "read"]) == ["taken down", f"{notes}!"]
    wait_until_healthy(client)
    leaders = client.spec.leaders
    wait_for(lambda: len({hosts[0].status(name).state_hash for name in leaders}) == 1)


@pytest.mark.parametrize(
    ("groups", "keeps"),
    [
        (("L1 A1", "L2 A2 A3 C1"), "L2"),
        (("L1 A1", "L2 A2 A3 C1"), "L1"),
        (("L1 A1", "L2 A2", "L3 A3 C1"), "L3"),
    ],
)
def test_the_steps_in_the_refusal_lose_no_answered_command(tmp_path, groups, keeps):
    notes = "abcdefghijklmnopqrstuvwxyz0123"
    with ExitStack() as stack:
        hosts = start_hosts(tmp_path, stack, *groups)
        first, *_, last = hosts
        submit(last, notes[:2])
        first.control("L1", "fail")  # so that it takes its snapshot later than the others
        submit(last, notes[2:27])
        first.control("L1", "recover")
        submit(last, notes[27:])
        wait_until_healthy(last)
        stop_and_reword(hosts)
        refused = run_process("up", last.directory, *last.names)
        steps = STEPS.search(refused.stderr)
        assert (refused.returncode, steps["option"]) == (2, ACCEPT)
        (kept,) = (host for host in hosts if keeps in host.names)
        follow(steps, kept, [host for host in hosts if host is not kept], stack)
        assert steps[0] in kept.log_file.read_text()
        assert_that_every_leader_has(notes, hosts, last)


@pytest.mark.parametrize("keeps", ["L1", "L2"])
def test_either_leader_will_do_while_the_acceptors_have_the_whole_history(tmp_path, keeps):
    notes = "0123456789" * 3
    with ExitStack() as stack:
        hosts = start_hosts(tmp_path, stack, "L1 A1 A3 C1", "L2 A2")
        first, second = hosts
        second.control("L2", "fail")  # so that only L1 has a snapshot, and nothing is compacted
        submit(first, notes)
        stop_and_reword(hosts)
        steps = STEPS.search(run_process("up", first.directory, *first.names).stderr)
        kept, other = hosts if keeps == "L1" else reversed(hosts)
        follow(steps, kept, [other], stack)
        assert_that_every_leader_has(notes, hosts, first)


def test_a_leader_without_the_history_cannot_be_kept_and_trying_it_loses_nothing(tmp_path):
    notes = "0123456789" * 7
    with ExitStack() as stack:
        hosts = start_hosts(tmp_path, stack, "L1 A1", "L2 A2", "L3 A3 C1")
        behind, second, primary = hosts
        behind.control("L1", "fail")
        submit(primary, notes)
        wait_for(lambda: primary.status("A3").extent.compacted)
        stop_and_reword(hosts)
        steps = STEPS.search(run_process("up", primary.directory, *primary.names).stderr)
        start_with_one_leader(steps, behind, [second, primary])
        assert run("status", behind.directory).exit_code == 1
        assert "history" in mistake(*replace_leader(steps, primary))
        (primary.directory / "away").rename(primary.directory / "data" / "L3")
        stop_and_reword(hosts)
        follow(steps, primary, [behind, second], stack)
        assert_that_every_leader_has(notes, hosts, primary)


def test_the_steps_in_status_mend_a_machine_that_is_not_deterministic(tmp_path):
    with ExitStack() as stack:
        wording = "str(__import__('os').getpid())"
        hosts = start_hosts(tmp_path, stack, "L1 A1", "L2 A2 A3 C1", wording=wording)
        first, second = hosts
        submit(second, "a")
        wait_for(lambda: second.status("C1").difference)
        advice = " ".join(run("status", second.directory).stdout.split())
        steps = STEPS.search(advice.replace(" - in that case,", ";"))
        stop_and_reword(hosts)
        follow(steps, second, [first], stack)
        assert_that_every_leader_has("a", hosts, second)
