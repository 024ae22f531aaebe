using System.Threading.Channels;
using ActorEtcd.Client;
using ActorEtcd.Store;
using ActorEtcd.Watch;
using Akka.Actor;

namespace ActorEtcd.Host.Member.Api;

/// <summary>
/// A bounded queue between a watcher and its reader. The watcher pauses above the high-water mark and resumes below the low-water mark.
/// Disposing it cancels the watcher.
/// </summary>
internal sealed class WatchQueue : IWatchSink, IDisposable
{
    private const long HighBytes = 4 * 1024 * 1024;
    private const long LowBytes = 1024 * 1024;

    private readonly Channel<WatchUpdate> _updates
        = Channel.CreateUnbounded<WatchUpdate>();

    private IActorRef _stream = ActorRefs.Nobody;
    private ViewSource? _views;
    private long _bytes;
    private int _isFull;

    /// <summary>The events that the reader has.</summary>
    private EventList? _reading;

    /// <returns>Null if the node has stopped, or its hub has failed.</returns>
    public static async Task<WatchQueue?> OpenAsync(EtcdNode node, CreateWatch watch)
    {
        var queue = new WatchQueue();
        try
        {
            queue._stream = await node.OpenWatchStreamAsync(queue).ConfigureAwait(false);
        }
        catch (EtcdException refusal) when (refusal.Error == EtcdError.Stopped)
        {
            return null;
        }

        queue._stream.Tell(watch);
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
        _reading?.Dispose();
        if (!await _updates.Reader.WaitToReadAsync(cancellationToken).ConfigureAwait(false)
            || !_updates.Reader.TryRead(out var update))
        {
            return null;
        }

        _reading = update.Events;
        if (Interlocked.Add(ref _bytes, -update.Size) <= LowBytes && Interlocked.Exchange(ref _isFull, 0) == 1)
        {
            _stream.Tell(SinkDrained.Instance);
        }

        return update;
    }

    public bool Write(WatchUpdate update)
    {
        var held = Interlocked.Add(ref _bytes, update.Size);
        if (!_updates.Writer.TryWrite(update))
        {
            update.Events.Dispose();
            return false;
        }

        if (held <= HighBytes)
        {
            return true;
        }

        // The reader may have drained the queue before the flag was set. The barrier ensures that one side sees the other's write.
        Interlocked.Exchange(ref _isFull, 1);
        return Interlocked.Read(ref _bytes) <= LowBytes && Interlocked.Exchange(ref _isFull, 0) == 1;
    }

    public void Complete() => _updates.Writer.TryComplete();

    public void Dispose()
    {
        _views?.HistoryShrank -= RequestProgress;
        _stream.Tell(PoisonPill.Instance);
        Complete();
        _reading?.Dispose();
        while (_updates.Reader.TryRead(out var unread))
        {
            unread.Events.Dispose();
        }
    }

    private void RequestProgress() => _stream.Tell(Watch.RequestProgress.Instance, ActorRefs.NoSender);
}
