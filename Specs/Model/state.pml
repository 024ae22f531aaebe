/* The state of the model. A process is a member's id plus one disk; the last process is a second one for some member. */

#define CLONE       IDS
#define PROCESSES   (IDS + 1)
#define FOUNDERS    ((1 << VOTERS) - 1)

/* Settling needs room for the no-ops of its own elections. */
#define LOG_ROOM    (LOG_MAX + 3)
#define TERM_ROOM   (TERM_MAX + 6)

#define FOLLOWER    0
#define CANDIDATE   1
#define LEADER      2

/* Sets of members are bit masks. */
#define BIT(id)         (1 << (id))
#define HAS(set, id)    (((set) >> (id)) & 1)
#define SIZE(set)       (HAS(set, 0) + HAS(set, 1) + HAS(set, 2) + HAS(set, 3) + HAS(set, 4))
#define IS_QUORUM(set, voters)  (2 * SIZE((set) & (voters)) > SIZE(voters))

/* An incarnation is packed into a number, which is 0 if none is known. */
#define INCARNATION(directory, recoveries, starts, nonce)  ((directory) * 2048 + (recoveries) * 256 + (starts) * 16 + (nonce))
#define DIRECTORY(i)    ((i) / 2048)
#define RECOVERIES(i)   ((i) / 256 % 8)
#define STARTS(i)       ((i) / 16 % 16)
#define NEXT_RUN(i, nonce)  INCARNATION(DIRECTORY(i), RECOVERIES(i), STARTS(i) + 1, nonce)
#define FOLLOWS(i, earlier) (RECOVERIES(i) > RECOVERIES(earlier) || (i) == (earlier) \
    || (RECOVERIES(i) == RECOVERIES(earlier) && DIRECTORY(i) == DIRECTORY(earlier) && STARTS(i) > STARTS(earlier)))

/* Whether the disk of p is known not to continue a run. Its lineage has the nonces of three earlier ones. */
#define KEEPS_LINEAGE       (MAY_FORK && MAY_RESTART)
#if KEEPS_LINEAGE && !defined(RUNS_ONLY_COUNTED)
#define RUNS_SINCE(p, i)    (RECOVERIES(disk[p].own) == RECOVERIES(i) -> STARTS(disk[p].own) - STARTS(i) : 0)
#define NONCE_AT(p, runs)   ((runs) > 0 && (runs) < 4 -> (disk[p].lineage >> (4 * (runs) - 4)) % 16 : 0)
#define EXCLUDES(p, i)      (!FOLLOWS(disk[p].own, i) || (NONCE_AT(p, RUNS_SINCE(p, i)) != 0 && NONCE_AT(p, RUNS_SINCE(p, i)) != (i) % 16))
#else
#define EXCLUDES(p, i)      (!FOLLOWS(disk[p].own, i))
#endif

/* An entry is its term and the voters after it. Every entry stands for a write, so two at one index would share a revision. */
#define ENTRY(term, voters) ((term) * 32 + (voters))
#define TERM_OF(entry)      ((entry) / 32 % 32)
#define NONCE_UNIT          1024    /* above that is the nonce of the leader's run, kept only where a history is given up */
#define VOTERS_OF(entry)    ((entry) % 32)

typedef Disk {
    byte term;
    byte vote;              /* a member's id plus one */
    byte length;
    byte commit;            /* committed entries are applied at once */
    short log[LOG_ROOM];
    short own;              /* this member's incarnation */
    short lineage;
    short seen[IDS];        /* the latest of each peer */
    byte dismissed;         /* the unlisted peers that it ignores */
    bit recovering;
    bit unconfirmed         /* release 0.2.0 only */
};

typedef Memory {
    bit up;
    bit renewed;            /* this run has taken its own incarnation */
    bit informed;           /* recovery: the reports suffice */
    bit current;            /* this run has committed all that a leader had; kept only with MAY_RETURN */
    byte role;
    byte votes;
    byte match[IDS];
    byte holders;           /* the ids for which this process is connected to the clone */
#if MAY_ANNOUNCE
    byte announced;
    short letter;           /* the announced entry that is on its way here */
    byte letter_after;
#endif

    /* Recovery: the peers' reports, and what follows from them. */
    byte reported;
    byte lost;
    byte ends[IDS];         /* where each log ends */
    byte next[IDS];         /* the voters after each log's last entry */
    byte group;
    byte group_index;
    byte floor;
    byte voted_through;
    byte target
};

Disk disk[PROCESSES];
Memory mem[PROCESSES];
byte clone_id;
Disk copy[COPIES];

/* What really happened; no process reads it. */
short committed[LOG_ROOM];
byte committed_length;
short led_terms;
byte stale;                 /* the processes whose disks lack what their members had stored */
short lost_run;             /* the incarnation that a rollback has lost; kept only with the lineage */
byte forked;                /* the stale ones that take themselves for the only voter */
byte ahead;                 /* the learners that have committed entries which the operator has given up */
byte later;                 /* the learners that have such entries, committed or not */
byte given_up;              /* the members whose disks are from a history which the operator has given up */
bit is_put_back;            /* copies were put back that may use a term again */
bit is_split;               /* a stale member has voted, so there may be two histories */
byte gone;                  /* the members that never run again */
byte informed[IDS];        /* the peers that have met a member since it last started, grew the cluster or was copied */

#define ID(p)           ((p) == CLONE -> clone_id : (p))
#define VOTERS_AT(p, i) ((i) == 0 -> 0 : VOTERS_OF(disk[p].log[(i) - 1]))
#define TERM_AT(p, i)   ((i) == 0 -> 0 : TERM_OF(disk[p].log[(i) - 1]))
#define GROUP(p)        VOTERS_AT(p, disk[p].commit)
#define NEXT_GROUP(p)   VOTERS_AT(p, disk[p].length)
#define TRUE_GROUP      VOTERS_OF(committed[committed_length - 1])
#define HAS_DATA(p)     (disk[p].length > 1)
#define LISTS(p, q)     HAS(GROUP(p) | NEXT_GROUP(p), ID(q))
#define BOTH_COMMITTED(p, q) (disk[p].commit < disk[q].commit -> disk[p].commit : disk[q].commit)
#define IS_ALONE(p)     (GROUP(p) == BIT(ID(p)))

/* The end of a log as one number, so that the greater is the more up to date. */
#define END(p)          (TERM_AT(p, disk[p].length) * 16 + disk[p].length)

/* Scratch variables of single steps. */
hidden int i, j, k, ok, set, sound, best, voters;
hidden Disk no_disk;

inline copy_disk(to, from) {
    to.term = from.term; to.vote = from.vote; to.length = from.length; to.commit = from.commit; to.lineage = from.lineage;
    to.own = from.own; to.dismissed = from.dismissed; to.recovering = from.recovering; to.unconfirmed = from.unconfirmed;
    for (i : 0 .. LOG_ROOM - 1) { to.log[i] = from.log[i] }
    for (i : 0 .. IDS - 1) { to.seen[i] = from.seen[i] }
    skip
}

inline change_ticket(member) {
#if MAY_ANNOUNCE
    mem[member].letter = 0; mem[member].letter_after = 0;
#endif
    skip
}

inline become_follower(p) {
#if MAY_ANNOUNCE
    mem[p].announced = 0;
#endif
    mem[p].role = FOLLOWER; mem[p].votes = 0;
    for (i : 0 .. IDS - 1) { mem[p].match[i] = 0 }
    skip
}

inline forget_reports(p) {
    mem[p].informed = 0; mem[p].reported = 0; mem[p].lost = 0; mem[p].group = 0; mem[p].group_index = 0;
    mem[p].floor = 0; mem[p].voted_through = 0; mem[p].target = 0;
    for (i : 0 .. IDS - 1) { mem[p].ends[i] = 0; mem[p].next[i] = 0 }
    skip
}

inline stop(p) {
    mem[p].up = 0; mem[p].renewed = 0; mem[p].holders = 0; mem[p].current = 0;
    change_ticket(p);
    become_follower(p);
    forget_reports(p)
}
