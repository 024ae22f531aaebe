using ActorEtcd.Watch;

namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>Notices that a stream sends an event which the store already had seconds ago. For one thread.</summary>
internal sealed class WatchDelay(TimeProvider time)
{
    public const string Error = "watch events are seconds late";

    private static readonly TimeSpan Late = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private (long Revision, long At) _sampled;

    /// <summary>The store had this revision at least <see cref="Late"/> ago.</summary>
    private long _oldRevision;

    /// <param name="update">What the stream sends next.</param>
    /// <param name="storeRevision">The store's present revision.</param>
    public bool IsLate(WatchUpdate update, long storeRevision)
    {
        if (update.Created || time.GetElapsedTime(_sampled.At) >= Late)
        {
            // A new watcher may ask for history.
            _oldRevision = update.Created ? 0 : _sampled.Revision;
            _sampled = (storeRevision, time.GetTimestamp());
        }

        return !update.Events.IsEmpty && update.Events.FirstRevision <= _oldRevision;
    }

    /// <summary>Reports each second for which the client holds up a write, because no event shows those.</summary>
    public async Task WaitAsync(Task write, Action report)
    {
        while (!write.IsCompleted)
        {
            await write.WaitAsync(Second, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!write.IsCompleted)
            {
                report();
            }
        }

        await write;
    }
}
