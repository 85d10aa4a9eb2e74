"""Tests of the console's screens and dialogs."""
