"""A node as both drivers run it: its turns, its inputs, its failures and restarts."""
