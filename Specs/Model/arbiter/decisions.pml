/* Prints what the rules allow member 0, for every combination of log, role and record. PairModelSpec compares. */

#define IDS 3
#include "state.pml"
#include "rules.pml"

#define SECOND_NAME EPOCH(1, 1)

byte changes[7];
int has_arbiter, first, second, commit, applied, durable, mode, number, holder;

/* The modes, in the order of the spec's. */
#define FOLLOWS     0
#define HAS_CLAIMED 2
#define RECOVERS    3
#define DOUBTS      4

inline decide(record) {
    RECORD_OF(0) = record; m[0].granted = EPOCH_OF(RECORD_OF(0));
    printf(" %d %d %d %d", RECORD_OF(0), MAY_CLAIM(0), MAY_OPEN(0), IS_GRANTED(0))
}

inline print_member() {
    m[0].origin = CONFIGURATION(2 * has_arbiter, PAIR); m[0].length = 2;
    m[0].entries[1] = changes[first]; m[0].entries[2] = changes[second];
    m[0].commit = commit; m[0].applied = applied; m[0].durable = durable;
    m[0].role = (mode == FOLLOWS || mode == RECOVERS -> FOLLOWER : LEADER);
    m[0].recovery = (mode == RECOVERS);
    m[0].claim = (mode == HAS_CLAIMED -> 2 : 0); m[0].doubted[0] = (mode == DOUBTS -> 2 : 0);
    derive_epoch(0);
    printf("member %d %d %d %d %d %d %d", 2 * has_arbiter, changes[first], changes[second],
        commit, m[0].applied, durable, mode);
    printf(" %d %d %d %d", m[0].epoch, IS_HOLDER(0), MAY_VOUCH_FOR(0, 1), MAY_VOUCH_FOR(0, 2));
    if
    :: m[0].epoch != 0 ->
        decide(MISSING);
        decide(RECORD(EPOCH(NAME(m[0].epoch), 0), CLOSED));
        for (number : 1 .. 3) {
            for (holder : 0 .. 2) { decide(RECORD(EPOCH(NAME(m[0].epoch), number), (holder == 2 -> OPEN : holder))) }
        }
    :: else
    fi;
    printf("\n")
}

init {
    changes[0] = WRITE; changes[1] = SET_EPOCH + 3; changes[2] = REMOVE + 1; changes[3] = REMOVE + 0;
    changes[4] = SET_EPOCH; changes[5] = SET_EPOCH + SECOND_NAME; changes[6] = ADD_VOTER + 2;
    for (has_arbiter : 0 .. 1) { for (first : 0 .. 6) { for (second : 0 .. 2) {
        for (commit : 0 .. 2) { for (applied : 0 .. commit) { for (durable : 0 .. 2) {
            for (mode : FOLLOWS .. (has_arbiter -> DOUBTS : FOLLOWS)) { print_member() }
        } } }
    } } }
}
