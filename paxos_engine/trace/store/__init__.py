"""Keeps old events and checkpoints compressed, in temporary files."""
