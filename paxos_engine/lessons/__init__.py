"""Lessons: scenarios with a task, which the student solves in the lab."""

from paxos_engine.exports import keep_old_name

keep_old_name(__name__, "reachability", "possible_outcomes")
