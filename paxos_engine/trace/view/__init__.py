"""Views: the state of a cluster and its nodes, computed from events."""
