"""The lab: stop a run at any moment, and decide what happens next."""

from paxos_engine.lab.branches import Branch, Difference
from paxos_engine.lab.choices import Choice, Pending
from paxos_engine.lab.lab import AcceptorState, Lab
from paxos_engine.simulation.cut import LabError

__all__ = ["AcceptorState", "Branch", "Choice", "Difference", "Lab", "LabError", "Pending"]
