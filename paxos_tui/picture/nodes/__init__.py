"""A pane for each node, which shows only what that node knows."""
