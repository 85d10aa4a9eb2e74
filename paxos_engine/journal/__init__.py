"""The journal: records the nodes' inputs, and replays them to restore any moment of a run.

A cluster keeps a journal only with `past_bytes` or a recording, and never with a custom state
machine or `--trace counters`.
"""
