"""A file beyond its limit is refused without reading all of it: these files never end."""

from pathlib import Path

import pytest

from paxos_engine import StorageError
from paxos_engine.scenarios import ScenarioError, read_scenario
from paxos_engine.storage.manifest import NAME, read_manifest
from paxos_tui.console.themes import ThemeError, load_theme

ENDLESS = Path("/dev/zero")


@pytest.mark.parametrize(
    ("read", "error"), [(read_scenario, ScenarioError), (load_theme, ThemeError)]
)
def test_scenarios_and_themes(read, error) -> None:
    with pytest.raises(error, match="larger than the limit of 4 MiB"):
        read(ENDLESS)


def test_the_manifest_of_a_data_directory(tmp_path: Path) -> None:
    (tmp_path / NAME).symlink_to(ENDLESS)
    with pytest.raises(StorageError, match="larger than the limit of 1 MiB"):
        read_manifest(tmp_path)
