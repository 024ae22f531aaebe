/* Restarts, lost data, incarnations and log recovery, for one loss at a time. */

#define EXPOSES(q, p)   (!m[p].recovery && m[q].seen[p] > m[p].own)
#define IS_KNOWN(p, q)  (m[p].recovery || (m[q].seen[p] == m[p].own && !m[p].renews))
#define HAVE_MET(p, q)  (p != q && IS_KNOWN(p, q) && IS_KNOWN(q, p))

/* One direction of a probe. A run takes its incarnation once a peer has accepted the previous one. */
inline probe(p, q) {
    if
    :: EXPOSES(q, p) ->
        REQUIRE(bystanders_left_alone, HAS(stale, p));
        m[p].recovery = SURVEYING;
        become_follower(p)
    :: else -> m[p].own = m[p].own + m[p].renews; m[p].renews = 0; m[q].seen[p] = m[p].own
    fi
}

inline forget_reports(p) { m[p].reported = 0; m[p].awaited = 0; m[p].floor = 0; m[p].target = 0 }

/* The member replays from its checkpoint. At worst, the stored commit index covers all changes but the last. */
inline restart(p, keeps_commit) {
    truncate(p, m[p].durable);
    best = 0; k = 0;
    for (i : 1 .. m[p].length) { WHEN(m[p].entries[i] != WRITE, best = k; k = i) }
    m[p].commit = (keeps_commit -> MIN(m[p].commit, m[p].length) : MAX(best, m[p].checkpoint));
    m[p].applied = m[p].checkpoint; m[p].fetched = 0;
    m[p].claim = 0; m[p].granted = 0; swap_sender = swap_sender & ~BIT(p);
    for (i : 0 .. NAMES - 1) { m[p].doubted[i] = 0 }
    m[p].recovery = MIN(m[p].recovery, SURVEYING);
    forget_reports(p);
    become_follower(p)
}

#define MAY_LOSE(p) (p < 2 && losses < LOSSES_MAX && stale == 0 && m[1 - p].seen[p] == m[p].own)

/* The member founds the cluster again, and learns of its loss from a peer, whose incarnation it relearns then. */
inline wipe(p) {
    losses++; stale = BIT(p);
    m[p].term = 1; m[p].voted = 1; m[p].durable = 0; m[p].checkpoint = 0; m[p].origin = PAIR; m[p].own = 0;
    restart(p, 0)
}

#ifdef MAY_ROLL_BACK
Member copy;
byte copied;

inline copy_disk(to, from) {
    to.term = from.term; to.voted = from.voted; to.own = from.own; to.epoch = from.epoch;
    to.durable = from.durable; to.checkpoint = from.checkpoint;
    for (i : 1 .. LOG_MAX) { to.terms[i] = from.terms[i]; to.entries[i] = from.entries[i] }
    skip
}

/* Only a run after a copy needs an incarnation of its own. */
inline take_copy(p) {
    copied = BIT(p);
    restart(p, 0);
    copy_disk(copy, m[p]);
    m[p].renews = 1
}

/* A copy that its record still admits is a listed limit. */
#define COPY_RECORD records[NAME(copy.epoch)]
#ifdef ANY_COPY
#define IS_COPY_OUTDATED(p) 1
#else
#define IS_COPY_OUTDATED(p) (EPOCH_OF(COPY_RECORD) > copy.epoch || COPY_RECORD == RECORD(copy.epoch, 1 - p))
#endif

hidden Member no_copy;

inline roll_back(p) {
    losses++; stale = BIT(p); copied = 0;
    copy_disk(m[p], copy);
    copy_disk(copy, no_copy);
    restart(p, 0)
}
#endif

#define MAY_REPORT(q, p) (MAY_VOUCH_FOR(q, p) && (LEADS(q) || !HAS_UNAPPLIED_CHANGE(q)) && m[q].applied <= m[q].durable)

/*
 * RecoverySurvey awaits the peer, and every voter that a report names. A sole voter has nobody to recover from. The
 * leader keeps its match index here, because a late acknowledgement can restore it.
 */
inline ask_status(p, q) {
    adopt_term(p, m[q].term);
    m[p].reported = m[p].reported | BIT(q);
    m[p].awaited = m[p].awaited | (BIT(1 - p) | VOTERS(q) | VOTERS_OF(m[q].last)) & ~BIT(p);
    WHEN(HAS(m[p].awaited, q), m[p].floor = MAX(m[p].floor, END(q)));
    WHEN(LEADS(q) && m[q].term == m[p].term, m[p].target = m[q].length + 1);
    if
    :: (m[p].recovery == SURVEYING && (m[p].awaited & ~m[p].reported) == 0
        && VOTERS(q) != BIT(p) && m[q].last != BIT(p)) -> m[p].recovery = INFORMED; m[p].voted = 1
    :: else
    fi
}

#define HAS_CAUGHT_UP(p) (m[p].recovery == INFORMED && m[p].origin == FIRST_CONFIGURATION \
    && m[p].applied <= m[p].durable && m[p].terms[m[p].applied] == m[p].term \
    && (LEADS(p) || (m[p].target != 0 && m[p].applied + 1 >= m[p].target)))

inline complete_recovery(p) {
    m[p].recovery = 0; m[p].renews = 0; m[p].own = m[1 - p].seen[p] + 1; stale = 0;
    forget_reports(p)
}
