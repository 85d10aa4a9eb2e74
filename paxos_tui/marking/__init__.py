"""Marks a class: reads its download, grades each solution, and fills in a gradebook."""
