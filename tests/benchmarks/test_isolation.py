"""A sample in a process of its own."""

import os

import pytest

from benchmarks.measuring.isolation import run_isolated


def test_what_a_function_returns_comes_from_another_process() -> None:
    assert run_isolated(os.getpid) != os.getpid()


def test_what_it_raises_is_raised_here() -> None:
    with pytest.raises(ValueError, match="invalid literal"):
        run_isolated(int, "three")


def test_a_process_that_dies_is_told_from_one_that_answers() -> None:
    with pytest.raises(RuntimeError, match="the process of _exit ended without a result"):
        run_isolated(os._exit, 3)
