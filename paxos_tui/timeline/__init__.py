"""Seeking and playback in a run: a live cluster, a recording or a scenario."""
