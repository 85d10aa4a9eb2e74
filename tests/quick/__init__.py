"""`make quick`: lints and tests what the uncommitted changes can affect."""
