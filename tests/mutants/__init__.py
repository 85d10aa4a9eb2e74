"""`make mutants`: changes one line of the code at a time, and sees whether a test fails."""
