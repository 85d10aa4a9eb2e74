"""Tests of the invariant checks."""
