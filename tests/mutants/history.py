"""What earlier runs have found out about tests and mutants. It is kept in pytest's cache."""

import inspect
import pickle
import time
import zlib
from collections import Counter, defaultdict
from dataclasses import dataclass, field
from itertools import zip_longest
from pathlib import Path

import pytest
from coverage import Coverage

from tests.mutants.forks import outcome_of
from tests.mutants.source import Mutant, parse


@dataclass(frozen=True)
class Measurement:
    """One run of a test on the unchanged code."""

    checksum: int  # of the test's code
    outcome: str
    seconds: float  # of CPU time


@dataclass
class History:
    """Tests are named by their ids, places by `Function.place` and mutants by `Mutant.key`."""

    tests: dict[str, Measurement] = field(default_factory=dict)
    reached_by: defaultdict[str, set[str]] = field(default_factory=lambda: defaultdict(set))
    kills: defaultdict[str, Counter[str]] = field(default_factory=lambda: defaultdict(Counter))
    killed_by: dict[str, str | None] = field(default_factory=dict)  # `None` for a survivor

    @staticmethod
    def load(path: Path) -> History:
        """Read the history, which is empty at first."""
        return pickle.loads(path.read_bytes()) if path.exists() else History()

    def save(self, path: Path) -> None:
        """Replace the file in one step."""
        path.with_suffix(".new").write_bytes(pickle.dumps(self))
        path.with_suffix(".new").replace(path)

    def needs_measuring(self, test: pytest.Item) -> bool:
        """Return whether the test is new, has failed, or has changed."""
        known = self.tests.get(test.nodeid)
        return not known or known.outcome == "failed" or known.checksum != _checksum(test)

    def measure(self, tests: list[pytest.Item], paths: list[Path]) -> None:
        """Run the tests on the unchanged code, and note their times and the lines they reach."""
        functions = {path: parse(path)[0] for path in paths}
        coverage = Coverage(data_file=None, config_file=False, include=list(map(str, paths)))
        coverage.set_option("run:core", "ctrace")  # the default of Python 3.14 has no contexts
        coverage.set_option("run:disable_warnings", ["no-data-collected"])
        coverage.start()
        for test, following in zip_longest(tests, tests[1:]):
            coverage.switch_context(test.nodeid)
            began = time.process_time()
            outcome = outcome_of(test, following)
            seconds = time.process_time() - began
            self.tests[test.nodeid] = Measurement(_checksum(test), outcome, seconds)
        coverage.stop()
        names = {test.nodeid: test.nodeid for test in tests}  # pickle stores each object once
        for path in paths:
            by_line = coverage.get_data().contexts_by_lineno(str(path.resolve()))
            for function in functions[path]:
                for line in by_line.keys() & function.lines:
                    reaching = {names[name] for name in by_line[line] if name}
                    for place in (function.place(line), function.place(), str(path)):
                        self.reached_by[place] |= reaching

    def likely_killers(self, mutant: Mutant) -> list[str]:
        """Return the tests that reach the mutant: those that killed nearby, then the cheapest."""
        function = mutant.function
        # A line that no test is known to reach may be newer than the measurements.
        places = (function.place(mutant.line), function.place(), str(function.path))
        reaching = next((self.reached_by[place] for place in places if self.reached_by[place]), ())
        nearby = self.kills[function.place()]
        in_file = self.kills[str(function.path)]

        passing = [test for test in reaching if self.tests[test].outcome == "passed"]
        from_file: Counter[str] = Counter()
        cost = {}
        for seconds, test in sorted((self.tests[test].seconds, test) for test in passing):
            # The tests of one file are alike, so each further one is less likely to kill.
            file = test.partition("::")[0]
            from_file[file] += 1
            is_about_it = file.startswith(f"tests/{function.path.parent.name}/")
            kills = 100 * nearby[test] + 10 * in_file[test] + 2 * is_about_it
            cost[test] = seconds / kills if kills else seconds * from_file[file] ** 0.5
        return sorted(cost, key=cost.__getitem__)

    def note(self, mutant: Mutant, killer: str | None) -> None:
        """Remember a verdict."""
        self.killed_by[mutant.key] = killer
        if killer:
            for place in (mutant.function.place(), str(mutant.function.path)):
                self.kills[place][killer] += 1

    def has_survived(self, mutant: Mutant) -> bool:
        """Return whether the mutant survived when it was last tried."""
        return self.killed_by.get(mutant.key, "untried") is None


def _checksum(test: pytest.Item) -> int:
    assert isinstance(test, pytest.Function)
    code = inspect.unwrap(test.function).__code__
    return zlib.crc32(code.co_code + " ".join(code.co_names).encode())
