"""Tests of the text rendering of a cluster."""
