"""Marks a class: reads its download, grades each solution, and fills in a gradebook.

`submissions.py` divides a download among its students, and gives every file one fate. Archives are
read in place, so none can write outside the copy that a worker gets. `matching.py` finds each
student's row in a gradebook, and `level_search.py` a file's level.
"""
