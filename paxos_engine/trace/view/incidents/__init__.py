"""The record of incidents: what went wrong in a run, for how long, and what followed."""
