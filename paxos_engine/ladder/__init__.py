"""The ladder (message sequence) diagram of a run: a fold over the trace, one row per round."""
