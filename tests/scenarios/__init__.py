"""Tests of the scenarios and wrong rules."""
