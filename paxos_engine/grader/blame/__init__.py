"""Guesses which line of the user's code is behind a fault. It never changes a verdict."""
