"""Tests of the course in a browser."""
