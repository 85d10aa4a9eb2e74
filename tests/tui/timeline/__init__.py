"""Tests of seeking and playback."""
