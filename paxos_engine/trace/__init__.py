"""The trace: one stream of typed events, its file format, and the views computed from it."""
