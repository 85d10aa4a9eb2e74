"""Tests of the activity of a run over time."""
