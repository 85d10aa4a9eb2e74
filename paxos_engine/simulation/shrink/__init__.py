"""Shrinking of failing runs to small counterexamples."""
