using ActorEtcd.Log;
using ActorEtcd.Raft.Health;
using ActorEtcd.Raft.Recovery;

namespace ActorEtcd.Raft;

/// <summary>State that exists only while this member is the leader.</summary>
internal sealed class Leadership
{
    private Progress[] _members = [];

    /// <summary>The index of the empty entry that opened the term. Reads wait until it is committed.</summary>
    public required long TermStartIndex { get; init; }

    /// <summary>The newest entry that may change users or roles. The term's first stands for all before it.</summary>
    public long UsersChangedAt { get; set; }

    public ReadRounds Reads { get; } = new();

    public CommitPace Pace { get; } = new();

    /// <summary>
    /// The newest configuration change that may be in the log and not applied. Invariant: no other change is
    /// appended before it is applied.
    /// </summary>
    public required long PendingConfigurationIndex { get; set; }

    /// <summary>
    /// The index of the change that is not applied yet, or 0. No later entry is committed until it is. Otherwise a sole
    /// voter that adds a second one could commit later writes alone. If it then lost its disk, its
    /// <see cref="LogRecovery"/> would rely on the new voter, which lacks them.
    /// </summary>
    public long CommitLimit { get; set; }

    /// <summary>The highest durable index announced to any follower; see <see cref="EarlyCommit"/>.</summary>
    public long Announced { get; set; }

    /// <summary>
    /// The last command that is not announced. The leader renews leases and checks permissions without a barrier, so it
    /// must be the first to learn that a lease or a permission has ended.
    /// </summary>
    public long LastControlIndex { get; set; }

    /// <summary>See <see cref="LogRetention.Request"/>.</summary>
    public TimeSpan NextLogReadAt { get; set; }

    public Placement Placement { get; } = new();

    /// <summary>
    /// The end of the grace period after the election or CPU starvation, during which silence of peers or disk is
    /// ignored. It is renewed only after a quorum was heard, or a permanently starved leader would never step down.
    /// </summary>
    public TimeSpan GraceUntil { get; set; }

    /// <summary>Whether the last check had heard from a quorum.</summary>
    public bool HeardQuorum { get; set; } = true;

    public IReadOnlyList<Progress> Members => _members;

    public Progress? Find(MemberId id)
    {
        foreach (var progress in _members)
        {
            if (progress.Id == id)
            {
                return progress;
            }
        }

        return null;
    }

    /// <summary>Keeps what is known of members that stay, and starts afresh with new ones.</summary>
    public void Follow(RaftConfiguration configuration, MemberId self, long lastIndex, TimeSpan now)
    {
        var members = configuration.Members;
        if (!members.Contains(self))
        {
            members = [.. members.Add(self).Order()];
        }

        _members = [.. members.Select(id => Find(id) ?? new Progress(id) { Next = lastIndex + 1, AddedAt = now, HeardAt = now })];
    }
}
