/* The wrong rules. Each replaces exactly one rule of paxos.pml, and two values are decided.
 * RULE names the one to run; "S04" and the like are scenarios that show it.
 */

#define LastReplyOnly         1
#define MostCommonReport      2
#define OnlyMajorityReports   3
#define IgnoresReports        4
#define ReportsPromised       5
#define AcceptsBelowPromise   6
#define AcceptKeepsThePromise 7
#define ComparesPortWithCount 8
#define PromiseMayFall        9
#define CountsMessages        10
#define QuorumsDoNotMeet      11
#define ReusesNumber          12
#define NoOpWithoutPhaseOne   13
#define ForgetsPromise        14
#define ForgetsVote           15
#define WipedVotesAgain       16
#define NothingIsChosen       17
#define NothingIsAdopted      18

/* Whether acceptor i reports something, and whether acceptor j reports the same value. */
#define reports(p, i) (has(heard[p], i) && reported(p, i))
#define agree(p, i, j) \
    (reports(p, i) && reports(p, j) && accept[reported(p, i)] == accept[reported(p, j)])

#if RULE == LastReplyOnly
/* Considers only the promise that completes the quorum (S20). */
#undef value_to_propose
#define value_to_propose(p, a)                                                                   \
    accept[p] = (reported(p, a) -> accept[reported(p, a)] : p)

#elif RULE == MostCommonReport
/* Takes the value that most acceptors report, the first in a tie (S05). */
#undef value_to_propose
#define value_to_propose(p, a)                                                                   \
    accept[p] = p;                                                                               \
    for (i : 1 .. ACCEPTORS) {                                                                   \
        count = 0;                                                                               \
        for (j : 1 .. ACCEPTORS) { count = count + agree(p, i, j) }                              \
        if                                                                                       \
        :: count > best -> best = count; accept[p] = accept[reported(p, i)]                      \
        :: else                                                                                  \
        fi                                                                                       \
    }

#elif RULE == OnlyMajorityReports
/* Takes a value only if a whole quorum reports it (S04). */
#undef value_to_propose
#define value_to_propose(p, a)                                                                   \
    accept[p] = p;                                                                               \
    for (i : 1 .. ACCEPTORS) {                                                                   \
        count = 0;                                                                               \
        for (j : 1 .. ACCEPTORS) { count = count + agree(p, i, j) }                              \
        if                                                                                       \
        :: count >= QUORUM1 -> accept[p] = accept[reported(p, i)]                                \
        :: else                                                                                  \
        fi                                                                                       \
    }

#elif RULE == IgnoresReports
/* Proposes its own value, because no report says that another was chosen (S06). */
#undef value_to_propose
#define value_to_propose(p, a) accept[p] = p

#elif RULE == ReportsPromised
/* Hides a vote once it has promised a higher number. */
#undef report
#define report(a, n) (number(accepted[a]) < n -> 0 : accepted[a])

#elif RULE == AcceptsBelowPromise
/* Accepts in spite of a higher promise (S21). */
#undef may_accept
#define may_accept(a, n) true

#elif RULE == AcceptKeepsThePromise
/* Does not treat accepting as a promise (S13). */
#undef promised_by_accepting
#define promised_by_accepting(a, n) promised[a]

#elif RULE == ComparesPortWithCount
/* Compares the leader of the proposed number with the round of the promised one. */
#undef may_accept
#define may_accept(a, n) (leader_of(n) >= round_of(promised[a]))

#elif RULE == PromiseMayFall
/* Promises a lower number than before. */
#undef may_promise
#define may_promise(a, n) true

#elif RULE == CountsMessages
/* Counts messages instead of acceptors, so one vote that arrives twice is a quorum (S18). */
#undef may_learn
#define may_learn(p) (votes[p] != 0)

#elif RULE == QuorumsDoNotMeet
/* Uses a quorum that is one acceptor too small to meet every quorum of phase 2 (S17). */
#undef QUORUM1
#define QUORUM1 (ACCEPTORS - QUORUM2)

#elif RULE == ReusesNumber
/* Counts its rounds from 1 again after a restart (S12). */
#undef number
#define number(p) (p -> leader_of(p) : 0)

#elif RULE == NoOpWithoutPhaseOne
/* Fills a gap with a no-op at once, whatever was accepted there (S07). */
#undef begin
#define begin(p) prepare[p] = (p == 1); accept[p] = (p == 1 -> 0 : NO_OP)

#elif RULE == ForgetsPromise
/* Loses a promise in a crash, but keeps its vote (S10b). */
#undef may_forget
#undef forget
#define may_forget(a) (promised[a] > number(accepted[a]))
#define forget(a) promised[a] = number(accepted[a])

#elif RULE == ForgetsVote
/* Loses a vote that it had already sent, but keeps its promise (S10a, S11). */
#undef may_forget
#undef forget
#define may_forget(a) (accepted[a] != 0)
#define forget(a) accepted[a] = 0

#elif RULE == WipedVotesAgain
/* Comes back under its old name with an empty disk (S10a). */
#undef may_forget
#undef forget
#define may_forget(a) (promised[a] != 0)
#define forget(a) promised[a] = 0; accepted[a] = 0

/* Two claims that the right rules must refute: that nothing is found wrong means something only
 * if values are chosen at all, and are chosen again under higher numbers. */
#elif RULE == NothingIsChosen
#undef decide
#define decide(v) assert(false)

#elif RULE == NothingIsAdopted
#undef decide
#define decide(v) assert(v == p)

#else
#error "RULE names none of the wrong rules"
#endif
