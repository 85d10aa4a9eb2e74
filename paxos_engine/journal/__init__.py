"""The journal: records the nodes' inputs, and replays them to restore any moment of a run."""
