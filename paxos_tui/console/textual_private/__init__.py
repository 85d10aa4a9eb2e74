"""All code that touches private parts of Textual, whose version is pinned for that reason.

Each use says why no public way will do. `tests/tui/console/test_textual_private.py` fails when one
of the originals changes, or when a module outside this package uses one.
"""
