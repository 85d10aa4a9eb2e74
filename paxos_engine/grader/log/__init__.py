"""What the second exercise, a log of commands, adds to the grader.

A log shares the runner, the counterexamples and the report. `first_slot.py` shows its first slot as
a program for one value, step for step, so the rules and the guesses apply to it. Every
counterexample is then played in the real log. For the other slots, the child makes cheap runs with
plain objects (`live_nodes.py`). The parent replays those that end in a fault or reach a new line.
"""
