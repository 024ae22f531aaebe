/* The arbiter's safety rules, which allow all that PairRules does. Each switch in this file plants one bug. */

#define RECORD_OF(p) records[NAME(m[p].epoch)]

/* ConfigurationTransition. A change of voters drops the arbiter. */
inline transition(configuration, entry) {
    set = VOTERS_OF(configuration);
    if
    :: KIND(entry) == SET_EPOCH && SIZE(set) == 2 -> configuration = CONFIGURATION(SUBJECT(entry), set)
    :: KIND(entry) == ADD_VOTER -> set = set | BIT(SUBJECT(entry))
    :: KIND(entry) == REMOVE -> set = set & ~BIT(SUBJECT(entry))
    :: else
    fi;
    WHEN(set != 0 && set != VOTERS_OF(configuration), configuration = set)
}

/* A member's epoch is that of its last configuration, except while it removes its peer. */
#if defined(APPLIED_EPOCH)
#define KEEPS_APPLIED_EPOCH(p) 1
#elif defined(REMOVAL_IGNORED)
#define KEEPS_APPLIED_EPOCH(p) (SIZE(VOTERS_OF(m[p].last)) == 1)
#elif defined(GROWTH_IGNORED)
#define KEEPS_APPLIED_EPOCH(p) (m[p].last == BIT(p) || SIZE(VOTERS_OF(m[p].last)) == 3)
#else
#define KEEPS_APPLIED_EPOCH(p) (m[p].last == BIT(p))
#endif

/* Follows every step. A claim ends with its epoch. */
inline derive_epoch(p) {
    m[p].last = m[p].origin; m[p].current = m[p].origin; m[p].epoch_index = 0; m[p].pending = 0;
    for (i : 1 .. m[p].length) {
        k = m[p].entries[i];
        WHEN(k == WRITE && i == m[p].applied + 1 && i <= m[p].commit, m[p].applied = i);
        WHEN(k < REJECTED || i > m[p].applied, transition(m[p].last, k));
        WHEN(i == m[p].applied, m[p].current = m[p].last);
        WHEN(k != WRITE && i > m[p].applied, m[p].pending = i);
        WHEN(KIND(k) == SET_EPOCH, m[p].epoch_index = i)
    }
    k = (KEEPS_APPLIED_EPOCH(p) -> m[p].current : m[p].last);
    m[p].epoch = (HAS(k, p) -> EPOCH_OF(k) : 0);
#ifndef CLAIM_OUTLIVES_EPOCH
    WHEN(m[p].claim != m[p].epoch || m[p].recovery, m[p].claim = 0)
#endif
}

/* A record from a backup of the arbiter may hide a claim. */
#define IS_TOO_OLD(p) (EPOCH_OF(RECORD_OF(p)) + 1 < m[p].epoch)
#define DOUBTED(p) m[p].doubted[NAME(m[p].epoch)]
#define IS_DOUBTED(p) (DOUBTED(p) != 0 && EPOCH_OF(RECORD_OF(p)) <= DOUBTED(p))
#if defined(OLD_RECORD_TRUSTED)
#define IS_ROLLED_BACK(p) IS_DOUBTED(p)
#elif defined(RESTORE_FORGOTTEN)
#define IS_ROLLED_BACK(p) IS_TOO_OLD(p)
#else
#define IS_ROLLED_BACK(p) (IS_TOO_OLD(p) || IS_DOUBTED(p))
#endif

/* It covers every name in the log, because a truncation can bring back an earlier one. */
inline notice_restore(p) {
    for (i : 0 .. m[p].length) {
        k = (i == 0 -> EPOCH_OF(m[p].origin) : (KIND(m[p].entries[i]) == SET_EPOCH -> SUBJECT(m[p].entries[i]) : 0));
        WHEN(!IS_HOLDER(p) && k > m[p].doubted[NAME(k)], m[p].doubted[NAME(k)] = k)
    }
    skip
}

/* Claim. */
#define IS_FREE(p) (STATE_OF(RECORD_OF(p)) == OPEN || STATE_OF(RECORD_OF(p)) == p)
#define IS_AHEAD(p) (EPOCH_OF(RECORD_OF(p)) > m[p].epoch)
#if defined(LATER_RECORD_IGNORED)
#define ADMITS(p) IS_FREE(p)
#elif defined(MISSING_IS_OPEN)
#define ADMITS(p) ((IS_FREE(p) && !IS_AHEAD(p)) || RECORD_OF(p) == MISSING)
#else
#define ADMITS(p) (IS_FREE(p) && !IS_AHEAD(p))
#endif

#ifdef UNFLUSHED_CLAIM
#define IS_EPOCH_DURABLE(p) 1
#else
#define IS_EPOCH_DURABLE(p) (m[p].epoch_index <= m[p].durable)
#endif

#ifdef REPLAY_CLAIMS
#define IS_SETTLED(p) (!m[p].recovery)
#else
#define IS_SETTLED(p) (!m[p].recovery && !HAS_UNAPPLIED_CHANGE(p))
#endif

#define MAY_CLAIM(p) (m[p].epoch != 0 && !IS_HOLDER(p) && IS_SETTLED(p) && IS_EPOCH_DURABLE(p) && ADMITS(p) \
    && !IS_ROLLED_BACK(p))

inline claim_record(p) {
    RECORD_OF(p) = RECORD(m[p].epoch, p);
    m[p].claim = m[p].epoch
}

/* Open. */
#ifdef OPEN_BEFORE_COMMIT
#define IS_EPOCH_COMMITTED(p) 1
#else
#define IS_EPOCH_COMMITTED(p) (m[p].epoch_index <= m[p].commit)
#endif

#define MAY_OPEN(p) (LEADS(p) && !IS_HOLDER(p) && IS_EPOCH_COMMITTED(p) && EPOCH_OF(RECORD_OF(p)) < m[p].epoch \
    && !IS_ROLLED_BACK(p))

inline open_record(p) { RECORD_OF(p) = RECORD(m[p].epoch, OPEN) }

/* Create. The leader then appends the first epoch of that name. */
inline create_record() {
    names++;
#ifdef CREATED_OPEN
    records[names] = RECORD(EPOCH(names, 0), OPEN)
#else
    records[names] = RECORD(EPOCH(names, 0), CLOSED)
#endif
}

/* Unknown outcome. A swap arrives at any later time, and its response later still, or never. */
inline send_swap(sender, state) {
    swap_from = RECORD_OF(sender); swap_to = RECORD(m[sender].epoch, state);
    swap_sender = (state == sender -> BIT(sender) : 0)
}

/* A swap is forgotten as soon as it can only fail. */
#define SWAPPED_RECORD records[NAME(EPOCH_OF(swap_to))]
#ifdef UNCONDITIONAL_SWAP
#define SWAP_MATCHES 1
#else
#define SWAP_MATCHES (SWAPPED_RECORD == swap_from)
#endif

inline forget_swap() { swap_from = 0; swap_to = 0; swap_sender = 0 }

inline deliver_swap() {
    SWAPPED_RECORD = swap_to;
    WHEN(swap_sender != 0, m[STATE_OF(swap_to)].granted = EPOCH_OF(swap_to));
    forget_swap()
}

#define IS_GRANTED(p) (m[p].granted == m[p].epoch && !m[p].recovery)

inline deliver_response(p) {
#ifdef ANY_RESULT_COUNTS
    m[p].granted = m[p].epoch;
#endif
    WHEN(IS_GRANTED(p), m[p].claim = m[p].epoch);
    m[p].granted = 0
}

/* Recovery. */
#if defined(ANYONE_REPORTS)
#define NAMES_RECORD(p) 0
#elif defined(PENDING_DROP_REPORTS)
#define NAMES_RECORD(p) (m[p].epoch != 0)
#elif defined(PENDING_ADD_REPORTS)
#define NAMES_RECORD(p) (EPOCH_OF(m[p].current) != 0)
#else
#define NAMES_RECORD(p) (m[p].epoch != 0 || EPOCH_OF(m[p].current) != 0)
#endif

#define MAY_VOUCH_FOR(p, q) (IS_HOLDER(p) || VOTERS(p) != BIT(p) + BIT(q) || !NAMES_RECORD(p))
