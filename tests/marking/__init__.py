"""Tests of marking a class."""
