/* One instance of Paxos in which nodes lose their disks, and rejoin under their names.
 *
 * The rules are in paxos_engine/roles/new_disks/__init__.py. Up to LOSSES disks are lost, at any step:
 * those of any acceptors, also of one acceptor twice, and that of L2, which owns the even numbers.
 * A message may arrive late or never, also after its sender's disk is gone. Any number may begin
 * at any time, so the primary may change at any step.
 *
 * Reductions, and why they hide no second value:
 * - A prepare is sent when it first arrives. A leader proposes as soon as it has a quorum, and an
 *   admission arrives at once or never. Acting early forces nobody else to act.
 * - Only promises that are counted are given. Any other would just raise an acceptor's promise and
 *   table, which make it refuse more and make leaders drop more. So rule 5 refuses a promise here,
 *   where the program drops it and asks again.
 * - The floor covers the instance only if a promise reports it, and nobody waits for snapshots. A
 *   higher floor would only silence the new disk, and waiting would only delay it.
 * - The acceptors are alike, so the first to lose a disk is A1, and the next one A2.
 *
 * Limits: a lost disk never comes back, and a promise is one page. Only admissions compact, and a
 * leader that hears "compacted" proposes nothing, so the snapshots of rule 6 are assumed. Only one
 * leader loses a disk, once. A promise from before that loss shows only the disks that counted
 * promises and admissions have told its acceptor of.
 *
 * Under the right rules, SPIN finds no violation:
 * | acceptors | quorums of phase 1 and 2 | numbers | states |
 * | 3 | 2 and 2 | 3 | 86,499 |
 * | 3 | 2 and 2 | 4 | 1,420,043 |
 * | 4 | 2 and 3 | 3 | 1,488,836 |
 * | 4 | 3 and 2 | 3 | 829,857 |
 *
 * It does find two chosen values if part of a rule is left out:
 * - Without rule 5 (`CountsOldPromise`), a leader counts the old disk's promise of a number above
 *   `n`.
 * - Without the larger quorum of rule 4 (`SmallAdmission`), an admission among four acceptors with
 *   quorums of 2 and 3 misses a phase 1 that the old disk has completed.
 * - Without the table in rule 4 (`CountsStalePromise`), a leader with a new disk repeats a number,
 *   and admits an acceptor on promises from before that acceptor's loss.
 * - Without the last sentence of rule 7 (`AdmitsNewerDisk`), a late `rejoin` of disk 2 leads to an
 *   `admit` that disk 3 takes, although one promise is older than disk 3.
 * - Without the table in rule 8 (`ForgetsTable`), two acceptors are replaced in turn, and the
 *   second no longer shows that the first was.
 *
 * A model in which a new disk never votes would be safe too. So SPIN must also refute that claim,
 * `NewDiskNeverVotes`.
 */

#define CountsOldPromise 1
#define CountsStalePromise 2
#define SmallAdmission 3
#define AdmitsNewerDisk 4
#define ForgetsTable 5
#define NewDiskNeverVotes 6

#if defined(RULE) && !RULE
#error "RULE names none of the wrong rules"
#endif

#ifndef QUORUM1
#define QUORUM1 (ACCEPTORS / 2 + 1)
#define QUORUM2 (ACCEPTORS / 2 + 1)
#endif

/* The first disks of the acceptors come first, then the new ones. A set of disks has a bit for
 * each. A table is the set of the disks that it shows as replaced. */
#define DISKS (ACCEPTORS + LOSSES)
#define has(set, part) (((set) & (part)) == (part))
#define size(s) ((s & 1) + (s >> 1 & 1) + (s >> 2 & 1) + (s >> 3 & 1) + (s >> 4 & 1) + (s >> 5 & 1))
#if DISKS > 6 || LOSSES > 2
#error "at most six disks, of which two are new"
#endif

/* A prepare names k: a new disk of an acceptor, or one of these. */
#define NOBODY 0
#define LEADER DISKS
#define exists(k) (k == NOBODY || (k == LEADER -> l2_lost : older[k]))

/* Rule 4: an admission meets every quorum of both phases, and counts only fresh promises. */
#if RULE == SmallAdmission
#define needed(k) QUORUM1
#else
#define needed(k) (k != NOBODY && QUORUM2 > QUORUM1 -> QUORUM2 : QUORUM1)
#endif
#if RULE == CountsStalePromise
#define are_fresh(k) true
#else
#define are_fresh(k) has(common[p], older[k])
#endif

/* Rule 5: no promise of a quorum shows the disk of another as replaced. */
#if RULE == CountsOldPromise
#define are_current(disks, tables) true
#else
#define are_current(disks, tables) !((disks) & (tables))
#endif

/* Rule 7: disk j takes an admission whose table names it, but only the named disk k gets one. */
#if RULE == AdmitsNewerDisk
#define is_admitted(j, k) (has(merged[p] | older[k], older[j]) && owner(j) == owner(k))
#else
#define is_admitted(j, k) (j == k)
#endif

/* Rule 8: the new disk takes over the merged table. */
#if RULE == ForgetsTable
#define inherited 0
#else
#define inherited merged[p]
#endif

/* There is one process for each number p and disk d. */
#define p (_pid / DISKS + 1)
#define d (_pid % DISKS)

#define COMPACTED 15
#define owner(j) (j < ACCEPTORS -> j + 1 : (older[j] & 1 -> 1 : 2))
#define answers ((d < ACCEPTORS || older[d]) && !((lost | joining) >> d & 1))  /* rule 2 */
#define may_repeat (l2_lost && p % 2 == 0)  /* two disks of L2 may have prepared this number */

byte lost, joining;               /* sets of disks */
byte older[DISKS + 1];            /* the earlier disks of the same acceptor */
byte promised[DISKS], accepted[DISKS], table[DISKS];

bool l2_lost;
byte l2_above;                    /* rule 9: the number under which L2 was admitted */

byte named[NUMBERS + 1];          /* what the prepare names */
byte heard[NUMBERS + 1];          /* the disks that have promised */
byte best[NUMBERS + 1];           /* the highest number that they report, or COMPACTED */
byte merged[NUMBERS + 1];         /* what any of their tables shows */
byte common[NUMBERS + 1];         /* what all of their tables show */
bool done[NUMBERS + 1];           /* phase 1 is complete */
byte value[NUMBERS + 1], votes[NUMBERS + 1], decided;
byte i;                           /* 0 between two steps */

#define may_promise(k) \
    (answers && !done[p] && p >= promised[d] && exists(k) && (k != LEADER || p % 2) && \
     (!heard[p] || named[p] == k || may_repeat) && size(heard[p]) < needed(LEADER) && \
     !(heard[p] & (1 << d | older[d])) && \
     are_current(heard[p] | 1 << d, merged[p] | table[d] | older[k]))

#define is_quorum(k) (size(heard[p]) >= needed(k) && are_fresh(k))

inline print_purpose(k) {
    if
    :: k == NOBODY
    :: k == LEADER -> printf("= the prepare names the new disk of L2\n")
    :: else -> printf("= the prepare names disk %d of A%d\n", size(older[k]) + 1, owner(k))
    fi
}

inline promise(k) {
    promised[d] = p; table[d] = table[d] | older[k];  /* rule 3 */
    named[p] = (may_repeat -> NOBODY : k);
    common[p] = (heard[p] -> common[p] & table[d] : table[d]);
    merged[p] = merged[p] | table[d];
    best[p] = (accepted[d] > best[p] -> accepted[d] : best[p]);
    heard[p] = heard[p] | 1 << d;
    printf("- A%d promises #%d\n", owner(d), p); print_purpose(k)
}

inline admit(k) {
    if
    :: k == LEADER && !l2_above ->
        l2_above = p; printf("= L2 is admitted under #%d\n", p);
#ifndef RULE
        for (i : p / 2 + 1 .. NUMBERS / 2) { assert(!done[2 * i]) }  /* the reason for rule 9 */
#endif
    :: else
    fi;
    for (i : ACCEPTORS .. DISKS - 1) {
        if
        :: joining >> i & 1 && older[k] && is_admitted(i, k) ->  /* rules 6 and 8 */
            joining = joining & ~(1 << i); promised[i] = p; table[i] = table[i] | inherited;
            accepted[i] = (best[p] -> COMPACTED : 0);
            printf("= disk %d of A%d is admitted under #%d\n", size(older[i]) + 1, owner(i), p)
        :: else
        fi
    }
    i = 0
}

inline propose() {
    if
    :: best[p] == COMPACTED  /* the leader fetches a snapshot instead */
    :: else ->
        value[p] = (best[p] -> value[best[p]] : p);
        printf("= $%d is proposed under #%d\n", value[p], p)
    fi;
    done[p] = true; named[p] = NOBODY; heard[p] = 0; best[p] = 0; merged[p] = 0; common[p] = 0
}

inline conclude(k) {
    if
    :: d_step { k != NOBODY -> admit(k); propose() }
    :: d_step { propose() }
    fi
}

inline answer(k) {
    atomic {
        d_step { may_promise(k) -> promise(k) };
        if
        :: !may_repeat && is_quorum(k) -> conclude(k)
        :: else
        fi
    }
}

/* The new disk of L2 cannot tell the answers to its own prepare from those to the old disk's. */
inline claim_again(k) {
    atomic {
        may_repeat && l2_above && p > l2_above && exists(k) && is_quorum(k) ->
        printf("- L2 prepares #%d, and counts the promises so far\n", p); print_purpose(k);
        conclude(k)
    }
}

inline vote() {
    promised[d] = p; accepted[d] = p;
    votes[p] = votes[p] | 1 << owner(d);  /* votes are counted by name */
    printf("- A%d accepts #%d\n", owner(d), p);
    if
    :: size(votes[p]) >= QUORUM2 ->
        if
        :: decided && decided != value[p] ->
            printf("= $%d is decided after $%d\n", value[p], decided)
        :: else -> printf("= $%d is decided\n", value[p])
        fi;
        assert(!decided || decided == value[p]);
#if RULE == NewDiskNeverVotes
        assert(d < ACCEPTORS);
#endif
        decided = value[p]
    :: else
    fi;
    /* Votes for the decided value no longer matter. */
    for (i : 1 .. NUMBERS) { votes[i] = (value[i] == decided -> 0 : votes[i]) }
    i = 0
}

#define may_lose (size(lost) + l2_lost < LOSSES)

inline replace(old) {  /* rule 1 */
    i = ACCEPTORS + size(lost);
    older[i] = older[old] | 1 << old; table[i] = older[i];
    lost = lost | 1 << old; joining = joining & ~lost | 1 << i;
    promised[old] = 0; accepted[old] = 0; table[old] = 0;
    printf("- A%d gets disk %d\n", owner(i), size(older[i]) + 1);
    i = 0
}

active [NUMBERS * DISKS] proctype message() {
end: do
    :: answer(NOBODY)
    :: answer(LEADER)
    :: answer(ACCEPTORS)
#if LOSSES > 1
    :: answer((ACCEPTORS + 1))
#endif
    :: d_step { value[p] && answers && p >= promised[d] && accepted[d] < p -> vote() }
    :: claim_again(d)
    od
}

active proctype operator() {
end: do
    :: d_step { may_lose && !lost -> replace(0) }
    :: d_step { may_lose && lost -> replace(1) }
    :: d_step { may_lose && lost -> replace(ACCEPTORS) }
    :: d_step { may_lose && !l2_lost -> l2_lost = true; printf("- L2 gets a new disk\n") }
    od
}
