"""Fault injection for the network and the disks."""
