"""Text rendering of a cluster, with one column per node: headers, instances and the ladder."""
