"""Incidents: the faults and outages of a run, and what each has caused.

**In** go the events of a run, after the view has applied them. **Out** comes `IncidentRecord`. The
log, the table, the chart, the status line and the explanations take their causes from it alone.

    conditions.py     Finds what is wrong at this moment. An `Incident` is the time for which one
                      such `Condition` lasts.
    causes.py         Finds the sets of faults that block or delay commands, each a `Cause`.
                      It uses `what_if.py`, and for narrow links `queueing.py`.
    cause_history.py  Divides a command's wait among the causes that were active during it.
    record.py         Calls the first two after each fault and twice a second, and the third after
                      each answer. It stores the results as the `Effects` of incidents.
    deeds.py          Has a row for each thing that is done on purpose to a message or a leader.
                      `hindrances.py` finds the deeds that keep commands waiting, and
                      `claim_deeds.py` those that begin a takeover.
    kinds.py          Has a row for each kind of fault, with its words and traits.
    summary.py        Describes an incident. `headlines.py` merges simultaneous ones.

**The cause of a wait or a lost quorum is a smallest set of the faults in force that alone would
have had this effect.** To find it, `causes.py` removes one fault at a time from a model of the
cluster, the newest first. If the effect remains, that fault is no part of the cause.

These always hold:

1. A cause needs all its faults: without any one of them, the effect would not have begun. Of
   several such sets, the older faults are taken.
2. A cause is stored whole. Its effects are stored with its newest fault, and name the others as
   `partners`. So no sentence can blame an effect on only a part of its cause.
3. Each second of a wait goes to at most one cause, and none to a cause that began later.
4. A node that is not seen counts as working, so missing events are never a cause.
5. A deed gets only the part of a wait that no fault explains.

An example, with five acceptors and L2 as the primary:

    0 s  A1 fails    No command waits, so there is no cause.
    2 s  L2 fails    The primary cannot lead. Without A1's fault it still cannot: the cause is {L2}.
    2.4  L1 leads    L2's incident gets the takeover, and the waits of up to 0.4 s.
    5 s  A2 fails    Three acceptors are left, so there is no cause.
    8 s  A3 fails    No leader reaches a quorum. With L2 back, none would either. With A3, A2 or A1
                     back, one would. So the cause is {A1, A2, A3}, and A3's incident gets it.
    9 s  A4 fails    With A4 back, there would still be no quorum. The cause stays.

The log then says of A3: "A3 was down for 6.0 s, with A1 A2 down: no quorum, commands waited 6.1 s".
`tests/trace/causes/` judges such sentences by running again without the faults that they name.
"""
