namespace ActorEtcd.Requests;

/// <summary>
/// Measures reads, for metrics, by a clock of its own. Called on the thread of each request: must be quick and must not throw.
/// </summary>
internal interface IReadObserver
{
    /// <summary>A range is about to be read from the store, whatever it waited for before.</summary>
    /// <returns>A timestamp to pass back when the read completes.</returns>
    long RangeBegins();

    void RangeEnded(long begun, bool isSuccess);
}

/// <summary>Measures nothing.</summary>
internal sealed class SilentReadObserver : IReadObserver
{
    public static readonly SilentReadObserver Instance = new();

    private SilentReadObserver()
    {
    }

    public long RangeBegins() => 0;

    public void RangeEnded(long begun, bool isSuccess)
    {
    }
}
