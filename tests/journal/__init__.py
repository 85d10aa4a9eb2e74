"""Tests of the journal of node inputs, and of replay from it."""
