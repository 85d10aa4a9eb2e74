"""The activity of a run over time: answers, waiting times, faults and outages."""
