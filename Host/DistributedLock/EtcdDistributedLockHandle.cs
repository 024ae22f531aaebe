using Medallion.Threading;

#pragma warning disable IDE0130 // Applications import one namespace.
namespace ActorEtcd.Client;

/// <summary>A held lock of <see cref="IDistributedLockProvider"/>. Disposing or abandoning it releases it.</summary>
public sealed class EtcdDistributedLockHandle : IDistributedSynchronizationHandle
{
    private readonly IEtcdHeldKey _held;

    // Never disposed: owners keep the token, and the source has no timer.
    private readonly CancellationTokenSource _lost = new();
    private readonly CancellationTokenRegistration _link;
    private bool _isDisposed;

    internal EtcdDistributedLockHandle(IEtcdHeldKey held)
    {
        _held = held;

        // The callback must not refer to the handle, or the renewals would keep an abandoned one alive.
        _link = held.Lost.Register(_lost.Cancel);
    }

    /// <summary>Releases the lock. Work that has kept only the token sees that as a loss.</summary>
    ~EtcdDistributedLockHandle() => _ = Task.Run(() => _held.DisposeAsync().AsTask());

    /// <inheritdoc cref="EtcdHeldKey.Key"/>
    public Bytes Key => _held.Key;

    /// <inheritdoc cref="EtcdHeldKey.FencingRevision"/>
    public long FencingRevision => _held.FencingRevision;

    /// <summary>Cancelled if the lock is lost before the handle is disposed.</summary>
    /// <exception cref="ObjectDisposedException">The handle was disposed.</exception>
    public CancellationToken HandleLostToken
    {
        get
        {
            // This checks the clock: after a pause of the process, the timer may not have fired yet.
            var isHeld = _held.IsHeld;
            ObjectDisposedException.ThrowIf(Volatile.Read(ref _isDisposed), this);
            return isHeld ? _lost.Token : new CancellationToken(canceled: true);
        }
    }

    /// <inheritdoc cref="DisposeAsync"/>
    public void Dispose() => Task.Run(() => DisposeAsync().AsTask()).GetAwaiter().GetResult();

    /// <summary>Releases the lock. Never throws: one that cannot be released passes on when it expires.</summary>
    public ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isDisposed, true))
        {
            return default;
        }

        GC.SuppressFinalize(this);
        if (_held.IsHeld)
        {
            _link.Unregister();
        }

        return _held.DisposeAsync();
    }
}
