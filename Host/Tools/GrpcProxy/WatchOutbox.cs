using System.Runtime.InteropServices;
using System.Threading.Channels;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Services;
using ActorEtcd.Host.Server.Net.Budgets;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>
/// The queue between the hub and one client's watch stream, bounded by event bytes. A watcher that finds it full is paused
/// until the queue drains to its low-water mark, then resumes from its cursor.
/// </summary>
/// <param name="rejoin">Called for each paused watcher once the queue has drained.</param>
/// <param name="account">Without room in this budget, the queue takes one response at a time.</param>
internal sealed class WatchOutbox(Action<ProxyWatcher> rejoin, ClientAccount? account = null)
{
    private const long HighBytes = 4 << 20, LowBytes = 1 << 20, SmallBytes = 64 << 10;

    /// <summary>What a queued response takes beside its events.</summary>
    private const int HeadBytes = 128;

    private readonly Channel<(RelayedResponse Response, long Size)> _responses =
        Channel.CreateUnbounded<(RelayedResponse, long)>(new UnboundedChannelOptions { SingleReader = true });

    private readonly Lock _gate = new();
    private readonly HashSet<ProxyWatcher> _parked = [];
    private readonly BufferCharge _charge = new(account);

    /// <summary>The memory of the newest events in the queue, which is counted once for all watchers.</summary>
    private byte[]? _newest;
    private long _heldBytes, _writtenBytes, _resumeAt, _newestRevision;
    private bool _isComplete;

    public UnreadResponses Responses { get; } = new();

    /// <summary>The number of create requests that have been answered.</summary>
    public long Creations { get; private set; }

    /// <summary>Enqueues events. If the outbox is full, pauses the watcher and returns false.</summary>
    public bool TryPost(ProxyWatcher watcher, RelayedResponse response)
    {
        MemoryMarshal.TryGetArray(response.Events, out var events);
        using var entered = _gate.EnterScope();
        var size = HeadBytes + (events.Array == _newest ? 0 : events.Array!.LongLength);
        var (held, isFull) = (_heldBytes + size, _heldBytes >= HighBytes);
        if (_isComplete || ((isFull || !TryCharge(held)) && _heldBytes > 0 && size > HeadBytes))
        {
            _resumeAt = isFull ? LowBytes : 0;
            _parked.Add(watcher);
            return false;
        }

        (_heldBytes, _newest) = (held, events.Array);
        _newestRevision = Math.Max(_newestRevision, response.Head.Header?.Revision ?? 0);
        return _responses.Writer.TryWrite((response, size));
    }

    /// <summary>Enqueues a response without events, which is delivered even if the outbox is full.</summary>
    public void Post(WatchResponse response)
    {
        using var entered = _gate.EnterScope();
        Creations += response.Created ? 1 : 0;
        Responses.Add();
        _responses.Writer.TryWrite((new(response), 0));
    }

    /// <summary>Clients resume there, so none may follow a later event, or a watch that was not asked.</summary>
    public void PostProgress(ResponseHeader header, long creations)
    {
        using var entered = _gate.EnterScope();
        if (header.Revision >= _newestRevision && creations == Creations)
        {
            Post(new() { Header = header, WatchId = UpstreamWatch.NoWatchId });
        }
    }

    public ValueTask<bool> WaitAsync(CancellationToken cancellation) => _responses.Reader.WaitToReadAsync(cancellation);

    /// <summary>The previous response has been written by now, and counts no longer.</summary>
    public bool TryRead(out RelayedResponse response)
    {
        var hasNext = _responses.Reader.TryRead(out var next);
        response = next.Response;
        if (hasNext && response.Events.IsEmpty)
        {
            Responses.Remove();
        }

        ProxyWatcher[] resumed = [];
        lock (_gate)
        {
            (_heldBytes, _writtenBytes) = (_heldBytes - _writtenBytes, next.Size);
            _newest = _heldBytes == 0 ? null : _newest;
            _charge.Set(Math.Min(_charge.Bytes, _heldBytes));
            if (_heldBytes <= _resumeAt && _parked.Count > 0)
            {
                resumed = [.. _parked];
                _parked.Clear();
            }
        }

        foreach (var watcher in resumed)
        {
            rejoin(watcher);
        }

        return hasNext;
    }

    public void Complete()
    {
        _responses.Writer.TryComplete();
        using var entered = _gate.EnterScope();
        _isComplete = true;
        _charge.Set(0);
    }

    /// <summary>Fails the stream, so that the client reconnects and resumes.</summary>
    public void Fail(GrpcStatus status) => _responses.Writer.TryComplete(status.ToException());

    // Queues must not fill half of the budget, because paused clients would then lose their streams.
    private bool TryCharge(long bytes)
        => (bytes <= SmallBytes || account?.HasSpareRoom(account.LargestBuffer) != false) && _charge.TrySetSpare(bytes);
}
