"""Exhaustive search of the states that a small cluster can reach."""
