"""Settings for all tests: the environment, the work budget and the Hypothesis profiles."""

from __future__ import annotations

import gc
import os
import signal
from collections.abc import Iterator

import pytest
from hypothesis import HealthCheck, given, settings, strategies

from paxos_engine import relax_collector
from tests.work_budget import bounded_work

settings.register_profile(
    "few",
    max_examples=25,
    derandomize=True,
    database=None,
    deadline=None,
    suppress_health_check=[HealthCheck.too_slow, HealthCheck.data_too_large],
)
settings.register_profile("many", settings.get_profile("few"), max_examples=100)  # make soak
settings.load_profile("few")


def pytest_collection() -> None:
    """Collect no garbage while the tests are imported: nearly all of those objects stay."""
    gc.disable()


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


@pytest.fixture(autouse=True, scope="session")
def _private_environment(tmp_path_factory: pytest.TempPathFactory) -> None:
    """Keep files out of the user's home. `environment.py` has cleared the caller's variables."""
    home = tmp_path_factory.mktemp("xdg")
    for kind in ("CACHE", "CONFIG", "DATA", "STATE"):
        os.environ[f"XDG_{kind}_HOME"] = str(home / kind.lower())
    for name in ("COLUMNS", "LINES"):
        os.unsetenv(name)  # pytest imports readline, which sets them behind `os.environ`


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
def _no_test_takes_long(request: pytest.FixtureRequest) -> Iterator[None]:
    """Limit each test that is not marked `soak` to about ten seconds of work."""
    with bounded_work(soak=request.node.get_closest_marker("soak") is not None):
        yield
