"""The shared fixture of the `ClusterView` tests."""

from __future__ import annotations

import pytest

from tests.trace.view_feeder import ViewFeeder


@pytest.fixture
def feeder() -> ViewFeeder:
    return ViewFeeder()
