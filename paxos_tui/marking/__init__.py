"""Grades the files of a whole class, each in a process of its own."""
