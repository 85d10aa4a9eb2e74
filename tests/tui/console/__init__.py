"""Tests of the console as an application: input, painting, settings and its terminal."""
