using System.Collections.Immutable;
using System.Text.Json.Serialization;
using ActorEtcd.Backup;
using ActorEtcd.Log;
using ActorEtcd.Members;

namespace ActorEtcd.Host.Backup.Format;

/// <summary>
/// The first object of a run: a stretch of the log by one uploader, which may begin with a base. The headers link the runs into a tree.
/// </summary>
internal sealed record RunHeader
{
    /// <summary>The <see cref="Term"/> of a follower's upload before it stops, which is no leader's run.</summary>
    public const long NoTerm = 0;

    public required string Run { get; init; }

    public required string Timeline { get; init; }

    public required ulong ClusterId { get; init; }

    /// <summary>What the cluster replaced. Null before release 0.6.0, and unless a recovery has recorded it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ClusterOrigin? Origin { get; init; }

    /// <summary>The same in the runs that one uploader writes one after the other. Each of them begins where the last one ends.</summary>
    public required string Writer { get; init; }

    /// <summary>The member that uploads.</summary>
    public required ulong Member { get; init; }

    /// <summary>The name of the member's machine, by which an operator may tell a cluster from its copy. Release 0.2.0 recorded none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Host { get; init; }

    /// <summary>The Raft term in which it began to upload.</summary>
    public required long Term { get; init; }

    /// <summary>
    /// The leaderships of the uploader's log, which identify its history. They include that of the run's last entry,
    /// and perhaps later ones. Null before release 0.5.0.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public TermHistory? Terms { get; init; }

    /// <summary>The addresses of all members, which tell a cluster from a copy. Null before release 0.5.0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<MemberAddress>? Addresses { get; init; }

    /// <summary>Null if there was none, or the uploader has seen that it is accepted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public BackupIncident? Incident { get; init; }

    public required int FeatureLevel { get; init; }

    /// <summary>The uploader's retention; zero keeps everything.</summary>
    public required TimeSpan Retention { get; init; }

    /// <summary>The state before the run's first entry.</summary>
    public required BackupPoint Start { get; init; }

    /// <summary>The run that this one continues, and from where. If that is before the start, the entries between are a gap.</summary>
    public required RunLink? Parent { get; init; }

    /// <summary>
    /// The first term in which the uploader's process saw a leader, if the parent ends in an earlier one. The process
    /// then knows that end only from its disk, which may be a copy. Null before release 0.6.0.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public long? ColdStartTerm { get; init; }

    /// <summary>Whether the uploader set out to store a base at the start.</summary>
    public required bool PlansBase { get; init; }

    /// <summary>The newest complete base among the earlier runs.</summary>
    public required RunLink? Base { get; init; }

    /// <summary>Whether the log leads from that base to the start.</summary>
    public required bool IsCovered { get; init; }

    /// <summary>The runs since that base whose own base is unfinished. The next base reuses their pieces.</summary>
    public required ImmutableArray<string> Unfinished { get; init; }

    /// <summary>The steps of the clock that no earlier run has recorded; null if there are none. They can concern earlier runs too.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<ClockStep>? ClockSteps { get; init; }
}

/// <summary>A peer URL or a client URL that a member advertises.</summary>
internal sealed record MemberAddress(ulong Member, string Url);

/// <summary>A point in a run.</summary>
internal sealed record RunLink(string Run, BackupPoint Point);
