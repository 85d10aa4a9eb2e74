"""Tests of the manual: its links, its generated parts and its examples."""
