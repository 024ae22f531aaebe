/* The bounds and the state. Members 0 and 1 are the pair. A switch that a scenario does not name is off. */

#ifndef IDS
#define IDS 2  /* 3 adds a learner */
#endif
#ifndef TERM_MAX
#define TERM_MAX 2
#endif
#ifndef LOG_MAX
#define LOG_MAX 2  /* entries after the first checkpoint, up to six */
#endif
#ifndef FIRST_EPOCH
#define FIRST_EPOCH 1  /* 0 begins without an arbiter */
#endif
#ifndef LOSSES_MAX
#define LOSSES_MAX 1  /* wipes and rollbacks, one after another */
#endif
#ifndef RESTARTED
#define RESTARTED 3  /* the members that may restart, any number of times, as a bit mask */
#endif

#define BIT(id)         (1 << (id))
#define HAS(set, id)    (((set) >> (id)) & 1)
#define SIZE(set)       (HAS(set, 0) + HAS(set, 1) + HAS(set, 2))
#define MIN(a, b)       ((a) < (b) -> (a) : (b))
#define MAX(a, b)       ((a) > (b) -> (a) : (b))
#define WHEN(condition, effect) if :: condition -> effect :: else fi

/* An epoch is a record's name and a number, or 0 without an arbiter. */
#define NAMES               3
#define EPOCH(name, number) ((name) * 8 + (number))
#define NAME(epoch)         ((epoch) / 8)

#define CONFIGURATION(epoch, voters) ((epoch) * 8 + (voters))
#define EPOCH_OF(packed)    ((packed) / 8)
#define VOTERS_OF(packed)   ((packed) % 8)
#define PAIR                3
#define FIRST_CONFIGURATION CONFIGURATION(FIRST_EPOCH, PAIR)

/* The state of a record is its holder's id, or one of these. No value returns, so it stands for the version. */
#define OPEN                3
#define CLOSED              4
#define MISSING             255
#define RECORD(epoch, state) ((epoch) * 8 + (state))
#define STATE_OF(record)    ((record) % 8)

/* An entry is a kind plus an epoch or an id. Only its apply shows that the member list rejects a change. */
#define WRITE       0
#define SET_EPOCH   32
#define ADD_VOTER   64
#define REMOVE      96
#define REJECTED    128
#define KIND(entry)     ((entry) & 96)
#define SUBJECT(entry)  ((entry) & 31)

#define FOLLOWER    0
#define CANDIDATE   1
#define LEADER      2

/* The phases of a log recovery. */
#define SURVEYING   1
#define INFORMED    2

typedef Member {
    byte term, voted;
    byte terms[LOG_MAX + 1], entries[LOG_MAX + 1];
    byte length, durable, commit, applied, checkpoint;
    byte fetched;           /* the index of a checkpoint that is not installed yet */
    byte origin;            /* the configuration at index 0, which a wiped member lacks */
    byte role, votes, match[IDS];

    byte own, seen[IDS];    /* incarnations, as rising numbers; 0 is an emptied directory */
    byte renews;            /* this run has yet to take its incarnation */
    byte recovery, reported, awaited, floor, target;

    byte claim;             /* the epoch that it holds */
    byte granted;           /* the epoch of a successful claim whose response is under way */
    byte doubted[NAMES];    /* its last epoch of each name when it noticed that the arbiter had gone back */

    /* These follow from the log. */
    byte current, last;     /* the applied configuration, and the last one */
    byte pending;           /* the index of the last change that is not applied */
    byte epoch, epoch_index
};

Member m[IDS];
byte records[NAMES], names;

/* A swap that is under way, and the set with its sender while that process lives. */
byte swap_from, swap_to, swap_sender;

/* What really happened. It is also the content of every checkpoint. */
byte committed_terms[LOG_MAX + 1], committed_entries[LOG_MAX + 1], committed_length;
byte led_terms, newest_term;
byte stale, losses;

/* Scratch variables of single steps. */
hidden int a, i, k, ok, set, best;

#define VOTERS(p)   VOTERS_OF(m[p].current)
#define END(p)      (m[p].terms[m[p].length] * 8 + m[p].length)
#define LEADS(p)    (m[p].role == LEADER)
#define IS_HOLDER(p) (m[p].claim != 0)
#define IS_QUORUM(p, set) (IS_HOLDER(p) -> HAS(set, p) : 2 * SIZE((set) & VOTERS(p)) > SIZE(VOTERS(p)))

/* Writes are applied as soon as they can be, so only a change holds the applied index back. */
#define HAS_UNAPPLIED_CHANGE(p) (m[p].applied < m[p].commit)
