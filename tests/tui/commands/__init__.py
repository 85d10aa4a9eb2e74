"""Tests of the commands and their reports."""
