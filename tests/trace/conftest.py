"""The shared fixture of the `ClusterView` tests."""

import pytest

from tests.trace.view_feeder import ViewFeeder


@pytest.fixture
def feeder() -> ViewFeeder:
    return ViewFeeder()
