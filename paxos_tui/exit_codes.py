"""The exit code that the entry point and the console share."""

EXIT_INTERNAL_ERROR = 70
"""The exit code for an uncaught exception. Python's default, 1, means a violation here."""
