"""The real-time driver: runs a cluster on background threads, UDP sockets and disks."""
