"""The handlers that carry out keys and palette commands."""
