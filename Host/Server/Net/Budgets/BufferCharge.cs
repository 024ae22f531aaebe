namespace ActorEtcd.Host.Server.Net.Budgets;

/// <summary>
/// The size of one buffer, charged to a connection. Sizes are rounded down, so that small requests and responses, which the stream
/// budget covers, touch no shared counter.
/// </summary>
/// <param name="account">Null for calls that have no client connection.</param>
internal sealed class BufferCharge(ClientAccount? account)
{
    private const long Granule = 8 * 1024;

    private long _charged;

    public long Bytes => Volatile.Read(ref _charged);

    /// <summary>Charges memory that is already in use. If that exceeds the budget, the heaviest connection is closed.</summary>
    public void Set(long bytes)
    {
        bytes &= ~(Granule - 1);
        if (bytes != Volatile.Read(ref _charged))
        {
            account?.Add(ClientResource.BufferedBytes, bytes - Interlocked.Exchange(ref _charged, bytes));
        }
    }

    /// <summary>Charges memory if the share allows it, after ending stalled streams. Not thread-safe.</summary>
    public bool TrySet(long bytes) => TrySetBy(
        bytes, static (client, more) => client.TryAdd(ClientResource.BufferedBytes, more) || client.TryReclaim(more));

    /// <summary>Like <see cref="TrySet"/>, for memory without which a call is only slower.</summary>
    public bool TrySetSpare(long bytes) => TrySetBy(
        bytes, static (client, more) => client.HasSpareRoom(more) && client.TryAdd(ClientResource.BufferedBytes, more));

    /// <summary>Like <see cref="TrySet"/>, but a size beyond any share is granted while the member's buffers are nearly empty.</summary>
    public bool TrySetLarge(long bytes) => TrySet(Math.Min(bytes, account?.LargestBuffer ?? bytes));

    /// <summary>Like <see cref="TrySet"/>, for a request that is refused otherwise.</summary>
    /// <param name="bytes">The size of the request on the wire. It is copied when it is parsed, proposed and logged.</param>
    /// <param name="buffered">How much of its copies is in a buffer that has a charge of its own.</param>
    public bool TryAdmitRequest(long bytes, long buffered = 0)
    {
        if (TrySet((bytes * ClientBudgets.RequestCopies) - buffered))
        {
            return true;
        }

        account?.Refused(ClientResource.BufferedBytes);
        return false;
    }

    private bool TrySetBy(long bytes, Func<ClientAccount, long, bool> tryAdd)
    {
        bytes &= ~(Granule - 1);
        if (bytes <= _charged)
        {
            Set(bytes);
            return true;
        }

        if (account is not null && !tryAdd(account, bytes - _charged))
        {
            return false;
        }

        _charged = bytes;
        return true;
    }
}
