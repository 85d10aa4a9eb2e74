"""Tests of nodes that run as processes."""
