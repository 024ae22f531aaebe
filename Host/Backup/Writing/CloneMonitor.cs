using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;

namespace ActorEtcd.Host.Backup.Writing;

/// <summary>
/// Notices that a clone has continued the timeline of this idle cluster. To a reader that looks like a restart of the cluster, so it would
/// take the clone's writes for this one's. Only an entry that the clone lacks makes two timelines of them.
/// </summary>
internal sealed class CloneMonitor(BackupContext context, RunWriter runs)
{
    private static readonly TimeSpan ShortInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LongInterval = TimeSpan.FromHours(1);

    private TimeSpan _since = context.Now;

    /// <summary>Null for the usual one, which depends on the cost of a listing.</summary>
    private TimeSpan? _interval;

    /// <summary>A cluster that uploads has a tip of its own.</summary>
    public void NoteUpload() => (_since, _interval) = (context.Now, null);

    /// <summary>Whether another cluster's timeline hides this one's. False without a request unless a look is due.</summary>
    public async Task<bool> IsHiddenAsync(CancellationToken cancellation)
    {
        if (runs.Head is not { Run: var head } || context.Now - _since < (_interval ?? (context.Archive.IsLocal ? ShortInterval : LongInterval)))
        {
            return false;
        }

        var listed = await context.Archive.ListAsync(ObjectNames.Runs(runs.Directory), cancellation).ConfigureAwait(false);
        var hasRival = listed.Keys.Select(ObjectNames.RunOf).OfType<string>().Any(run => run != head && ObjectNames.SequenceOf(run) >= ObjectNames.SequenceOf(head));
        (_since, _interval) = (context.Now, null);
        if (!hasRival)
        {
            return false;
        }

        var timelines = (await BackupDirectory.ReadAsync(context.Archive, runs.Directory, cancellation).ConfigureAwait(false)).Timelines;
        var ends = Array.FindAll(timelines, timeline => timeline.End.Index >= runs.End.Index);
        if (ends.Length == 0 || ends.Any(IsOwn))
        {
            // A fork stays, and reading all headers again and again would show nothing new.
            _interval = timelines.Length > 1 ? LongInterval : null;
            return false;
        }

        // The rival may be a successor in this cluster. Without nonces, one more entry may not separate the two.
        _interval = ShortInterval;
        await context.Source.CatchUpAsync(cancellation).ConfigureAwait(false);
        return !ends.Any(IsOwn);
    }

    private bool IsOwn(BackupTimeline one) =>
        Ancestry.Of(context.Feed, one.Slices[^1].Run, one.End.Position, one.End.Index) == Relation.Ancestor;
}
