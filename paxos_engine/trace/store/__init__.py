"""Keeps old events and checkpoints compressed, in temporary files.

Old events come from the recording, or from the archive of a live or attached run (`archive.py`).
All temporary files share one limit (`quota.py`).
"""
