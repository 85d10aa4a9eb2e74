"""Tests of the course: its lessons, pages and saved progress."""
