"""The test suite, with one directory per package."""
