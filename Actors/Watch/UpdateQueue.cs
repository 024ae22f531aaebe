using System.Threading.Channels;
using Akka.Actor;

namespace ActorEtcd.Watch;

/// <summary>
/// The queue between a stream's actor and its one reader. Above the high mark, or if a subclass has no room, the actor
/// sends no more events until the queue has drained.
/// </summary>
internal abstract class UpdateQueue : IWatchSink
{
    private const long HighBytes = 4 << 20, LowBytes = 1 << 20;

    private readonly Channel<WatchUpdate> _updates =
        Channel.CreateUnbounded<WatchUpdate>(new() { SingleReader = true });

    private readonly Lock _gate = new();

    /// <summary>The size of the updates that are queued or being read.</summary>
    private long _heldBytes;

    /// <summary>The size at which a paused actor resumes; null while it is not paused.</summary>
    private long? _resumeAt;
    private WatchUpdate? _reading;

    /// <summary>The stream's actor, which is told when the queue has drained.</summary>
    public IActorRef Stream { get; set; } = ActorRefs.Nobody;

    public virtual bool HasRoom(long bytes) => true;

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
            _resumeAt = !TryCharge(update, _heldBytes) ? 0 : _resumeAt ?? (_heldBytes > HighBytes ? LowBytes : null);
            return _resumeAt is null;
        }
    }

    public ValueTask<bool> WaitAsync(CancellationToken token = default) => _updates.Reader.WaitToReadAsync(token);

    /// <summary>Takes the next update. The events of the one before must not be read any more.</summary>
    public bool TryRead(out WatchUpdate update)
    {
        if (_reading is { } read && Release(read))
        {
            Stream.Tell(SinkDrained.Instance);
        }

        if (_updates.Reader.TryRead(out _reading))
        {
            Count(_reading, -1);
        }

        update = _reading!;
        return _reading is not null;
    }

    public void Complete() => _updates.Writer.TryComplete();

    /// <summary>Discards the completed queue after its reader has stopped.</summary>
    public void Discard()
    {
        while (TryRead(out _))
        {
        }
    }

    /// <summary>An update enters the queue (1) or leaves it (-1).</summary>
    protected virtual void Count(WatchUpdate update, int sign)
    {
    }

    /// <summary>Called under the lock, like <see cref="Uncharge"/>. False pauses the actor until all is read.</summary>
    protected virtual bool TryCharge(WatchUpdate added, long heldBytes) => true;

    protected virtual void Uncharge(WatchUpdate read, long heldBytes)
    {
    }

    /// <returns>Whether that ends a pause.</returns>
    private bool Release(WatchUpdate read)
    {
        read.Events.Dispose();
        lock (_gate)
        {
            Uncharge(read, _heldBytes -= read.Size);
            var resumes = _heldBytes <= _resumeAt;
            _resumeAt = resumes ? null : _resumeAt;
            return resumes;
        }
    }
}
