"""The opening of an explanation: the selected event itself, before its instance, command or node.

For messages it says who sent what to whom (`messages.py`), what became of them (`fates.py`,
`repeats.py`), and what that changed (`effects.py`). Other events get one sentence (`events.py`).
"""
