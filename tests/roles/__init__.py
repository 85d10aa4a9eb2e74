"""Tests of the protocol roles, with manual message delivery."""
