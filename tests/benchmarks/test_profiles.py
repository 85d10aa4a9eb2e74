"""The CPU, memory and import profiles."""

import selectors
from functools import partial

import pytest

from benchmarks.measuring.harness import Sampler
from benchmarks.measuring.isolation import run_isolated
from benchmarks.measuring.scale import QUICK
from benchmarks.profiles import cpu_profile, import_profile, memory_profile
from benchmarks.profiles.parts import ELSEWHERE, ROOT, part_at
from benchmarks.systems import ours
from benchmarks.systems.compared import BARE

PUMP = "paxos_engine/wire/pump.py"
LIBRARY = (selectors.__file__.replace("selectors.py", "heapq.py"), 1)
"""A place in the standard library."""


def location(module: str, text: str = "") -> tuple[str, int]:
    """Return the place of a line in a module of ours: the first with such a text."""
    lines = (ROOT / module).read_text(encoding="utf-8").splitlines()
    return str(ROOT / module), next(n for n, line in enumerate(lines, 1) if text in line)


def test_a_stack_is_in_the_part_of_its_innermost_place_that_is_of_ours() -> None:
    leader = location("paxos_engine/roles/leader.py")
    world = location("paxos_engine/simulation/world.py")
    assert part_at([leader, world]) == "paxos_engine/roles"
    assert part_at([("<string>", 1), LIBRARY, world, leader]) == "paxos_engine/simulation"
    assert part_at([LIBRARY]) == ELSEWHERE


def test_a_call_of_the_system_is_grouped_by_its_line() -> None:
    loop = location("paxos_engine/runtime/loop.py")
    assert part_at([location(PUMP, ".sendto("), loop]) == "system call: sendto"
    assert part_at([location(PUMP, ".recvfrom("), loop]) == "system call: recvfrom"
    assert part_at([location(PUMP, "def tick"), loop]) == "paxos_engine/wire"
    assert part_at([(selectors.__file__, 1), loop]) == "system call: select"


def test_the_largest_part_comes_first_and_one_that_a_round_did_not_see_took_nothing_in_it() -> None:
    leader, client = cpu_profile.rows("a case", [{"client": 1.0, "leader": 3.0}, {"leader": 4.0}])
    assert (leader.name, client.name) == ("leader", "client")
    assert client.figures[cpu_profile.SHARE].values == (25, 0)
    assert leader.figures[cpu_profile.SPENT].values == (3, 4)


def test_every_case_is_looked_at_and_its_shares_are_all_of_the_time(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(
        cpu_profile, "run_isolated", lambda *_, **how: {"leader": 2.0, ELSEWHERE: 1.0}
    )
    table = cpu_profile.cpu(QUICK, lambda step: None)
    cases = {row.case for row in table.rows}
    assert cases == {*cpu_profile.CASES, "simulator, checks off", "simulator, checks on"}
    for case in cases:
        shares = [
            row.figures[cpu_profile.SHARE].spread.median for row in table.rows if row.case == case
        ]
        assert sum(shares) == pytest.approx(100)


@pytest.mark.parametrize(
    "sampler",
    [
        pytest.param(
            partial(cpu_profile.profile_cluster, 1, 0.0, ours.Setup(options=BARE)),
            marks=pytest.mark.soak,
        ),
        partial(cpu_profile.simulated, 100, checks=True),
    ],
)
def test_what_a_command_takes_is_grouped_by_parts_that_are_known(sampler: Sampler) -> None:
    spent = run_isolated(sampler)
    assert min(spent.values()) > 0
    parts = {part for part in spent if not part.startswith("system call: ")} - {ELSEWHERE}
    assert all((ROOT / part).is_dir() for part in parts)


def test_what_modules_made_is_all_that_was_made() -> None:
    made = {
        "paxos_engine/checks/acceptor_state.py": 600.0,
        "paxos_engine/roles/learner.py": 395.0,
        "x": 5.0,
    }
    rows = {row.name: row for row in memory_profile.rows(made)}
    assert [row.case for row in rows.values()] == [
        "paxos_engine/checks",
        "paxos_engine/roles",
        "together",
        "together",
    ]
    assert rows[memory_profile.REST].figures[memory_profile.BYTES].values == (5,)
    assert rows[memory_profile.ALL].figures[memory_profile.BYTES].values == (1_000,)


def test_the_memory_of_an_instance_is_held_by_modules_of_the_program() -> None:
    made = run_isolated(memory_profile.retained_bytes, 20, 60)
    assert made["paxos_engine/roles/history/log.py"] > 0
    assert "benchmarks/profiles/parts.py" not in made


def test_imports_are_grouped_by_package() -> None:
    output = (
        "import time: self [us] | cumulative | imported package\n"
        "import time:       100 |        100 |   _io\n"
        "import time:        20 |        120 | textual.app\n"
        "import time:         3 |          3 |     rich\n"
        "import time:         5 |          5 | paxos_engine.roles.events\n"
        "import time:         7 |          7 | msgpack._cmsgpack\n"
        "a line that a module printed\n"
    )
    spent = import_profile.by_group(output)
    assert spent["standard library"] == 100
    assert spent["textual and rich"] == 23
    assert (spent["paxos_engine"], spent["other packages"], spent["click"]) == (5, 7, 0)
    assert spent["all"] == 135


def test_the_bare_application_imports_nothing_of_ours() -> None:
    spent = import_profile.import_times(import_profile.IMPORTS["bare app"])
    assert spent["textual and rich"] > 0
    assert spent["paxos_engine"] == spent["paxos_tui"] == 0
