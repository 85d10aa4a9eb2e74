"""The argument types that `ClusterConfig` accepts."""

from pathlib import Path

import pytest

from paxos_engine import ClusterConfig, ConfigError


@pytest.mark.parametrize("field", ["record", "data_dir"])
def test_paths_may_be_given_as_strings(field: str) -> None:
    assert getattr(ClusterConfig(**{field: "some/place"}), field) == Path("some/place")  # type: ignore[arg-type]
    with pytest.raises(ConfigError, match=f"{field} is 3: give a path"):
        ClusterConfig(**{field: 3})  # type: ignore[arg-type]
