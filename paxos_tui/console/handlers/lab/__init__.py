"""The handlers of the lab."""
