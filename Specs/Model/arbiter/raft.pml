/*
 * Raft with delayed flushes, delayed apply and checkpoints. A request is handled in the step that sends it, but votes
 * and acknowledgements are counted at any later time. Any entry can open a term, which saves the no-op.
 */

inline become_follower(p) {
    m[p].role = FOLLOWER; m[p].votes = 0;
    for (i : 0 .. IDS - 1) { m[p].match[i] = 0 }
    skip
}

/* The write of a term flushes the entries before it. */
inline adopt_term(p, newer) {
    if
    :: newer > m[p].term ->
        m[p].term = newer; m[p].voted = 0; m[p].target = 0; m[p].durable = m[p].length;
        become_follower(p)
    :: else
    fi
}

inline truncate(p, kept) {
    m[p].length = kept; m[p].durable = MIN(m[p].durable, m[p].length);
    for (i : m[p].length + 1 .. LOG_MAX) { m[p].terms[i] = 0; m[p].entries[i] = 0 }
    skip
}

inline append(p, of_term, entry) {
    m[p].length++; m[p].terms[m[p].length] = of_term; m[p].entries[m[p].length] = entry;
#ifndef SLOW_DISKS
    m[p].durable = m[p].length
#endif
}

inline propose(p, change) { append(p, m[p].term, change) }

#define MAY_WRITE(p) (LEADS(p) && m[p].length < LOG_MAX)
#define MAY_CHANGE(p) (MAY_WRITE(p) && m[p].pending == 0)
#define MAY_SUPPORT(p, end) ((end) >= END(p) && m[p].recovery != SURVEYING && (end) >= m[p].floor)
#define MAY_CAMPAIGN(p) (!LEADS(p) && HAS(VOTERS(p), p) && MAY_SUPPORT(p, END(p)) && !HAS_UNAPPLIED_CHANGE(p))

inline campaign(p) {
    if
    :: VOTERS(p) == BIT(p) && m[p].last != m[p].current && m[p].pending <= m[p].durable ->
        /* Membership.CommitGrowth */
        m[p].commit = m[p].pending;
        record_commit(p)
    :: else ->
        k = m[p].term + 1;
        adopt_term(p, k);
        m[p].voted = 1; m[p].role = CANDIDATE; m[p].votes = BIT(p)
    fi
}

/* A member that rejects a candidate sends it the commit index. */
inline request_vote(p, q) {
    adopt_term(q, m[p].term);
    k = MIN(m[q].commit, m[p].length);
    if
    :: !m[q].voted && MAY_SUPPORT(q, END(p)) -> m[q].voted = 1; m[p].votes = m[p].votes | BIT(q)
    :: else -> WHEN(k > m[p].commit && m[p].terms[k] == m[q].terms[k], m[p].commit = k)
    fi
}

inline win(p) {
    record_leader(p);
    m[p].role = LEADER; m[p].votes = 0
}

/* Sends the commit index and, if asked to, the first entry that q lacks or else the checkpoint that covers it. */
inline replicate(p, q, sends_data) {
    adopt_term(q, m[p].term);
    become_follower(q);
    m[q].voted = 1; m[q].origin = FIRST_CONFIGURATION;
    k = 0;
    do
    :: k < m[p].length && m[p].terms[k + 1] == m[q].terms[k + 1] -> k++
    :: else -> break
    od;
    if
    :: sends_data && k < m[p].checkpoint -> m[q].fetched = m[p].checkpoint
    :: sends_data && k >= m[p].checkpoint && k < m[p].length ->
        REQUIRE(acknowledged_writes_kept, k >= m[q].commit);
        REACH(EPOCH_TRUNCATED, m[q].epoch_index > k);
        truncate(q, k);
        k++;
        append(q, m[p].terms[k], m[p].entries[k])
    :: else
    fi;
    best = MIN(k, m[q].durable);
    WHEN(best > m[p].match[q] && m[p].terms[best] == m[p].term, m[p].match[q] = best);
    best = MIN(k, m[p].commit);
    m[q].commit = MAX(m[q].commit, best)
}

/* The entries behind a change wait until it is applied. */
inline count_replicas(p) {
    best = m[p].commit;
    for (k : m[p].commit + 1 .. m[p].length) {
        set = (m[p].durable >= k -> BIT(p) : 0);
        for (i : 0 .. IDS - 1) { set = set | (m[p].match[i] >= k -> BIT(i) : 0) }
        WHEN(m[p].terms[k] == m[p].term && IS_QUORUM(p, set), best = k)
    }
    WHEN(m[p].pending != 0, best = MIN(best, m[p].pending));
    if
    :: best > m[p].commit ->
        m[p].commit = best;
        record_commit(p);
        served_alone = served_alone | (IS_HOLDER(p) -> BIT(p) : 0);
        REACH(BOTH_SERVED_ALONE, served_alone == PAIR)
    :: else
    fi
}

inline save_checkpoint(p) {
    m[p].checkpoint = m[p].applied; m[p].durable = MAX(m[p].durable, m[p].applied)
}

/* A log that has the checkpoint's last entry keeps those after it. */
inline install_checkpoint(p) {
    k = m[p].fetched;
    REACH(EPOCH_INSTALLED, m[p].length < k && KIND(committed_entries[k]) == SET_EPOCH);
    WHEN(m[p].terms[k] != committed_terms[k], truncate(p, k));
    for (i : 1 .. k) { m[p].terms[i] = committed_terms[i]; m[p].entries[i] = committed_entries[i] }
    m[p].commit = k; m[p].applied = k;
    save_checkpoint(p)
}
