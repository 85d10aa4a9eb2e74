"""The parts of the main screen. Each owns some panes and their state.

`Picture` and `SidePanes` are widgets. The panes of the lab, of a lesson and of a playback stand
between others on the screen, so their owners are plain objects.
"""
