/* Raft with one membership change at a time, which takes effect when it is committed. A request and its response are one step. */

inline adopt_term(member, newer) {
    if
    :: newer > disk[member].term -> disk[member].term = newer; disk[member].vote = 0; become_follower(member)
    :: else
    fi
}

#ifdef RECOVERY_NEEDS_QUORUM
#define MAY_SUPPORT(p, end) (!disk[p].recovering && (end) >= END(p))
#else
#define MAY_SUPPORT(p, end) ((end) >= END(p) && (!disk[p].recovering || (mem[p].informed && (end) >= mem[p].floor)))
#endif

#ifdef HISTORIES_UNCOMPARED
#define HAS_COMMITTED_OF(p, q) 1
#else
#define HAS_COMMITTED_OF(p, q) (TERM_AT(p, disk[q].commit) == TERM_AT(q, disk[q].commit))
#endif

#define MAY_CAMPAIGN(p) (mem[p].up && HAS(GROUP(p), ID(p)) && MAY_SUPPORT(p, END(p)) && !HAS(forked, p))

inline count_replicas(p) {
    best = 0;
    for (k : disk[p].commit + 1 .. disk[p].length) {
        set = BIT(ID(p));
        for (i : 0 .. IDS - 1) { set = set | (mem[p].match[i] >= k -> BIT(i) : 0) }
        best = (TERM_AT(p, k) == disk[p].term && IS_QUORUM(set, GROUP(p)) -> k : best)
    }
#ifndef COMMIT_PASSES_CHANGE
    /* The entries behind a change are committed by the new voters. */
    for (k : disk[p].commit + 1 .. disk[p].length) { best = (k < best && VOTERS_AT(p, k) != GROUP(p) -> k : best) }
#endif
    if
    :: best > 0 ->
        disk[p].commit = best;
        mem[p].current = MAY_RETURN;
        record_commit(p);
        mem[p].target = (disk[p].recovering && TERM_AT(p, best) == disk[p].term -> disk[p].term * 16 + best : 0);
        complete_recovery(p, p);
        if
        :: !HAS(GROUP(p), ID(p)) -> become_follower(p)
        :: else
        fi
    :: else
    fi
}

#define TERM_NONCE(p) (TERM_AT(p, disk[p].length) == disk[p].term -> disk[p].log[disk[p].length - 1] / NONCE_UNIT \
    : is_put_back * (1 + ID(p) + IDS * HAS(given_up, p)))

inline append(leader, after) {
    disk[leader].log[disk[leader].length] = ENTRY(disk[leader].term, after) + NONCE_UNIT * TERM_NONCE(leader);
    disk[leader].length++
}

inline count_votes(p) {
    if
    :: mem[p].role == CANDIDATE && IS_QUORUM(mem[p].votes, GROUP(p)) ->
#if MAY_SWAP
        forks_detected = !HAS(given_up, p);
        assert(forks_detected);
#endif
        record_leader(p);
        mem[p].role = LEADER; mem[p].votes = 0;
        append(p, NEXT_GROUP(p))
    :: else
    fi
}

inline campaign(p) {
    become_follower(p);
    disk[p].term++; disk[p].vote = ID(p) + 1;
    record_vote(p);
    mem[p].role = CANDIDATE; mem[p].votes = BIT(ID(p));
    count_votes(p)
}

/* After a rejection, the voter and the candidate send each other their commit index. */
inline hint_commit(from, to) {
    compare_logs(from, to);
    k = (disk[from].commit < disk[to].length -> disk[from].commit : disk[to].length);
    if
    :: !is_other && k > disk[to].commit && mem[to].role != LEADER && TERM_AT(from, k) == TERM_AT(to, k) ->
        disk[to].commit = k;
        record_commit(to)
    :: else
    fi
}

inline request_vote(p, q) {
    exchange(p, q);
    if
    :: ok && mem[p].role == CANDIDATE && disk[p].term >= disk[q].term ->
        adopt_term(q, disk[p].term);
        if
        :: disk[q].vote == 0 && MAY_SUPPORT(q, END(p)) && HAS_COMMITTED_OF(p, q) && disk[q].term > mem[q].voted_through ->
            disk[q].vote = ID(p) + 1;
            record_vote(q);
            mem[p].votes = mem[p].votes | BIT(ID(q));
            count_votes(p)
        :: else ->
            hint_commit(q, p);
            hint_commit(p, q)
        fi
    :: else
    fi
}

/* HistoryCheck: the leader's log differs from what q has committed. */
inline contradict(p, q) {
    acknowledged_writes_kept = is_split || HAS(later, q) || given_up != 0;
    assert(acknowledged_writes_kept);
    count_exemption(HAS(later & ~ahead, q), contradicted_learners, CONTRADICTED_MAX);
    if
    :: !disk[q].recovering && HAS(GROUP(q), ID(q)) && !LISTS(q, p) -> dismiss(q, p)
    :: else ->
        bystanders_left_alone = given_up == 0 || HAS(given_up, q);
        assert(bystanders_left_alone);
#ifndef AHEAD_RUNS_ON
        stop(q)
#endif
    fi
}

/* The logs of p and q match in their first k entries. */
inline accept_entry(p, q) {
    if
    :: k < disk[p].length ->
        for (i : k .. LOG_ROOM - 1) { disk[q].log[i] = 0 }
        disk[q].log[k] = disk[p].log[k];
        k++;
        disk[q].length = k
    :: else
    fi;
    mem[p].match[ID(q)] = k;
    k = (disk[p].commit < k -> disk[p].commit : k);
    disk[q].commit = (k > disk[q].commit -> k : disk[q].commit);
    mem[q].current = mem[q].current || (MAY_RETURN && disk[q].commit == disk[p].length);
    if
    :: !HAS(ahead, q) -> record_commit(q)
    :: else
    fi;
    complete_recovery(q, p)
}

inline stop_if_foreign(p, q) {
#ifndef FOREIGN_LEADER_IGNORED
    /* A sole voter stops for a leader that it does not list, even a dismissed one. A removed leader is not heard. */
    if
    :: IS_ALONE(q) && !disk[q].recovering && !LISTS(q, p) && HAS(TRUE_GROUP, ID(p)) -> stop(q)
    :: else
    fi;
#endif
    skip
}

#define LEADS_OTHER_HISTORY(p, q) (is_other && mem[p].up && mem[q].up && !disk[p].recovering \
    && !CONTRADICTS(q, p) && !IGNORES(q, p))

/* Sends the first entry that q lacks, if any, and the commit index. Entries are matched by index and term alone. */
inline replicate(p, q) {
    stop_if_foreign(p, q);
    exchange(p, q);
    no_fork_serves_beside(p, q);
    compare_logs(p, q);
    if
    :: LEADS_OTHER_HISTORY(p, q) -> contradict(p, q)
    :: ok && disk[p].term < disk[q].term -> adopt_term(p, disk[q].term)
    :: ok && disk[p].term >= disk[q].term && mem[p].role == LEADER && (!disk[q].recovering || mem[q].informed) ->
        adopt_term(q, disk[p].term);
        become_follower(q);
        k = 0;
        do
        :: k < disk[p].length && k < disk[q].length && TERM_OF(disk[p].log[k]) == TERM_OF(disk[q].log[k]) -> k++
        :: else -> break
        od;
        if
        :: k < disk[p].length && k < disk[q].commit -> contradict(p, q)
        :: else -> accept_entry(p, q)
        fi
    :: else
    fi
}
