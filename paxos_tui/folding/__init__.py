"""Folds routine rows of the message log, so that the whole run fits on the screen.

The input is the rows of the ladder, and the record of incidents (`trace/view/incidents/`). The
output is the lines of the message log for a given height. `timeline/log.py` owns the selection and
the filter, and the widget only paints.

    outline.py      Keeps every row that is not part of a load, and the first row of each stretch
                    of load. `notable_commands.py` separates them, and `importance.py` ranks rows.
    headlines.py    Reads the incidents that get a line each.
    layout.py       Splits the outline into a section for each incident, and shares out the lines.
    detail.py       Chooses the rows of a section that has more than one line. `command_rows.py`
                    finds those of the newest typed command.
    log.py          Lays all this out for an *anchor*, and expands the folds that are open.

There are three kinds of line. Their words come from outside this folder:

    a row       `Row`            one event or broadcast. `ladder/labels.py` words it.
    a fold ≈    `Fold`           the rows between two others. Its figures are the difference of
                                 those rows' totals, and `picture/folds.py` words them.
    a line ▸    `IncidentFold`   a whole section. Its incident and the effects of that come from
                                 the record. `incidents/summary.py` has their phrases, and
                                 `picture/incident_lines.py` shortens and joins them to fit.

Take "A3 was down for 8.3 s, with A1 A2 down: no quorum, wait 8.1 s". The first clause is the
incident. The rest is one of its `Effects`, whose `partners` are A1 and A2. `incident_lines.py` has
cut "commands waited" to "wait". It also has the words that belong to no single incident, such as
"meanwhile", "hides 2 commands" and "3 earlier incidents".

The newest rows normally scroll by unfolded. Under an adversary without a load they do not, because
late messages would push the typed command off the screen. A `NetworkFold` counts them instead.

Nothing in this folder decides a cause.

These always hold:

1. The lines are in the order of the run.
2. A violation has a line of its own, even if there is no room.
3. Each row carries the totals of the run so far. So a fold needs none of the rows that it hides.
4. The lines depend on the anchor, and not on the cursor. The anchor is the present, or where a
   pause or a jump left the cursor. So the lines stay while the user selects one.
5. A frame lays out only as many incidents and lines as could fit.

An example: under a load, A1 is down from 3 s to 9 s, and L2 fails at 12 s. The outline has the rows
"A1 fails", "A1 is back", "L2 fails" and those of the takeover, each followed by one row of the
load. `layout.py` divides it at 3 s and at 12 s. With room for five lines, the first two sections
become one `IncidentFold`, and `detail.py` gets the other four:

    3.0   ▸ A1 was down for 6.0 s         the record's incident, which has no effects
    12.0  L2 fails                        a row
    12.0  ≈ commands wait, 0.5 s so far   the totals of "L1 leads" less those of "L2 fails"
    12.5  L1 leads                        a row
    12.5  ≈ 150 chosen in 7.5 s           the totals at the anchor less those of "L1 leads"
"""
