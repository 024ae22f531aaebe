/* The invariants. Each is a named variable, so that a failed assertion says which one was broken. */

hidden int one_leader_per_term, acknowledged_writes_kept, reads_are_current, one_member_alone, claimant_has_all;
hidden int record_admits_holder, bystanders_left_alone, goal_unreached;

#define REQUIRE(invariant, condition) invariant = (condition); assert(invariant)
#define HAS_COMMITTED(p) (m[p].terms[committed_length] == committed_terms[committed_length])

/* A scenario with a GOAL shows that its bounds reach an event: the search must break goal_unreached. */
#define BOTH_SERVED_ALONE       1
#define RECOVERED_MEMBER_HOLDS  2
#define EPOCH_TRUNCATED         3
#define EPOCH_INSTALLED         4
#define REPLACEMENT_HOLDS       5

#ifdef GOAL
byte served_alone;
#define REACH(goal, condition) REQUIRE(goal_unreached, GOAL != goal || !(condition))
#else
hidden byte served_alone;
#define REACH(goal, condition) skip
#endif

inline record_leader(p) {
    REQUIRE(one_leader_per_term, !HAS(led_terms, m[p].term));
    REQUIRE(acknowledged_writes_kept, m[p].term < newest_term || HAS_COMMITTED(p));
    led_terms = led_terms | BIT(m[p].term);
    newest_term = MAX(newest_term, m[p].term)
}

inline record_commit(p) {
    for (i : 1 .. m[p].commit) {
        REQUIRE(acknowledged_writes_kept, i > committed_length || committed_terms[i] == m[p].terms[i]);
        committed_terms[i] = m[p].terms[i]; committed_entries[i] = m[p].entries[i]
    }
    committed_length = MAX(committed_length, m[p].commit)
}

#define IS_ALONE(p) (IS_HOLDER(p) || (m[p].current == BIT(p) && m[p].last == BIT(p)))
#define MAY_READ(p) (LEADS(p) && m[p].terms[m[p].commit] == m[p].term)

inline check_member(p) {
    set = 0;
    for (i : 0 .. IDS - 1) {
        REQUIRE(one_member_alone, i == p || !IS_ALONE(p) || !IS_ALONE(i));
        WHEN(m[i].term <= m[p].term && (!HAS(stale, i) || m[i].recovery == INFORMED), set = set | BIT(i))
    }
    REQUIRE(reads_are_current, !MAY_READ(p) || !IS_QUORUM(p, set) || m[p].commit == committed_length);
    REQUIRE(claimant_has_all,
        !(IS_HOLDER(p) || MAY_CLAIM(p)) || (HAS_COMMITTED(p) && m[p].durable >= committed_length));

    /* No crash or truncation shuts out a member for which the record is free. */
    REQUIRE(record_admits_holder,
        m[p].epoch == 0 || HAS(stale, p) || HAS_UNAPPLIED_CHANGE(p) || !IS_FREE(p) || !IS_AHEAD(p));
    REACH(RECOVERED_MEMBER_HOLDS, IS_HOLDER(p) && m[p].own > 1);
    REACH(REPLACEMENT_HOLDS, IS_HOLDER(p) && p == 2)
}
