"""Tests of the helpers that run, inspect and copy a user's code."""
