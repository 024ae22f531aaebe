namespace ActorEtcd.Store;

/// <summary>The keys of a large delete, in order. No member can refuse it, so it takes little for each key.</summary>
internal sealed class DeletedKeys(int capacity)
{
    private readonly ChunkedQueue<(LeaseId Lease, byte[] Key)> _leased = new();

    public List<byte[]> Keys { get; } = new(capacity);

    public void Add(byte[] key, LeaseId lease)
    {
        Keys.Add(key);
        if (!lease.IsNone)
        {
            _leased.Enqueue((lease, key));
        }
    }

    /// <summary>Reports each key that had a lease, once.</summary>
    public void DrainLeased(Action<LeaseId, Bytes> detach)
    {
        while (_leased.TryPeek(out _))
        {
            var (lease, key) = _leased.Dequeue();
            detach(lease, key);
        }
    }
}
