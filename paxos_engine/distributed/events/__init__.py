"""The events of node processes: their files, and the merge into one trace."""
