using System.Collections.Immutable;
using ActorEtcd.Apply;
using ActorEtcd.Log;
using ActorEtcd.Members;

namespace ActorEtcd.Host.Member.Import;

/// <summary>The initial contents of an imported data directory.</summary>
internal sealed record MemberSeed
{
    public required MemberId Self { get; init; }

    public required string Name { get; init; }

    /// <summary>The state after all committed entries.</summary>
    public required Applier Applier { get; init; }

    public required MemberTable Members { get; init; }

    public required RaftConfiguration Configuration { get; init; }

    /// <summary>The log position of the first checkpoint.</summary>
    public required long Index { get; init; }

    public required long Term { get; init; }

    /// <summary>The member's term, and its vote in that term.</summary>
    public required long CurrentTerm { get; init; }

    public MemberId Vote { get; init; }

    /// <summary>The entries after the checkpoint.</summary>
    public ImmutableArray<LogEntry> Uncommitted { get; init; } = [];

    /// <summary>If positive, the revision is raised by this much and marked compacted.</summary>
    public long RevisionBump { get; init; }

    /// <summary>Whether the index of the v2 store is final, so that only the revision is raised.</summary>
    public bool IsV2Bumped { get; init; }

    /// <summary>Whether the state is a past one, after which its leases may have been renewed.</summary>
    public bool RestartsLeases { get; init; }

    /// <summary>A member of a new cluster. As in etcd, its log starts in term 1 after one entry for each member.</summary>
    public static MemberSeed OfNewCluster(
        MemberId self, string name, MemberTable members, Applier applier, long revisionBump) => new()
        {
            Self = self,
            Name = name,
            Applier = applier,
            Members = members with { ClusterId = RestoredClusterId.Of(members.ClusterId, applier, revisionBump) },
            RevisionBump = revisionBump,
            Configuration = RaftConfiguration.OfVoters(members.Members.Keys),
            Index = members.Members.Count,
            RestartsLeases = true,
            Term = 1,
            CurrentTerm = 1,
        };
}
