"""Tests of the search for harm in a variant."""
