"""Judges the causes that the console states, by running again without them."""
