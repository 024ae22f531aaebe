using ActorEtcd.Client;
using ActorEtcd.Store;
using ActorEtcd.Watch;
using Akka.Actor;

namespace ActorEtcd.Host.Member.Api;

/// <summary>The queue of one watcher in this process. Disposing it cancels the watcher.</summary>
internal sealed class WatchQueue : UpdateQueue, IDisposable
{
    private ViewSource? _views;

    /// <returns>Null if the node has stopped, or its hub has failed.</returns>
    public static async Task<WatchQueue?> OpenAsync(EtcdNode node, CreateWatch watch)
    {
        var queue = new WatchQueue();
        try
        {
            queue.Stream = await node.OpenWatchStreamAsync(queue).ConfigureAwait(false);
        }
        catch (EtcdException refusal) when (refusal.Error == EtcdError.Stopped)
        {
            return null;
        }

        queue.Stream.Tell(watch);
        return queue;
    }

    /// <summary>Lets an idle watch resume after the compacted revisions, in which it has missed nothing.</summary>
    public void ReportProgressAtCompactions(ViewSource views)
    {
        _views = views;
        views.HistoryShrank += RequestProgress;
    }

    /// <summary>The next update; null if the node has stopped or the stream's actor has failed.</summary>
    /// <remarks>The events of the update before must not be read any more.</remarks>
    public async ValueTask<WatchUpdate?> NextAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        WatchUpdate update;
        while (!TryRead(out update))
        {
            if (!await WaitAsync(cancellationToken).ConfigureAwait(false))
            {
                return null;
            }
        }

        return update;
    }

    public void Dispose()
    {
        _views?.HistoryShrank -= RequestProgress;
        Stream.Tell(PoisonPill.Instance);
        Complete();
        Discard();
    }

    private void RequestProgress() => Stream.Tell(Watch.RequestProgress.Instance, ActorRefs.NoSender);
}
