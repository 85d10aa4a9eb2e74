"""Searches a user's variant of the protocol for harm, and its file for mistakes."""
