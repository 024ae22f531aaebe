/* The defaults of the bounds, and of what the operator may do. run.sh overrides them for each scenario. */

#ifndef VOTERS
#define VOTERS 3  /* the founding members */
#endif
#ifndef IDS
#define IDS VOTERS  /* all members, up to five */
#endif
#ifndef TERM_MAX
#define TERM_MAX 3
#endif
#ifndef LOG_MAX
#define LOG_MAX 3  /* entries, of which the first founds the cluster */
#endif
#ifndef WRITES_MAX
#define WRITES_MAX 1  /* besides the entry that opens each term */
#endif
#ifndef ACTIONS_MAX
#define ACTIONS_MAX 1  /* restarts, copies and mistakes */
#endif
#ifndef CHANGES_MAX
#define CHANGES_MAX 0  /* membership changes */
#endif
#ifndef LOSSES_MAX
#define LOSSES_MAX 1  /* members without their data at one time; above 1, they may be a quorum */
#endif
#ifndef CANDIDATES
#define CANDIDATES 31  /* the members that may campaign before the faults stop, as a bit mask */
#endif
#ifndef VICTIMS
#define VICTIMS 31  /* the members that may lose data */
#endif
#ifndef COPIED
#define COPIED 31  /* the members that may be copied; if that is not all, the others are the ones to be wiped */
#endif
#ifndef COPIES
#define COPIES 1  /* 1, or VOTERS to put all copies back at once */
#endif
#ifndef LIVENESS
#define LIVENESS 1
#endif
#ifndef LOSS_AFTER_CHANGE
#define LOSS_AFTER_CHANGE 1
#endif
#ifndef DEAD_LEARNER
#define DEAD_LEARNER 0  /* a learner is listed that never starts */
#endif
#ifndef MAY_ANNOUNCE
#define MAY_ANNOUNCE 0
#endif
#ifndef MAY_RESTART
#define MAY_RESTART 0
#endif
#ifndef MAY_WIPE
#define MAY_WIPE 0
#endif
#ifndef MAY_WIPE_UNNOTICED
#define MAY_WIPE_UNNOTICED 0  /* start-up reaches no peer */
#endif
#ifndef MAY_ROLL_BACK
#define MAY_ROLL_BACK 0
#endif
#ifndef MAY_FORK
#define MAY_FORK 0  /* a rollback that only one other voter can notice, which is a listed case */
#endif
#ifndef MAY_MOVE
#define MAY_MOVE 0
#endif
#ifndef MAY_CLONE
#define MAY_CLONE MAY_MOVE
#endif
#ifndef MAY_FORCE
#define MAY_FORCE 0
#endif
#ifndef FLAG_LEFT_ON
#define FLAG_LEFT_ON 0  /* the first member has had --force-new-cluster since before it had a peer */
#endif
#ifndef MAY_FORCE_FORK
#define MAY_FORCE_FORK 0  /* the flag is given to a first member that has lost its data, while the others run */
#endif
#ifndef MAY_RETURN
#define MAY_RETURN 0  /* the founders go back to copies, and a member that was added since returns */
#endif
#ifndef MAY_SWAP
#define MAY_SWAP 0  /* the founders go back to copies, and the last one later gets its given-up disk again */
#endif
#ifndef MAY_REMOVE
#define MAY_REMOVE 0
#endif
#ifndef MAY_LEARN
#define MAY_LEARN 0  /* a member gets the log before it is a voter */
#endif

/* How often the search may use each exemption. */
#ifndef STRANDED_MAX
#define STRANDED_MAX 0  /* no liveness, because only a learner has the newest entries */
#endif
#ifndef CONTRADICTED_MAX
#define CONTRADICTED_MAX 0  /* a leader contradicts a learner whose given-up entries were not yet committed */
#endif

/* Planted bugs: each takes one rule out of the protocol. Together they are release 0.2.0, whose recovery needed no rules beyond its quorum. */
#ifdef RELEASE_0_2
#define ANY_PROCESS_ADMITTED
#define RUNS_SHARE_INCARNATION
#define RECOVERY_NEEDS_QUORUM
#define RECOVERY_WAITS_FOR_LEARNERS
#define ACKS_AFTER_QUORUM
#define REPORTS_OUTLIVE_LOSS
#define PENDING_CHANGE_IGNORED
#define COMMIT_PASSES_CHANGE
#define HISTORIES_UNCOMPARED
#define RECOVERING_COUNTS
#define CHECK_OUTLIVES_LIST
#endif
