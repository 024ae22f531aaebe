/*
 * EarlyCommit, and reads that a follower confirms. Unlike other messages, an announcement stays under way, with its
 * entry, for any time. A new ticket of the receiver makes it void.
 */

hidden int reads_are_current;

#define HAS_OPENED(p) (mem[p].role == LEADER && TERM_AT(p, disk[p].commit) == disk[p].term)
#define CONFIRMS(q, p) (p != q && HAS_OPENED(p) && mem[q].up && !disk[q].recovering && disk[q].term == disk[p].term \
    && IS_QUORUM(BIT(ID(p)) | BIT(ID(q)), GROUP(p)))
#define MAY_TELL(p, q) (CONFIRMS(q, p) && SIZE(GROUP(p)) == 3 && GROUP(p) == NEXT_GROUP(p) && !disk[p].recovering \
    && mem[p].match[ID(q)] >= disk[p].commit && disk[p].commit < disk[p].length && mem[q].letter == 0)

inline announce(p, q) {
    exchange(p, q);
    if
    :: ok && CONFIRMS(q, p) ->
        mem[p].announced = disk[p].commit + 1;
        mem[q].letter = disk[p].log[disk[p].commit];
        mem[q].letter_after = disk[p].commit
    :: else
    fi
}

#ifdef ANNOUNCEMENT_OUTLIVES_TERM
#define IS_IN_TERM(q) 1
#else
#define IS_IN_TERM(q) (disk[q].term == TERM_OF(mem[q].letter))
#endif

inline commit_early(q) {
    k = mem[q].letter_after;
    if
    :: (IS_IN_TERM(q) && !disk[q].recovering && TERM_AT(q, k) == TERM_OF(mem[q].letter) && disk[q].commit <= k
        && (disk[q].length == k || disk[q].log[k] == mem[q].letter)) ->
        disk[q].log[k] = mem[q].letter;
        disk[q].length = (disk[q].length > k -> disk[q].length : k + 1);
        disk[q].commit = k + 1;
        record_commit(q)
    :: else
    fi;
    change_ticket(q)
}

inline read_at_follower(p, q) {
    exchange(p, q);
    reads_are_current = !ok || !CONFIRMS(q, p) || disk[p].commit >= committed_length;
#ifndef READ_IGNORES_ANNOUNCEMENTS
    reads_are_current = reads_are_current || mem[p].announced >= committed_length;
#endif
    assert(reads_are_current)
}
