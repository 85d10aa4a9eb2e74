"""Settings for all tests: environment, clock, work budget and Hypothesis profiles."""

import asyncio
import gc
import os
import signal
from collections.abc import Callable, Iterator
from contextlib import suppress
from importlib import import_module
from pathlib import Path

import pytest
from hypothesis import HealthCheck, given, settings, strategies
from hypothesis.internal.conjecture import providers

from paxos_engine import relax_collector
from paxos_engine.distributed.init import create
from paxos_engine.trace.store.quota import DEFAULT_BYTES, QUOTA
from tests.real_time import FOLDERS_OF_PROCESSES, refusing_real_time
from tests.virtual_time import VirtualTime, current_runner, on_virtual_time
from tests.work_budget import SOAK_EXAMPLES, bounded_work, is_soak_profile

settings.register_profile(
    "few",
    max_examples=15,
    derandomize=True,
    database=None,
    deadline=None,
    suppress_health_check=[HealthCheck.too_slow, HealthCheck.data_too_large],
)
settings.register_profile(  # make soak
    "many",
    settings.get_profile("few"),
    max_examples=SOAK_EXAMPLES,
    derandomize=False,
    print_blob=True,
)
settings.load_profile("few")

MAX_CLUSTER_PORTS = 48


def pytest_configure(config: pytest.Config) -> None:
    """Keep the program's own constants out of the examples, unless a profile is named.

    Hypothesis parses every imported module for them. That takes seconds in each worker, and gives
    a test other examples in the suite than when it runs alone.
    """
    if not config.getoption("hypothesis_profile", None):
        patch = pytest.MonkeyPatch()
        patch.setattr(providers, "_get_local_constants", providers.Constants)
        config.add_cleanup(patch.undo)


def pytest_collection(session: pytest.Session) -> None:
    """Collect no garbage while the tests are imported: nearly all of those objects stay."""
    gc.disable()
    if session.config.args_source is pytest.Config.ArgsSource.TESTPATHS:
        _import_own_share(session.config)


def _import_own_share(config: pytest.Config) -> None:
    """Compile a share of the tests first. In a fresh checkout, each worker would compile all."""
    if worker := getattr(config, "workerinput", None):
        number = int(worker["workerid"].removeprefix("gw"))
        count = worker["workercount"]
        for path in sorted(Path(__file__).parent.rglob("test_*.py"))[number::count]:
            with suppress(Exception, pytest.skip.Exception):  # the collection reports it
                import_module(".".join(path.relative_to(config.rootpath).with_suffix("").parts))


def pytest_collection_finish() -> None:
    """Exclude the objects that all tests share from garbage collection."""

    # The first property registers Hypothesis's random generator. Hypothesis warns if it finds no
    # reference to that generator, and it cannot see references from frozen objects.
    @given(strategies.none())
    def first_property(_: None) -> None: ...

    first_property()
    relax_collector()
    gc.freeze()
    gc.enable()


def pytest_unconfigure() -> None:
    """Collect once. At their exits, pytest and Python would visit all survivors many times."""
    gc.collect()
    gc.freeze()


@pytest.fixture(autouse=True, scope="session")
def _private_environment(tmp_path_factory: pytest.TempPathFactory) -> None:
    """Keep files out of the user's home. `environment.py` has cleared the caller's variables."""
    home = tmp_path_factory.mktemp("xdg")
    for kind in ("CACHE", "CONFIG", "DATA", "STATE"):
        os.environ[f"XDG_{kind}_HOME"] = str(home / kind.lower())
    for name in ("COLUMNS", "LINES"):
        os.unsetenv(name)  # pytest imports readline, which sets them behind `os.environ`


@pytest.fixture(autouse=True, scope="session")
def _own_ports() -> None:
    """Give each worker its own ports: those of a node that is down look free to the others."""
    worker = int(os.environ.get("PYTEST_XDIST_WORKER", "gw0").removeprefix("gw"))
    workers = int(os.environ.get("PYTEST_XDIST_WORKER_COUNT", "1"))
    share = len(create.FREE_PORT_RANGE) // workers
    first = worker % workers * share  # a worker that replaces a crashed one has a higher number
    create.FREE_PORT_RANGE = create.FREE_PORT_RANGE[first : first + share - MAX_CLUSTER_PORTS]


@pytest.fixture(autouse=True, scope="session")
def _children_receive_signals() -> None:
    """Keep ignoring inherited ignored signals, but let child processes receive them.

    A shell starts background jobs with SIGINT ignored, and `nohup` ignores SIGHUP. A child inherits
    SIG_IGN but not a handler, so install a handler that does nothing.
    """
    for number in (signal.SIGINT, signal.SIGHUP, signal.SIGTERM):
        if signal.getsignal(number) is signal.SIG_IGN:
            signal.signal(number, lambda number, frame: None)


@pytest.fixture(autouse=True)
def _default_quota() -> None:
    """Undo the lower limit on temporary files that the site, or another test, has set."""
    QUOTA.total_bytes = DEFAULT_BYTES


@pytest.fixture(autouse=True)
def _no_test_takes_long(request: pytest.FixtureRequest) -> Iterator[None]:
    """Limit each test that is not marked `soak` to about ten seconds of work."""
    is_campaign = request.node.get_closest_marker("soak") is not None
    with bounded_work(soak=is_campaign or is_soak_profile()):
        yield


def _top_folder(item: pytest.Item) -> str:
    return item.path.relative_to(Path(__file__).parent).parts[0]


def pytest_itemcollected(item: pytest.Item) -> None:
    """Mark the folders whose tests are about processes, and the benchmarks as slow."""
    if _top_folder(item) in FOLDERS_OF_PROCESSES:
        item.add_marker(pytest.mark.real_time)
    if _top_folder(item) == "benchmarks" and item.path.name != "test_command.py":
        item.add_marker(pytest.mark.slow)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item: pytest.Item) -> Iterator[None]:
    """Give a test a virtual clock unless it is marked. A fixture would miss those of its module."""
    if item.get_closest_marker("real_time"):
        return (yield)
    with on_virtual_time(), refusing_real_time(_top_folder(item)):
        return (yield)


@pytest.fixture
def virtual_time() -> VirtualTime:
    """Return the clock of this test."""
    runner = current_runner()
    assert isinstance(runner, VirtualTime), "this test is marked real_time"
    return runner


def _new_event_loop() -> asyncio.AbstractEventLoop:
    runner = current_runner()
    return runner.new_event_loop() if isinstance(runner, VirtualTime) else asyncio.new_event_loop()


def pytest_asyncio_loop_factories() -> dict[str, Callable[[], asyncio.AbstractEventLoop]]:
    """Run each coroutine test on its own clock."""
    return {"loop": _new_event_loop}
