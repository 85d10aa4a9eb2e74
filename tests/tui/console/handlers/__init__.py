"""Tests of what the console's keys do."""
