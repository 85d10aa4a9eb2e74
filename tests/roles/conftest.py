"""The flag that rewrites the text scripts."""

import pytest


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add `--rewrite-scripts`, which replaces the expected output with the current output."""
    parser.addoption("--rewrite-scripts", action="store_true", default=False)
