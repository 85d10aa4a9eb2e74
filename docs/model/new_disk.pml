/* One instance of Paxos in which A1 and L2 lose their disks, and rejoin under their names.
 *
 * A message that was sent may arrive at any time, repeatedly or never, also after its sender's disk
 * is gone. Any number may begin at any time, so the primary may change at any step. A leader takes
 * the promises of its quorum in one step, from all that were ever sent. The even numbers belong to
 * L2. Only A1's entry of a disk table is kept. The rules are those of docs/rules.md.
 */

#define CountsOldPromise 1
#define CountsStalePromise 2
#define NewDiskNeverVotes 3

#ifndef QUORUM1
#define QUORUM1 (ACCEPTORS / 2 + 1)
#define QUORUM2 (ACCEPTORS / 2 + 1)
#endif

/* Rule 4: an admission meets every quorum of both phases, and counts only fresh promises. */
#define needed(p) (admits[p] && QUORUM2 > QUORUM1 -> QUORUM2 : QUORUM1)
#if RULE == CountsStalePromise
#define is_fresh(p, d) true
#else
#define is_fresh(p, d) (admits[p] == LEADER || told[at(p, d)] >= admits[p])
#endif

/* Rule 5: a promise of A1 does not count if another shows a newer disk. */
#if RULE == CountsOldPromise
#define is_replaced(d, merged) false
#else
#define is_replaced(d, merged) (d < merged)
#endif

/* Rule 7: a disk takes only the admission whose prepare has named it. */
#define admitted_disk(p, merged) (merged == admits[p] -> merged : 0)

/* Disks 0 to LOSSES are those of A1, oldest first. Each other acceptor has one. */
#define DISKS (LOSSES + ACCEPTORS)
#define owner(d) (d <= LOSSES -> 1 : d - LOSSES + 1)
#define at(p, d) ((p - 1) * DISKS + d)
#define votes_now(d) (d > LOSSES || (d == disk && !joining))
#define size(set) ((set >> 1 & 1) + (set >> 2 & 1) + (set >> 3 & 1) + (set >> 4 & 1))
#define COMPACTED 15
#define LEADER 15

byte disk;                        /* the present disk of A1 */
bool joining;                     /* rule 2: it answers nothing */
byte promised[DISKS], accepted[DISKS], table[DISKS];

bool l2_joining;
byte l2_above;                    /* rule 9: the number under which L2 was admitted */

bool prepare[NUMBERS + 1];        /* the prepare was sent */
bool collects[NUMBERS + 1];       /* its leader waits for promises */
bool used[NUMBERS + 1];           /* its leader remembers the number */
byte admits[NUMBERS + 1];         /* 0, LEADER, or the disk of A1 that the prepare names */
byte report[NUMBERS * DISKS];     /* 0 for no promise, else 1 + what was accepted */
byte told[NUMBERS * DISKS];       /* the table in that promise */
byte admit[NUMBERS + 1];          /* 0, LEADER, or the disk of A1 that may take the admission */
bool floor[NUMBERS + 1];          /* rule 6: the floor covers the instance */
byte value[NUMBERS + 1], votes[NUMBERS + 1], decided;

byte p, d, count, best, merged, own;  /* scratch, 0 between two steps */

inline pick(x, low, high) { x = low; do :: x < high -> x++ :: break od }

inline begin() {
    prepare[p] = true; collects[p] = true; used[p] = true;
    if
    :: admits[p] = 0; printf("- #%d is prepared\n", p)
    :: (l2_joining || l2_above) && p % 2 -> admits[p] = LEADER;
        printf("- #%d is prepared, to admit L2\n", p)
    :: disk -> pick(d, 1, disk); admits[p] = d;  /* the rejoin may be an old one */
        printf("- #%d is prepared, to admit disk %d of A1\n", p, d + 1)
    fi
}

inline promise() {
    promised[d] = p;
    if  /* rule 3 */
    :: admits[p] != LEADER && admits[p] > table[d] -> table[d] = admits[p]
    :: else
    fi;
    report[at(p, d)] = 1 + accepted[d]; told[at(p, d)] = table[d];
    printf("- A%d promises #%d\n", owner(d), p)
}

inline hear() {
    count++;
    merged = (told[at(p, d)] > merged -> told[at(p, d)] : merged);
    best = (report[at(p, d)] - 1 > best -> report[at(p, d)] - 1 : best)
}

inline propose() {
    collects[p] = false;
    printf("- the leader of #%d has enough promises\n", p);
    if
    :: admits[p] == LEADER -> admit[p] = LEADER
    :: admits[p] && admits[p] != LEADER -> admit[p] = admitted_disk(p, merged); floor[p] = best > 0
    :: else
    fi;
    if
    :: best == COMPACTED  /* it fetches a snapshot */
    :: else ->
        assert(!value[p]);
        value[p] = (best -> value[best] : p);
        printf("= it proposes $%d\n", value[p])
    fi;
    if  /* unless the number can be repeated, further promises could only prevent something */
    :: p % 2 || l2_above ->
        prepare[p] = false; admits[p] = 0;
        for (d : 0 .. DISKS - 1) { report[at(p, d)] = 0; told[at(p, d)] = 0 }
    :: else
    fi
}

inline collect() {
    merged = (admits[p] == LEADER -> 0 : admits[p]);
    for (d : 0 .. DISKS - 1) {
        if
        :: report[at(p, d)] && is_fresh(p, d) && (d > LOSSES || !own) ->
            hear(); own = (d <= LOSSES -> d + 1 : own)
        :: true
        fi
    }
    if
    :: count >= needed(p) && !(own && is_replaced(own - 1, merged)) -> propose()
    :: else
    fi
}

inline vote() {
    promised[d] = p; accepted[d] = p;
    votes[p] = votes[p] | 1 << owner(d);  /* votes are counted by name */
    printf("- A%d accepts #%d\n", owner(d), p);
    if
    :: size(votes[p]) >= QUORUM2 ->
        if
        :: decided && decided != value[p] -> printf("= $%d is decided after $%d\n", value[p], decided)
        :: else -> printf("= $%d is decided\n", value[p])
        fi;
        assert(!decided || decided == value[p]);
#if RULE == NewDiskNeverVotes
        assert(d == 0 || d > LOSSES);
#endif
        decided = value[p]
    :: else
    fi
}

inline replace_disk_of_a1() {
    promised[disk] = 0; accepted[disk] = 0; table[disk] = 0;
    disk++; table[disk] = disk; joining = true;  /* rule 1 */
    printf("- A1 gets disk %d\n", disk + 1)
}

inline admit_a1() {  /* rule 8 */
    joining = false; promised[disk] = p; accepted[disk] = (floor[p] -> COMPACTED : 0);
    printf("- A1 is admitted under #%d\n", p)
}

inline replace_disk_of_l2() {
    l2_joining = true;
    for (d : 1 .. NUMBERS / 2) { collects[2 * d] = false; used[2 * d] = false }
    printf("- L2 gets a new disk\n")
}

active proctype cluster() {
    do
    :: atomic {
        if
        :: disk < LOSSES -> replace_disk_of_a1()
        :: !l2_joining && !l2_above -> replace_disk_of_l2()
        :: pick(p, 1, NUMBERS);
            if
            :: !used[p] && (p % 2 || (!l2_joining && p > l2_above)) -> begin()
            :: collects[p] -> collect()
            :: joining && admit[p] == disk -> admit_a1()
            :: l2_joining && admit[p] == LEADER ->
                l2_joining = false; l2_above = p; printf("- L2 is admitted under #%d\n", p)
            :: pick(d, 0, DISKS - 1);
                if
                :: votes_now(d) && p >= promised[d] && prepare[p] &&
                    !(d <= LOSSES && admits[p] != LEADER && admits[p] > d) -> promise()
                :: votes_now(d) && p >= promised[d] && value[p] && accepted[d] != COMPACTED -> vote()
                :: else
                fi
            fi
        fi;
        p = 0; d = 0; count = 0; best = 0; merged = 0; own = 0
    }
    od
}
