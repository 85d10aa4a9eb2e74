"""What the second exercise, a log of commands, adds to the grader."""
