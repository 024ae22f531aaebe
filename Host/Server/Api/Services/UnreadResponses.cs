namespace ActorEtcd.Host.Server.Api.Services;

/// <summary>
/// Counts the control responses that a watch client has not read. Unlike events they cannot be reread from the store, so, as in etcd,
/// the stream stops reading requests to bound them. Thread-safe.
/// </summary>
internal sealed class UnreadResponses
{
    /// <summary>Many, since some clients create all their watchers before they read.</summary>
    public const int CountMax = 50_000;

    private readonly Lock _gate = new();
    private int _count;
    private TaskCompletionSource? _capacity;

    public int Count => Volatile.Read(ref _count);

    public void Add()
    {
        lock (_gate)
        {
            _count++;
        }
    }

    public void Remove()
    {
        lock (_gate)
        {
            if (--_count <= CountMax / 2)
            {
                _capacity?.SetResult();
                _capacity = null;
            }
        }
    }

    /// <summary>Completes when the next request may be read.</summary>
    /// <param name="sending">The task that sends responses. Its completion also ends the wait.</param>
    public Task WaitForCapacityAsync(Task sending)
    {
        lock (_gate)
        {
            if (_count < CountMax)
            {
                return Task.CompletedTask;
            }

            _capacity ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            return Task.WhenAny(_capacity.Task, sending);
        }
    }
}
