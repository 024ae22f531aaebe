using ActorEtcd.Backup;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Log;

namespace ActorEtcd.Host.Backup.Reading;

/// <summary>The states that a cluster may have had at a time, if the archive cannot narrow them down to one.</summary>
/// <param name="First">The last point that was certainly reached by then; null if the timeline has none.</param>
/// <param name="Last">The last point that may have been reached; null if it may be beyond the timeline's end.</param>
/// <param name="Step">The clock step that is the cause; null if the commit times are unknown.</param>
internal sealed record TimeDoubt(BackupPoint? First, BackupPoint? Last, ClockStep? Step)
{
    /// <summary>The size of records at which release 0.2.0 closed a log object.</summary>
    public const int FullObjectBytes = 4 << 20;

    /// <summary>Reads the log around the time only if a clock step concerns it.</summary>
    public static async Task<TimeDoubt?> FromClockStepsAsync(BackupArchive archive, BackupTimeline timeline, DateTimeOffset time, CancellationToken cancellation)
    {
        ClockStep[] steps = [.. timeline.Slices.SelectMany(static slice => slice.Run.ClockSteps ?? []).Where(step => step.From <= time && time <= step.To)];
        if (steps.MaxBy(static step => step.By.Duration()) is not { } largest)
        {
            return null;
        }

        // The time may be meant by the clock before a step or by the one after it.
        var margin = steps.Sum(static step => step.By.Duration().Ticks);
        var window = new Window(TimeAt(time.UtcTicks - margin), TimeAt(time.UtcTicks + margin), steps.Max(static step => step.Index));
        return await FindAsync(archive, timeline, window, cancellation).ConfigureAwait(false) is { } doubt ? doubt with { Step = largest } : null;
    }

    /// <summary>Looks for writes that have a later time, but may have been committed by this one.</summary>
    public static Task<TimeDoubt?> FromCommitTimesAsync(BackupArchive archive, BackupTimeline timeline, DateTimeOffset time, CancellationToken cancellation) =>
        FindAsync(archive, timeline, new Window(time, time, Index: 0), cancellation);

    private static DateTimeOffset TimeAt(long ticks) => new(Math.Clamp(ticks, 0, DateTimeOffset.MaxValue.UtcTicks), TimeSpan.Zero);

    private static async Task<TimeDoubt?> FindAsync(BackupArchive archive, BackupTimeline timeline, Window window, CancellationToken cancellation)
    {
        var slices = timeline.Slices[Math.Max(0, timeline.Slices.TakeWhile(slice => slice.Run.Start.Time <= window.From).Count() - 1)..];
        var last = slices[0].Run.Start;
        BackupPoint? first = last.Time <= window.From ? last : null;
        var differs = first is null;
        foreach (var slice in slices)
        {
            // Entries that cannot be read may be any writes.
            differs |= slice.Run.Start.Index > last.Index;
            last = slice.Run.Start;

            // In release 0.2.0, only an uploader's first run plans no base. It begins with the backlog, up to the first object that is not full.
            var isBacklog = !slice.Run.PlansBase;
            try
            {
                await foreach (var entries in LogReader.ReadAsync(archive, timeline.Directory, slice, cancellation).ConfigureAwait(false))
                {
                    foreach (var entry in entries)
                    {
                        if (entry.Point.Index > window.Index && EarliestOf(entry, slice.Run, isBacklog) > window.To)
                        {
                            return differs ? new TimeDoubt(first, last, Step: null) : null;
                        }

                        last = entry.Point;
                        first = last.Time <= window.From ? last : first;
                        differs |= last.Time > window.From && entry is { IsWrite: true, Entry.Kind: not EntryKind.NoOp };
                    }

                    isBacklog = isBacklog && entries.Sum(static entry => (long)BackupRecord.HeaderSize + entry.Entry.Data.Length) >= FullObjectBytes;
                }
            }
            catch (BackupBrokenException)
            {
                differs = true;
            }
        }

        return differs || last != first ? new TimeDoubt(first, Last: null, Step: null) : null;
    }

    // Release 0.2.0 recorded when it applied an entry. That can be at a restart, long after the commit: for an entry of another term, and
    // for any in the backlog, because a header does not say whether the uploader was the leader or a follower that stood in.
    private static DateTimeOffset EarliestOf(BackupEntry entry, RunHeader run, bool isBacklog) =>
        entry.Earliest ?? (entry.Entry.Term == run.Term && !isBacklog ? entry.Point.Time : DateTimeOffset.MinValue);

    /// <param name="Index">Entries up to this one may precede the window's end whatever their times are.</param>
    private readonly record struct Window(DateTimeOffset From, DateTimeOffset To, long Index);
}
