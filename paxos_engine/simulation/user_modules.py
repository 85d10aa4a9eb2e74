"""Sends the user's own modules with each task, to workers that cannot import them.

Pickle names a class by its module, so a variant of the roles would have to be installed on every
machine, and again after each edit. This module needs cloudpickle, which comes with Dask.
"""

import contextlib
import pickle
import site
import sys
import sysconfig
from collections.abc import Callable
from concurrent.futures import Executor, Future
from functools import cache, partial
from pathlib import Path
from types import ModuleType
from typing import Any, Final

import cloudpickle

OWN_PACKAGES: Final = ("paxos_engine", "paxos_tui")
"""Every worker has these, although a checkout keeps them outside of site-packages."""


class UserModuleExecutor(Executor):
    """Wraps an executor, and pickles what its tasks need from the user's modules by value."""

    def __init__(self, remote: Executor) -> None:
        self._remote = remote

    def submit[**P, T](self, fn: Callable[P, T], /, *args: P.args, **kwargs: P.kwargs) -> Future[T]:
        """Submit a task, with the user's classes and functions that it refers to."""
        return self._remote.submit(_run_pickled, _pickle_task(partial(fn, *args, **kwargs)))

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        """Shut the wrapped executor down. Dask's cancels its tasks unless it waits for them."""
        self._remote.shutdown(wait=wait and not cancel_futures)


def _run_pickled(task: bytes) -> Any:
    try:
        run = pickle.loads(task)
    except ModuleNotFoundError as error:
        raise ModuleNotFoundError(
            f"a worker cannot import {error.name}: install it there"
        ) from None
    return run()


def _pickle_task(task: Callable[[], object]) -> bytes:
    try:
        return _pickle_by_value(task, _user_modules())
    except pickle.PicklingError, TypeError:
        # It uses something like a lock or an open file. The workers may have the module.
        return _pickle_by_value(task, [])


def _pickle_by_value(task: Callable[[], object], modules: list[ModuleType]) -> bytes:
    registered = cloudpickle.list_registry_pickle_by_value()
    with contextlib.ExitStack() as registrations:
        for module in modules:
            if module.__name__ not in registered:
                cloudpickle.register_pickle_by_value(module)
                registrations.callback(cloudpickle.unregister_pickle_by_value, module)
        pickled: bytes = cloudpickle.dumps(task)
    return pickled


def _user_modules() -> list[ModuleType]:
    """Return the imported modules that belong neither to Python nor to an installed package."""
    modules = []
    for name, module in sys.modules.copy().items():
        package, _, _ = name.partition(".")
        if package in OWN_PACKAGES or type(module) is not ModuleType:
            continue
        is_alias = module.__name__ != name
        if not is_alias and _is_user_file(vars(module).get("__file__") or ""):
            modules.append(module)
    return modules


@cache
def _is_user_file(file: str) -> bool:
    return file.endswith(".py") and not any(map(Path(file).is_relative_to, _installed_folders()))


@cache
def _installed_folders() -> list[str]:
    return [sysconfig.get_path("stdlib"), *site.getsitepackages(), site.getusersitepackages()]
