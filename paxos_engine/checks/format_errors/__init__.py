"""Finds format errors: mistakes in how another program writes its log, as opposed to its Paxos.

`lines` validates single lines, `uncounted` finds votes that never count, and `causes` decides
whether a format error explains a violation. Each error makes the verdict "not checked".
"""
