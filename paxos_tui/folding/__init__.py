"""Folds the rows of a load in the message log, so that the whole run fits on the screen."""
