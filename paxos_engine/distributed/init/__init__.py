"""Creates the directory of a new cluster, or of a successor."""
