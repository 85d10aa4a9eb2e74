"""Explanations of a run: sentences derived from trace events, each citing its evidence."""
