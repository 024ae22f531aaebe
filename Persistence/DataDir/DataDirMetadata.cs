using ActorEtcd.Messages;

namespace ActorEtcd.Persistence.DataDir;

/// <summary>Which member a data directory belongs to, and what the directory must contain.</summary>
internal sealed record DataDirMetadata(ulong ClusterId, ulong MemberId, string Name)
{
    /// <summary>The feature level in use. It is stored as the format version.</summary>
    public int FeatureLevel { get; init; } = FeatureTable.BaseLevel;

    /// <summary>Random, and new whenever the directory starts empty or is restored, so that peers can tell. 0 if release 0.1.0 made it.</summary>
    public ulong DirectoryId { get; init; }

    /// <summary>Null in a directory that only release 0.1.0 has written.</summary>
    public HighWaterMark? Mark { get; init; }

    /// <summary>Repeats the <see cref="LostLogFile"/>, so that deleting that file does not let the member vote too early.</summary>
    public bool HasLostLog { get; init; }

    /// <summary>
    /// If the last start had <c>--force-new-cluster</c>, how many current and removed members it knew; otherwise 0. It tells a flag
    /// that was left on from one that is given again.
    /// </summary>
    public int MemberIdsWhenForced { get; init; }
}
