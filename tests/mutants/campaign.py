"""A pytest plugin that runs the collected tests against one mutant after another."""

from collections import Counter
from functools import partial
from pathlib import Path

import hypothesis
import pytest

from tests.mutants.forks import HarnessError, first_failure, in_fork
from tests.mutants.history import History
from tests.mutants.source import Mutant, live_functions


class Campaign:
    """Prints each survivor as it is found, and counts the verdicts.

    Args:
        mutants: the mutants to try.
        scope: the files in which coverage is measured.
        history: the file of earlier measurements and verdicts.
        seconds: a mutant survives once it has passed tests that take this much CPU time.
    """

    def __init__(
        self, mutants: list[Mutant], scope: list[Path], history: Path, seconds: float
    ) -> None:
        self.tried: Counter[Path] = Counter()
        self.survived: Counter[Path] = Counter()
        self._mutants = mutants
        self._scope = scope
        self._path = history
        self._seconds = seconds
        self._history = History.load(history)
        self._tests: dict[str, pytest.Item] = {}
        self._trusted: set[pytest.Item] = set()

    @pytest.hookimpl(tryfirst=True)
    def pytest_collection(self) -> None:
        """Spare Hypothesis the search for a smaller failure."""
        phases = (hypothesis.Phase.explicit, hypothesis.Phase.generate)
        hypothesis.settings.register_profile("mutants", hypothesis.settings(), phases=phases)
        hypothesis.settings.load_profile("mutants")

    def pytest_runtestloop(self, session: pytest.Session) -> bool:
        """Take the place of pytest's own loop."""
        if session.testsfailed:
            raise session.Interrupted("some tests cannot be imported")
        self._tests = {test.nodeid: test for test in session.items}
        live = live_functions(self._scope)
        self._measure()
        try:
            for mutant in self._mutants:
                function = mutant.function
                self._try(mutant, partial(mutant.install, live[function.path, function.lines[0]]))
        finally:
            self._history.save(self._path)
        return True

    def _measure(self) -> None:
        new = [test for test in self._tests.values() if self._history.needs_measuring(test)]

        def measure() -> None:
            self._history.measure(new, self._scope)
            self._history.save(self._path)

        if new:
            print(f"Measuring {len(new):,} tests on the unchanged code")
            if in_fork(measure):
                raise HarnessError("a test hangs or crashes on the unchanged code")
            self._history = History.load(self._path)
        for test in new:
            if self._history.tests[test.nodeid].outcome == "failed":
                self._leave_out(test)

    def _try(self, mutant: Mutant, install: partial[None]) -> None:
        while True:
            tests, left_out = self._choose(mutant)
            killer = first_failure(tests, install)
            if killer is None or self._is_trusted(killer):
                break
            self._leave_out(killer)
        path = mutant.function.path
        self._history.note(mutant, killer.nodeid if killer else None)
        self.tried[path] += 1
        if killer is None:
            self.survived[path] += 1
            passed = f"passes {len(tests)} of {len(tests) + left_out} tests"
            print(f"{path}:{mutant.line} {mutant.function.name} {passed}\n{mutant.diff}")

    def _choose(self, mutant: Mutant) -> tuple[list[tuple[pytest.Item, float]], int]:
        """Return the tests that fit into the time, and how many others reach the mutant."""
        names = [name for name in self._history.likely_killers(mutant) if name in self._tests]
        chosen = []
        total = 0.0
        for name in names:
            if total < self._seconds:
                seconds = self._history.tests[name].seconds
                chosen.append((self._tests[name], seconds))
                total += seconds
        return chosen, len(names) - len(chosen)

    def _is_trusted(self, test: pytest.Item) -> bool:
        """Return whether `test` passes on the unchanged code: its measurement may be old."""
        seconds = self._history.tests[test.nodeid].seconds
        if test not in self._trusted and first_failure([(test, seconds)]) is None:
            self._trusted.add(test)
        return test in self._trusted

    def _leave_out(self, test: pytest.Item) -> None:
        print(f"Left out, because it fails on the unchanged code: {test.nodeid}")
        del self._tests[test.nodeid]
