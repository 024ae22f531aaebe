using System.Collections.Immutable;
using ActorEtcd.Apply;
using ActorEtcd.Log;
using ActorEtcd.Members;
using ActorEtcd.Nodes;
using ActorEtcd.Persistence.DataDir;

namespace ActorEtcd.Host.Member.Lifecycle;

/// <summary>The result of start-up: a locked data directory, ready to be opened, and the identity of its member.</summary>
/// <param name="Directory">Locked until this object is disposed.</param>
/// <param name="Self">This member's id.</param>
/// <param name="Members">The members file at start-up.</param>
/// <param name="IsNew">The member runs for the first time.</param>
internal sealed record MemberStart(DataDirectory Directory, MemberId Self, MembersFile Members, bool IsNew) : IDisposable
{
    public ulong ClusterId => Members.First.ClusterId;

    public MemberTable Known => Members.Known;

    /// <summary>That of the log at start-up, for peers that ask before the node has read it.</summary>
    public long CommitIndex { get; init; }

    /// <summary>The member receives the beginning of the log from the leader.</summary>
    public bool HasJoined => Members.HasJoined;

    /// <summary>The replicated state before the first log entry.</summary>
    public ReplicatedState State => new(MemberTable.Of(ClusterId, []), [], []);

    /// <summary>The Raft configuration before the first log entry.</summary>
    public RaftConfiguration Configuration { get; } = RaftConfiguration.Empty;

    /// <summary>The entries that an empty log begins with.</summary>
    public ImmutableArray<LogEntry> Entries => HasJoined ? [] : InitialLog.EntriesOf(Members.First.Members.Values);

    /// <summary>The members to recover the log from; null unless log recovery is pending now.</summary>
    public RaftConfiguration? LostLogGroup => Directory.HasLostLog
        ? new RaftConfiguration(
            [.. Known.Voters.Select(static member => member.Id)],
            [.. Known.Members.Values.Where(static member => member.IsLearner).Select(static member => member.Id)])
        : null;

    /// <summary>
    /// Whether <c>--force-new-cluster</c> would decide anything. It does not for an empty directory, nor if it was left on at a member
    /// that has never had a peer: those start as without the flag.
    /// </summary>
    public bool HasHistoryToForce { get; init; }

    /// <summary>Where this start moved the previous data, if it did.</summary>
    public string? QuarantinePath { get; init; }

    public void Dispose() => Directory.Dispose();
}
