"""The parts of the program that `make mutants` changes, each with the tests that guard it."""

from dataclasses import dataclass
from pathlib import Path
from typing import Final


@dataclass(frozen=True)
class Scope:
    """Source files whose tests are measured together.

    Args:
        name: what the command line calls it.
        sources: glob patterns, without `.py`.
        tests: glob patterns of files and folders in `tests`.
    """

    name: str
    sources: tuple[str, ...]
    tests: tuple[str, ...]

    @property
    def source_paths(self) -> list[Path]:
        """The files that are changed."""
        return sorted(path for pattern in self.sources for path in Path().glob(f"{pattern}.py"))

    @property
    def test_paths(self) -> list[Path]:
        """The files and folders whose tests are run."""
        return [path for pattern in self.tests for path in sorted(Path("tests").glob(pattern))]

    @property
    def history_path(self) -> Path:
        """The file of earlier measurements and verdicts."""
        return Path(f".pytest_cache/mutants-{self.name}.pickle")


SAFETY: Final = Scope(
    "safety",
    sources=(
        "paxos_engine/roles/**/*",
        "paxos_engine/typed_text",
        "paxos_engine/node/cycle",
        "paxos_engine/checks/*",
        "paxos_engine/storage/wal*",
        "paxos_engine/storage/record_codec",
        "paxos_engine/storage/high_water",
        "paxos_engine/storage/device",
        "paxos_engine/grader/exhaustive",
        "paxos_engine/grader/alone/*",
        "paxos_engine/grader/stages",
        "paxos_engine/grader/counterexample",
    ),
    tests=(
        "roles",
        "typed_text",
        "checks",
        "storage",
        "grader",
        "simulation",
        "scenarios",
        "trace",
        "wire",
        "test_cycle.py",
        "test_node.py",
        "test_flexible_quorums.py",
    ),
)

INCIDENTS: Final = Scope(
    "incidents",
    sources=("paxos_engine/trace/view/incidents/*",),
    tests=(
        "trace/test_incident*.py",
        "trace/test_causes.py",
        "tui/activity",
        "tui/folding",
        "tui/picture/test_folds.py",
        "tui/picture/test_status.py",
        "tui/picture/test_stretches.py",
        "why/test_stretch.py",
        "why/test_waits.py",
    ),
)

PANES: Final = Scope(
    "panes",
    sources=("paxos_engine/trace/view/holdings", "paxos_tui/picture/nodes/*"),
    tests=(
        "tui/picture/test_node_*.py",
        "tui/console/widgets/test_node_panes.py",
    ),
)

LOGS: Final = Scope(
    "logs",
    sources=(
        "paxos_engine/checks/format_errors/*",
        "paxos_engine/checks/departures",
        "paxos_engine/checks/judgement",
        "paxos_engine/checks/voting/*",
        "paxos_engine/checks/design_choices",
        "paxos_engine/checks/offline",
        "paxos_engine/checks/recording_checker",
        "paxos_engine/distributed/events/log_merge",
        "paxos_engine/distributed/events/process_*",
        "paxos_engine/trace/recording/caveats",
        "paxos_engine/trace/recording/line_decoder",
        "paxos_engine/trace/recording/loggers",
        "paxos_engine/trace/recording/plain/*",
    ),
    tests=(
        "checks/test_design_choices.py",
        "checks/test_format_error*.py",
        "checks/test_offline.py",
        "checks/test_verdicts.py",
        "trace/test_foreign_logs.py",
        "trace/test_process_*.py",
    ),
)

OPENINGS: Final = Scope(
    "openings",
    sources=("paxos_engine/why/opening/*",),
    tests=("why/test_golden.py", "why/test_opening*.py"),
)

FOLDING: Final = Scope(
    "folding",
    sources=("paxos_tui/folding/*",),
    tests=("tui/folding", "tui/picture/test_folds.py"),
)

SCOPES: Final = (SAFETY, INCIDENTS, FOLDING, PANES, LOGS, OPENINGS)
