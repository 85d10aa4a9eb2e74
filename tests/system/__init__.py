"""Tests of the helpers for files, streams and the operating system."""
