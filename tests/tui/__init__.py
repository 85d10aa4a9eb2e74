"""Tests of the console and the command line."""
