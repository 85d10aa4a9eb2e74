"""Helpers for files, streams and the operating system."""
