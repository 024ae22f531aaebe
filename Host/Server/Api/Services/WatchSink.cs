using System.Threading.Channels;
using ActorEtcd.Host.Server.Net.Budgets;
using ActorEtcd.Host.Server.Observability.Metrics;
using ActorEtcd.Watch;
using Akka.Actor;

namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>
/// The queue between a stream's actor and the connection. Holds a bounded number of bytes: above the high mark, or the
/// connection's share of the member's buffers, the actor sends no more events until the queue has drained.
/// </summary>
/// <param name="pendingEvents">Counts the events that are in the queue.</param>
/// <param name="account">The budget of the client's connection.</param>
internal sealed class WatchSink(Gauge? pendingEvents = null, ClientAccount? account = null)
    : IWatchSink, IWatcherObserver
{
    private const long HighBytes = 4 * 1024 * 1024;
    private const long LowBytes = 1024 * 1024;

    private readonly Channel<WatchUpdate> _updates =
        Channel.CreateUnbounded<WatchUpdate>(new UnboundedChannelOptions { SingleReader = true });

    private readonly Lock _gate = new();
    private readonly BufferCharge _charge = new(account);

    // Of the updates that are queued or being sent: their size, and the part of it that is on the heap.
    private long _heldBytes;
    private long _heapBytes;

    /// <summary>Only the reader uses it.</summary>
    private WatchUpdate? _sending;

    /// <summary>The size at which a paused actor resumes; null while it is not paused.</summary>
    private long? _resumeAt;
    private IActorRef? _stream;

    public UnreadResponses Responses { get; } = new();

    public IWatcherObserver? Watchers { get; init; }

    public void Added(long watchId, Bytes key) => Watchers?.Added(watchId, key);

    public void Removed(long watchId) => Watchers?.Removed(watchId);

    public bool HasRoom(long bytes) => account?.HasSpareRoom(bytes) != false;

    public bool Write(WatchUpdate update)
    {
        Count(update, 1);
        lock (_gate)
        {
            if (!_updates.Writer.TryWrite(update))
            {
                Count(update, -1);
                update.Events.Dispose();
                return false;
            }

            _heldBytes += update.Size;
            _heapBytes += update.HeapBytes;
            if (!_charge.TrySetSpare(_heldBytes))
            {
                // Records are the store's memory, and pausing stops more from coming.
                // Other responses keep coming with requests.
                _resumeAt = 0;
                _charge.Set(Math.Max(_charge.Bytes, _heapBytes));
            }
            else if (_heldBytes > HighBytes)
            {
                _resumeAt ??= LowBytes;
            }

            return _resumeAt is null;
        }
    }

    /// <summary>Sets the actor to notify when the queue has drained.</summary>
    public void Attach(IActorRef stream) => _stream = stream;

    public ValueTask<bool> WaitAsync() => _updates.Reader.WaitToReadAsync();

    /// <summary>Takes the next response. The one before must have been sent.</summary>
    public bool TryRead(out WatchUpdate update)
    {
        if (_sending is { } sent && Release(sent))
        {
            _stream?.Tell(SinkDrained.Instance);
        }

        if (_updates.Reader.TryRead(out _sending))
        {
            Count(_sending, -1);
        }

        update = _sending!;
        return _sending is not null;
    }

    public void Complete() => _updates.Writer.TryComplete();

    /// <summary>Discards the completed queue after its reader has stopped.</summary>
    public void Discard()
    {
        while (TryRead(out _))
        {
        }
    }

    /// <returns>Whether that ends a pause.</returns>
    private bool Release(WatchUpdate sent)
    {
        sent.Events.Dispose();
        lock (_gate)
        {
            _heldBytes -= sent.Size;
            _heapBytes -= sent.HeapBytes;
            _charge.Set(Math.Min(_charge.Bytes, _heldBytes));
            var resumes = _heldBytes <= _resumeAt;
            _resumeAt = resumes ? null : _resumeAt;
            return resumes;
        }
    }

    private void Count(WatchUpdate update, int sign)
    {
        if (!update.Events.IsEmpty)
        {
            pendingEvents?.Add(sign * update.Events.Count);
        }
        else if (sign > 0)
        {
            Responses.Add();
        }
        else
        {
            Responses.Remove();
        }
    }
}
