"""A pytest plugin that sorts tests into the tiers quick, slow and soak, and selects among them."""

from collections.abc import Generator

import pytest


def _is_bare(config: pytest.Config) -> bool:
    """Return whether the command line asks for no particular tests."""
    has_paths = config.args_source is not pytest.Config.ArgsSource.TESTPATHS
    return not (has_paths or config.option.markexpr or config.getoption("lf", False))


def _is_named(item: pytest.Item) -> bool:
    """Return whether the command line has the id of this case, or of its function."""
    config = item.config
    names = (item.name, item.name.partition("[")[0])
    for argument in config.args:
        path, _, name = argument.partition("::")
        if name in names and item.path.samefile(config.invocation_params.dir / path):
            return True
    return False


def _is_selected(item: pytest.Item) -> bool:
    if item.get_closest_marker("soak"):
        return "soak" in item.config.option.markexpr or _is_named(item)
    return not (item.get_closest_marker("slow") and _is_bare(item.config))


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Leave out the campaigns unless they are asked for, and the slow tests of a bare `pytest`."""
    selected = []
    deselected = []
    for item in items:
        (selected if _is_selected(item) else deselected).append(item)
    config.hook.pytest_deselected(items=deselected)
    items[:] = selected


def pytest_terminal_summary(terminalreporter, config: pytest.Config) -> None:
    """Say how to run the tiers that were left out by default."""
    deselected = terminalreporter.stats.get("deselected", [])
    lacks_soak = any(item.get_closest_marker("soak") for item in deselected)
    if _is_bare(config):
        terminalreporter.line("Quick tests only. For the others, add -m slow, or -m soak (hours).")
    elif lacks_soak and "soak" not in config.option.markexpr:
        terminalreporter.line("Long campaigns were left out. To run them, add -m soak.")


@pytest.hookimpl(wrapper=True)
def pytest_pycollect_makeitem() -> Generator[None, object, object]:
    """Apply `quick_one_in`. Only this hook sees all the cases, whichever were asked for."""
    collected = yield
    if isinstance(collected, list):
        cases = [case for case in collected if not case.get_closest_marker("soak")]
        for index, case in enumerate(cases):
            mark = case.get_closest_marker("quick_one_in")
            if mark and index % mark.args[0]:
                case.add_marker(pytest.mark.slow)
    return collected
