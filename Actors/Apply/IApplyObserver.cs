namespace ActorEtcd.Apply;

/// <summary>Receives apply latencies for metrics. Called on the apply actor's thread; must not block or throw.</summary>
internal interface IApplyObserver
{
    /// <param name="op">The kind of command.</param>
    /// <param name="isSuccess">
    /// Whether the command succeeded. As in etcd, compacting an already compacted revision counts as success.
    /// </param>
    /// <param name="duration">Decoding it and changing the state, without publishing.</param>
    void Applied(AppliedOp op, bool isSuccess, TimeSpan duration);
}

/// <summary>An observer that does nothing.</summary>
internal sealed class SilentApplyObserver : IApplyObserver
{
    public static readonly SilentApplyObserver Instance = new();

    private SilentApplyObserver()
    {
    }

    public void Applied(AppliedOp op, bool isSuccess, TimeSpan duration)
    {
    }
}
