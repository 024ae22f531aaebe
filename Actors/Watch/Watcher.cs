using ActorEtcd.Store;

namespace ActorEtcd.Watch;

/// <summary>A range and a position. Only its stream actor changes it, except for <see cref="Marked"/>.</summary>
/// <param name="watch">The create request, with the assigned watch ID and start revision.</param>
/// <param name="number">Counts the stream's watchers from 1.</param>
internal sealed class Watcher(CreateWatch watch, long number)
{
    public CreateWatch Watch => watch;

    public long Number => number;

    /// <summary>The start revision in the client's request; 0 for future events only.</summary>
    public long RequestedStart { get; init; }

    /// <summary>The marks that the stream has not taken yet. <see cref="MarkedWatchers"/> guards them.</summary>
    public (Mark? First, long Until) Marked { get; set; }

    /// <summary>Every event below this revision has been sent, and none at or above it.</summary>
    public long NextRevision { get; set; } = watch.StartRevision;

    /// <summary>The end of the marks that the stream has taken.</summary>
    public long Until { get; set; }

    /// <summary>Whether it may have events to send. Otherwise it is current, whatever is compacted.</summary>
    public bool IsBehind => NextRevision <= Until;

    /// <summary>The mark that begins at <see cref="NextRevision"/>; null while it reads the store.</summary>
    public Mark? Mark { get; set; }

    /// <summary>The slices of the store that it has searched since it last sent from there.</summary>
    public int Searched { get; set; }

    public bool IsEnded { get; set; }

    /// <summary>The revision of the last event sent. Kept apart from the position, in order to check it.</summary>
    public long SentRevision { get; set; }

    /// <summary>Whether events were sent during the current progress interval.</summary>
    public bool IsBusy { get; set; }

    /// <summary>The retry budget for corrupt records; created when the watcher first hits one.</summary>
    public RepairRetryBudget? RetryBudget { get; set; }

    /// <summary>Why the watcher has lost its permission, or <see cref="EtcdError.None"/>.</summary>
    public EtcdError Refusal => Watch.Grant?.Check() ?? EtcdError.None;

    /// <summary>Whether a client that resumes after the revision misses nothing, and gets nothing twice.</summary>
    public bool CanReportProgress(HubPosition hub)
        => number <= hub.Watchers && !IsBehind && hub.Revision >= RequestedStart && hub.Revision >= NextRevision - 1;
}
