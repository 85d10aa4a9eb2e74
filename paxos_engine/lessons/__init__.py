"""Lessons: scenarios with a task, which the learner solves in the lab."""
