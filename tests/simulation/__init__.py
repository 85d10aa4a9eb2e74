"""Tests of the deterministic simulator and the exhaustive search."""
