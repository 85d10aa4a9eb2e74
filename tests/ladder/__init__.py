"""Tests of the ladder diagram's rows and labels."""
