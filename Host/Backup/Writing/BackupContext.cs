using ActorEtcd.Backup;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Merging;
using ActorEtcd.Host.Member.Backup;
using Akka.Event;

namespace ActorEtcd.Host.Backup.Writing;

/// <summary>What the parts of one member's uploader share: its dependencies and its limits.</summary>
/// <param name="Retention">Zero keeps everything.</param>
internal sealed record BackupContext(BackupArchive Archive, IBackupSource Source, BackupStatus Status, TimeSpan Retention, Action<LogLevel, string> Log)
{
    /// <summary>Just under two ticks of the actor, so that an upload starts every half second.</summary>
    public static readonly TimeSpan UploadInterval = TimeSpan.FromMilliseconds(400);

    /// <summary>How long a follower waits for the leader to upload.</summary>
    public static readonly TimeSpan StandInDelay = TimeSpan.FromSeconds(10);

    /// <summary>Times never decrease within a timeline, so one that is further ahead of the clock than this is not continued.</summary>
    public static readonly TimeSpan ClockLeadMax = TimeSpan.FromHours(1);

    public BackupFeed Feed => Source.Feed;

    public DateTimeOffset UtcNow => Archive.Clock.GetUtcNow();

    /// <summary>Monotonic time.</summary>
    public TimeSpan Now => Archive.Clock.GetElapsedTime(0);

    /// <inheritdoc cref="RunHeader.Host"/>
    public string? Host { get; init; }

    public TargetMarker Marker { get; init; } = new();

    /// <summary>Gives the random part of the names of timelines, runs and uploaders.</summary>
    public Func<string> NewId { get; init; } = ObjectNames.NewId;

    /// <summary>The size at which a log object is closed, and that of a segment's pieces.</summary>
    public int ObjectBytes { get; init; } = 4 << 20;

    /// <summary>Entries that are not writes are uploaded when they reach this size.</summary>
    public long QuietBytes { get; init; } = 1 << 20;

    /// <summary>A new base is due after this much log, or after a quarter of the store's size if that is more.</summary>
    public long BaseBytes { get; init; } = 64L << 20;

    /// <summary>A new base is due after this many log objects. That bounds each listing, and the requests of a restore.</summary>
    public int BaseObjects { get; init; } = 2000;

    /// <summary>Retention releases a cold start when this many later weeks have had one too.</summary>
    public int ColdStartWeeks { get; init; } = 12;

    public MergePolicy Merging { get; init; } = new();

    /// <summary>A new base is due at this age, so that retention can delete in small steps.</summary>
    public TimeSpan BaseAge => Retention == TimeSpan.Zero || Retention > TimeSpan.FromHours(4) ? TimeSpan.FromHours(1) : Retention / 4;

    /// <summary>
    /// The first term in which this process saw a leader. A copy of a disk has the original's log, but never hears from
    /// its leaders. So only from this term on is the log known to be that of the cluster in which the process runs.
    /// </summary>
    public long FirstTerm { get; private set; } = long.MaxValue;

    public void NoteLeadership()
    {
        var (leader, term) = Source.Leadership;
        FirstTerm = leader.IsNone ? FirstTerm : Math.Min(FirstTerm, term);
    }

    /// <summary>Called when this member has written or seen a run of its cluster.</summary>
    public void MarkTarget()
    {
        if (Marker.Set(Source.ClusterId) is { } reason)
        {
            Log(LogLevel.WarningLevel, $"backup: a restart may not notice an unmounted volume: {reason}");
        }
    }
}
