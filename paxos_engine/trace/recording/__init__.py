"""Recordings: traces in files, and how they are written, read and indexed."""
