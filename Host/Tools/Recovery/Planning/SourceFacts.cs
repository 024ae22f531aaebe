using System.Collections.Immutable;
using ActorEtcd.Members;
using ActorEtcd.Messages;

namespace ActorEtcd.Host.Tools.Recovery.Planning;

internal enum SourceKind
{
    Directory,
    Timeline,
    Snapshot,
}

/// <summary>What a source of a recovery holds.</summary>
/// <param name="Name">What <c>--choose</c> takes: a path, or the id of a timeline.</param>
internal sealed record SourceFacts(string Name, SourceKind Kind)
{
    public SourceLog Log { get; init; } = SourceLog.Unknown;

    /// <summary>For a directory that has not been replayed, this is an upper bound.</summary>
    public long Revision { get; init; }

    /// <summary>Null until the source has been replayed.</summary>
    public int? Keys { get; init; }

    /// <summary>The name of a directory's member, or the machine of a timeline's last uploader.</summary>
    public string Host { get; init; } = "";

    /// <summary>When it was last written. That says nothing about its history.</summary>
    public DateTimeOffset? Time { get; init; }

    /// <summary>The owner of a directory.</summary>
    public MemberId Member { get; init; }

    /// <summary>Those at the end of the log; empty if they are unknown.</summary>
    public ImmutableArray<MemberId> Voters { get; init; } = [];

    /// <summary>The name of their record at an arbiter, or 0.</summary>
    public ulong Record { get; init; }

    /// <summary>Whether they are a pair of which either may have continued alone.</summary>
    public bool HasArbiter => Record != 0;

    /// <summary>What the recovery that made its cluster has recorded.</summary>
    public ClusterOrigin? Origin { get; init; }

    /// <summary>The index at which a timeline begins, or the last term of a snapshot.</summary>
    public long FirstIndex { get; init; }

    /// <summary>The backup's directory that holds this timeline. Two timelines in one directory have forked.</summary>
    public string? ArchiveDirectory { get; init; }

    /// <summary>How a timeline came about, if its cluster noticed that it was a copy or was rolled back.</summary>
    public string? Incident { get; init; }

    /// <summary>The members' URLs in a snapshot or at a timeline's end; empty if they are not recorded.</summary>
    public ImmutableArray<string> Addresses { get; init; } = [];

    /// <summary>Null unless it is or was a standby. That of a log is known only after its replay.</summary>
    public StandbyState? Standby { get; init; }

    public bool IsStandby => Standby is { IsActive: true };

    /// <summary>
    /// Whose state it has, and as of which index. A timeline has that of the uploader of the replayed base. The member
    /// is none if the source does not record it.
    /// </summary>
    public (MemberId Member, long Index)? StateFrom { get; init; }

    /// <summary>Those at the end of a directory's log, or in the replayed state of another source.</summary>
    public ImmutableArray<AlarmMember> Alarms { get; init; } = [];

    /// <summary>That of the state at the end of the log; null unless a replay has reached it without a loss.</summary>
    public ulong? Hash { get; init; }

    /// <summary>The hashes of its keys at the revisions of the sources, as far as its replay had those.</summary>
    public ImmutableDictionary<long, uint> KeyHashes { get; init; } = [];

    /// <summary>A number that every change of authentication raises, and a digest of users and quotas.</summary>
    public (ulong Version, ulong Digest) Access { get; init; }

    public bool HasV2Data { get; init; }

    /// <summary>What the source had, or may have had, and cannot give.</summary>
    public ImmutableArray<string> Damage { get; init; } = [];

    /// <summary>Whether the damage may hide entries after the end of the log.</summary>
    public bool HasLostEnd { get; init; }

    /// <summary>Whether the only sign of a lost end is a last WAL record that looks like a torn write.</summary>
    public bool IsTorn { get; init; }

    /// <summary>Whether a peer has seen its member with newer data, so that it counts towards no quorum.</summary>
    public bool IsOutdated { get; init; }

    /// <summary>Why it cannot give the requested state, even with losses.</summary>
    public string? Unusable { get; init; }

    /// <summary>One word by which a later recovery recognizes the unchanged source.</summary>
    public string Identity => $"{Kind}/{Log.ClusterId:x}/{Log.Terms?.At(Log.LastIndex)?.Nonce:x}/"
        + $"{(Kind == SourceKind.Snapshot ? Revision : Log.LastIndex)}/{Time?.UtcTicks}/{Damage.IsEmpty}";

    public bool IsComplete => Damage.IsEmpty && Unusable is null;

    public bool IsReplayed => Keys is not null || Unusable is not null;

    /// <summary>A revision that is known to be committed. An entry makes at most one.</summary>
    public long CommittedRevision => Revision - (Log.LastIndex - Log.CommitIndex);

    public ulong ReportedClusterId => Standby?.ReportedClusterId(Log.ClusterId) ?? Log.ClusterId;

    public bool Follows(SourceFacts other)
        => IsStandby && !other.IsStandby && ReportedClusterId == other.ReportedClusterId;

    /// <summary>Whether their ids prove two clusters. A standby counts as its source until it is detached.</summary>
    public bool IsOtherClusterThan(SourceFacts other) => Log.ClusterId != 0 && other.Log.ClusterId != 0
        && Log.ClusterId != other.Log.ClusterId && ReportedClusterId != other.ReportedClusterId;
}
