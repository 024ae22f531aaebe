/* Two voters and an arbiter, for the model checker Spin. No step depends on time, so any suspicion may be false. */

#include "state.pml"
#include "rules.pml"
#include "safety.pml"
#include "raft.pml"
#include "recovery.pml"

/* Member 0 leads, all have met, and the record is open. */
inline found() {
    for (a : 0 .. IDS - 1) {
        m[a].term = 1; m[a].voted = 1; m[a].terms[0] = 1; m[a].origin = FIRST_CONFIGURATION; m[a].own = 1;
        for (i : 0 .. IDS - 1) { m[a].seen[i] = 1 }
        derive_epoch(a)
    }
    m[0].role = LEADER; led_terms = BIT(1); newest_term = 1; committed_terms[0] = 1;
    records[0] = RECORD(1, OPEN)
}

/* Also clears what no later step reads, so that equal states are stored once. */
inline end_step() {
    do
    :: derive_epoch(p);
        WHEN(LEADS(p) && !HAS(VOTERS(p), p), become_follower(p));
        WHEN(m[p].fetched <= m[p].commit, m[p].fetched = 0);
        for (i : 0 .. IDS - 1) { WHEN(m[p].match[i] <= m[p].commit, m[p].match[i] = 0) }
        WHEN(p == q, break);
        p = q
    od;
    WHEN(!SWAP_MATCHES, forget_swap());
    p = 0; q = 0
}

#define CHOOSE(x) if :: x = 0 :: x = 1 :: IDS > 2 -> x = 2 fi
#define STEP(guard, effect) :: d_step { guard -> printf(#effect); printf(" with p=%d q=%d\n", p, q); effect }
#define LOCAL(guard, effect) STEP(p == q && guard, effect)
#define REACHES(p, q) (HAVE_MET(p, q) && m[p].term >= m[q].term && m[q].recovery != SURVEYING)

active proctype pair() {
    byte p, q;
    d_step { found() }
    do
    :: d_step { for (a : 0 .. IDS - 1) { check_member(a) } skip }
    :: atomic {
        CHOOSE(p); CHOOSE(q);
        if
        LOCAL(MAY_CLAIM(p), claim_record(p))
        LOCAL(MAY_OPEN(p), open_record(p))
        LOCAL(MAY_CHANGE(p) && m[p].epoch != 0, propose(p, SET_EPOCH + m[p].epoch + 1))

        LOCAL(MAY_CAMPAIGN(p) && m[p].term < TERM_MAX, campaign(p))
        STEP(m[p].role == CANDIDATE && HAS(VOTERS(p) & ~m[p].votes, q) && REACHES(p, q), request_vote(p, q))
        LOCAL(m[p].role == CANDIDATE && IS_QUORUM(p, m[p].votes), win(p))
        LOCAL(MAY_WRITE(p), propose(p, WRITE))
        STEP(LEADS(p) && REACHES(p, q), replicate(p, q, 1))
        STEP(LEADS(p) && REACHES(p, q) && END(p) != END(q), replicate(p, q, 0))
        LOCAL(LEADS(p) && m[p].commit < m[p].length, count_replicas(p))
        LOCAL(m[p].durable < m[p].length, m[p].durable++)
        LOCAL(HAS_UNAPPLIED_CHANGE(p), m[p].applied++)
        LOCAL(HAS(RESTARTED, p), restart(p, 0))
        LOCAL(HAS(RESTARTED, p) && m[p].commit > m[p].checkpoint, restart(p, 1))
#ifdef CHECKPOINTS
        LOCAL(m[p].applied > m[p].checkpoint, save_checkpoint(p))
        LOCAL(m[p].fetched != 0 && m[p].role == FOLLOWER, install_checkpoint(p))
#endif
#ifdef LATE_SWAPS
        LOCAL(swap_to == 0 && MAY_CLAIM(p), send_swap(p, p))
        LOCAL(swap_to == 0 && MAY_OPEN(p), send_swap(p, OPEN))
        LOCAL(p == 0 && swap_to != 0, deliver_swap())
        LOCAL(m[p].granted != 0, deliver_response(p))
#endif
#ifdef MAY_DELETE
        LOCAL(p <= names && records[p] != MISSING, records[p] = MISSING)
#endif
#ifdef RECREATED
        LOCAL(p == 0 && records[0] == MISSING, records[0] = RECORD(0, CLOSED))
#endif
#ifdef MAY_RESTORE
        LOCAL(p == 0, records[0] = RECORD(1, OPEN))
#endif
#ifdef MAY_RESTORE_OLD
        LOCAL(p == 0 && EPOCH_OF(m[1].current) >= 3, records[0] = RECORD(1, OPEN))
#endif
#ifdef MAY_RESTORE_NOTICED
        LOCAL(p == 0, records[0] = RECORD(1, OPEN); notice_restore(0); notice_restore(1))
#endif
#ifdef MAY_CREATE
        LOCAL(MAY_CHANGE(p) && SIZE(VOTERS(p)) == 2 && names < NAMES - 1,
            create_record(); propose(p, SET_EPOCH + EPOCH(names, 1)))
#endif
#ifdef MAY_DROP
        LOCAL(MAY_CHANGE(p) && m[p].epoch != 0, propose(p, SET_EPOCH))
#endif
#ifdef MAY_REMOVE
        STEP(MAY_CHANGE(p) && HAS(VOTERS(p), q) && VOTERS(p) != BIT(q), propose(p, REMOVE + q))
#endif
#ifdef MAY_PROMOTE
        LOCAL(MAY_CHANGE(p) && !HAS(VOTERS(p), 2), propose(p, ADD_VOTER + 2))
#endif
#ifdef MAY_REJECT
        LOCAL(MAY_CHANGE(p), propose(p, REJECTED + ADD_VOTER + 2))
#endif
#ifdef MAY_CHANGE_LEARNER
        LOCAL(MAY_CHANGE(p) && !HAS(VOTERS(p), 2), propose(p, REMOVE + 2))
#endif
#ifdef MAY_WIPE
        LOCAL(MAY_LOSE(p), wipe(p))
#endif
#ifdef MAY_ROLL_BACK
        LOCAL(MAY_LOSE(p) && copied == 0 && m[p].durable == m[p].length, take_copy(p))
        LOCAL(MAY_LOSE(p) && HAS(copied, p) && !m[p].renews && IS_COPY_OUTDATED(p), roll_back(p))
#endif
#if defined(MAY_WIPE) || defined(MAY_ROLL_BACK)
        STEP(p != q && !IS_KNOWN(p, q) && !m[q].recovery, probe(p, q))
        STEP(m[p].recovery && HAVE_MET(p, q) && MAY_REPORT(q, p), ask_status(p, q))
        LOCAL(HAS_CAUGHT_UP(p), complete_recovery(p))
#endif

        /* Without this, a choice that allows no step would be stored as a state. */
        :: else -> p = 0; q = 0; goto done
        fi;
        d_step { end_step() }
done:   skip
    }
    od
}
