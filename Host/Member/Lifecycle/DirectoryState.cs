using ActorEtcd.Members;
using ActorEtcd.Raft.Recovery;

namespace ActorEtcd.Host.Member.Lifecycle;

/// <summary>What <see cref="DirectoryInspector"/> found in a data directory.</summary>
/// <param name="Condition">The verdict.</param>
/// <param name="Fault">What is wrong, naming the file; empty if nothing is.</param>
internal sealed record DirectoryState(DirectoryCondition Condition, string Fault = "")
{
    /// <summary>The cluster that the files name, if any does.</summary>
    public ulong? ClusterId { get; init; }

    /// <summary>The member that the metadata names, or else the WAL; none if both are gone.</summary>
    public MemberId Self { get; init; }

    /// <summary>The member's name in the metadata.</summary>
    public string? Name { get; init; }

    /// <summary>The member list on disk; null if it is missing or corrupt.</summary>
    public MemberTable? Known { get; init; }

    /// <summary>The WAL is missing or is not this member's, so the fault may be only a wrong <c>--wal-dir</c>.</summary>
    public bool MayHaveWalElsewhere { get; init; }

    /// <summary>In a corrupt directory, the files that a mistaken start of etcd has renamed.</summary>
    public IReadOnlyList<string> RenamedByEtcd { get; init; } = [];

    /// <summary>The log is intact and not empty.</summary>
    public bool HasEntries { get; init; }

    /// <summary>That of an intact log.</summary>
    public long CommitIndex { get; init; }

    /// <summary>The member receives its log from the leader, and is no member at the end of what it has.</summary>
    public bool LogLacksSelf { get; init; }

    /// <summary>Null unless the log is intact and makes this member the only voter.</summary>
    public SoleVoterLog? SoleVoter { get; init; }

    /// <summary>Null if the file is missing, corrupt or of another directory.</summary>
    public IncarnationTable? Incarnations { get; init; }

    /// <summary>The directory is marked as <see cref="IncarnationStatus.Forked"/>.</summary>
    public bool IsForked { get; init; }

    /// <summary>An earlier log recovery has not finished.</summary>
    public bool HasLostLog { get; init; }

    /// <summary>See <see cref="Persistence.DataDir.DataDirMetadata.MemberIdsWhenForced"/>.</summary>
    public int MemberIdsWhenForced { get; init; }

    /// <summary>
    /// The only member, which has never served and needs no peer to do so. A member in log recovery can have the same
    /// member list, but does not serve.
    /// </summary>
    public bool IsNewClusterOfOne => !HasLostLog && Known is { Members.Count: 1 } && HasNeverServed;

    /// <summary>A member publishes its name when it first has a quorum.</summary>
    public bool HasNeverServed => Known?.Find(Self) is { Name.Length: 0 };

    /// <summary>Once started from this directory, the member serves without hearing from any peer.</summary>
    public bool ServesAlone =>
        SoleVoter is not null && !HasLostLog && Condition is DirectoryCondition.Intact or DirectoryCondition.Repairable;

    /// <summary>The directory knows of no other member, present or removed.</summary>
    public bool WasAlwaysAlone =>
        !HasLostLog && Known is { } known && ForcedStartCheck.MemberIdsOf(known) == 1 && known.Find(Self) is not null;
}

/// <summary>The states of a data directory that start-up distinguishes.</summary>
internal enum DirectoryCondition
{
    /// <summary>No sign that a member ever ran here.</summary>
    Empty,

    /// <summary>No data and no metadata, but other files of a member: a join was interrupted, or the rest was deleted.</summary>
    Remnants,

    Intact,

    /// <summary>The log is intact but a segment is not. Any one peer may have its records.</summary>
    Repairable,

    /// <summary>Files are missing or corrupt, or do not fit together.</summary>
    Corrupt,

    /// <summary>Holds intact data that is not this member's. Only the operator knows which data is wanted.</summary>
    Foreign,
}
