"""The client library: `connect`, commands and subscriptions."""
