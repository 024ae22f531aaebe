namespace ActorEtcd.Store;

/// <summary>
/// How a reader keeps a view while it waits for a client or for its turn. It must refer to the view in no other way
/// meanwhile, or <see cref="HeldViews"/> could not free it. Thread-safe.
/// </summary>
internal sealed class ViewHold(HeldViews held) : IDisposable
{
    private readonly Lock _gate = new();
    private readonly LinkedListNode<StoreView?> _place = new(null);
    private IndexVersion _version;
    private bool _isDisposed;

    /// <summary>Null once the view has become too expensive.</summary>
    public StoreView? Kept => _place.Value;

    /// <summary>
    /// The kept view, or else the current one, which has the same revisions until they are compacted. A store that has
    /// replaced the view's may have another history, so the client is sent to another member instead.
    /// </summary>
    public StoreView GetView() => TryGetView() ?? throw new EtcdException(EtcdError.TimeoutWaitAppliedIndex);

    /// <summary>The same, but null if the store was replaced.</summary>
    public StoreView? TryGetView()
        => Kept ?? (held.Current is var current && current.Index.IsOfSameIndex(_version) ? current : null);

    /// <summary>Replaces the kept view. A read that ends after its caller has left keeps nothing.</summary>
    public void Keep(StoreView view)
    {
        lock (_gate)
        {
            held.Remove(_place);
            _version = view.Index;
            if (!_isDisposed)
            {
                held.Add(_place, view);
            }
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
            held.Remove(_place);
        }
    }
}
