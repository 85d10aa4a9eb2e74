"""Helpers that run, inspect and copy a user's code, for the grader and for variants."""
