"""The shared fixture of the `ClusterView` tests."""

from __future__ import annotations

import pytest

from tests.trace.telling import Story


@pytest.fixture
def story() -> Story:
    return Story()
