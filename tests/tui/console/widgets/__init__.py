"""Tests of the console's panes."""
