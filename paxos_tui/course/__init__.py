"""The course without its widgets: the pages of a lesson, and the saved progress."""
