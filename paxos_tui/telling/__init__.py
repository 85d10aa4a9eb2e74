"""Text for the user: escaping of untrusted values, and descriptions of events."""
