"""Reads plain logs: the promises, votes and decisions that another program's logger has written.

`log` takes each line from its file, and `wrapped_lines` removes the logger's wrapper, if there is
one. `embedded_json` finds the objects amid other text, and `lines` turns them into an event.
`ballots` checks that its ballot fits the others, `values` counts its value, and `object_values`
looks for an address in that. After the last line, `received_messages` sets aside the copies of
other nodes' events. If no line was an event, `advice` says what one lacks.
"""
