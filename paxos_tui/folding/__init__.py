"""Folds routine rows of the message log, so that the whole run fits on the screen.

The input is the rows of the ladder, and the record of incidents (`trace/view/incidents/`). The
output is the lines of the message log for a given height. `timeline/log.py` owns the selection and
the filter, and the widget only paints.

    run_outline.py   Keeps every row that is not part of a load, and the first row of each stretch
                     of load, in an `Outline`. `notable_commands.py` tells typed commands from the
                     load, and `importance.py` grades the rows.
    sections.py      Divides the outline where an incident (`headlines.py`) begins.
    command_rows.py  Finds the rows of each typed command.
    page.py          Holds what is drawn, folds the rest, and refuses what does not fit.
    priorities.py    Offers a page ever less important rows. `ranks.py` orders those of a section.
    layout.py        Makes a page for a part of the run.
    log.py           Lays all this out for an *anchor*, and expands the folds that are open.

There are three kinds of line. Their words come from outside this folder:

    a row          `Row`            one event or broadcast. `ladder/labels.py` words it.
    a fold ≈       `Fold`           the rows between two others. Its figures are the difference of
                                    those rows' totals, and `picture/folds.py` words them.
    a sentence ▸   `IncidentFold`   a section, or its beginning. Its incident and the effects of
                                    that come from the record. `incidents/summary.py` has their
                                    phrases, and `picture/incident_lines.py` joins them to fit.

Nothing in this folder decides a cause.

Five statements hold for the page up to the anchor, at every size, with and without a load:

1. Nothing notable vanishes. Every fault, takeover and typed command is drawn, or lies in a fold at
   its place in time. A page begins as one fold, and a row is drawn by splitting a fold. A fold with
   something notable is *required*, and a row is refused if that would leave no line for one. Only
   the other folds may go without a line, such as one that counts late messages.
2. A typed command is drawn whole or folded whole: its request, accept, `[CHOSEN]` and reply, as far
   as they exist. A drawn reply is one that arrived, if any did, and so is the request or forward
   that reached the proposer. These *steps* are added to a page together or not at all, and its
   other rows only after them. A row that several commands share is narrowed to those that are
   drawn.
3. A typed command's `[CHOSEN]` has its quorum on the screen. The votes that its row lacks are added
   with the steps. Those of the newest command may stay in folds, which are then required and say
   "2 votes". The row in which a drawn voter has received the accept is treated in the same way,
   and is always drawn before a later copy of the accept is.
4. An incident "contains" only what happened during it, and later commands follow "then". A sentence
   names an incident only if it begins with that incident's first row. Any other counts them: "3
   earlier incidents".
5. No fold counts an instance whose `[CHOSEN]` is drawn, and a fold with `MIN_CHOSEN` instances is
   required. If a narrowed row hides so many and no fold follows, the row itself counts them:
   "[CHOSEN] with 91 more".

So the order in `priorities.py` decides only how useful a page is, and cannot make it untrue. The
exceptions are rows that must be drawn even without room: a violation, and the row that the user
has gone to. `tests/tui/folding/test_random_keys.py` compares the painted text with the events.

Under a load, the newest rows scroll by unfolded below the page. They begin after the last step of a
typed command, which belongs to the page. Without a load nothing scrolls, because late messages and
pre-votes would push the command off the screen.

These hold as well:

- The lines are in the order of the run.
- Each row carries the totals of the run so far. So a fold needs none of the rows that it contains.
- The lines depend on the anchor, and not on the cursor. The anchor is the present, or where a
  pause or a jump left the cursor. So the lines stay while the user selects one. Only the
  warning colour and "so far" follow the cursor (`picture/trouble.py`).
- A frame lays out only as many incidents and lines as could fit.

An example: under a load, A1 is down from 3 s to 9 s, and L2 fails at 12 s. The outline has the rows
"A1 fails", "A1 is back", "L2 fails" and those of the takeover, each followed by one row of the
load. Its sections begin at 0 s, 3 s and 12 s. With room for six lines, the page becomes:

    0.2   ▸ the run began, 56 chosen      the section before the first incident
    3.0   ▸ A1 was down for 6.0 s         the record's incident, which has no effects
    12.0  L2 fails                        a row
    12.0  ≈ commands had waited 0.5 s     the totals of "L1 leads" less those of "L2 fails"
    12.5  L1 leads                        a row
    12.5  ≈ 150 chosen in 7.5 s           the totals at the anchor less those of "L1 leads"
"""
