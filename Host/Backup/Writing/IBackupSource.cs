using ActorEtcd.Apply;
using ActorEtcd.Backup;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Members;
using ActorEtcd.Store;

namespace ActorEtcd.Host.Backup.Writing;

/// <summary>What the uploader needs from its member. Thread-safe.</summary>
internal interface IBackupSource
{
    ulong ClusterId { get; }

    ClusterOrigin? Origin => null;

    MemberId Self { get; }

    /// <summary>This member's place among the members, from 0.</summary>
    int Rank { get; }

    /// <summary>Those of all members, in a stable order.</summary>
    IReadOnlyList<MemberAddress> Addresses { get; }

    (MemberId Leader, long Term) Leadership { get; }

    /// <summary>Whether the member was started with <c>--force-new-cluster</c>.</summary>
    bool IsForced { get; }

    int FeatureLevel { get; }

    long StoreBytes { get; }

    BackupFeed Feed { get; }

    Task<CapturedBase> CaptureAsync(CancellationToken cancellation);

    /// <summary>Completes when this member has applied everything that was committed before the call.</summary>
    Task CatchUpAsync(CancellationToken cancellation);

    /// <summary>Completes when this member has applied a new log entry that changes nothing.</summary>
    Task CommitEmptyAsync(CancellationToken cancellation);

    /// <summary>Whether the disk is full and the store has deleted the segment, so that only the backup occupies its space.</summary>
    bool MustRelease(Segment segment);

    /// <summary>Has the segment verified and repaired.</summary>
    void ReportCorruption(Segment segment);
}
