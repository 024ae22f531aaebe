namespace ActorEtcd.Host.Member.AkkaPersistence;

/// <summary>Runs the operations of each persistence id one at a time, in the order of the calls.</summary>
internal sealed class KeyedQueue
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Task> _last = [];

    public Task RunAsync(string id, Func<Task> operation) => RunAsync(id, async () =>
    {
        await operation().ConfigureAwait(false);
        return true;
    });

    public async Task<T> RunAsync<T>(string id, Func<Task<T>> operation)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task previous;
        lock (_gate)
        {
            previous = _last.GetValueOrDefault(id, Task.CompletedTask);
            _last[id] = done.Task;
        }

        try
        {
            await previous.ConfigureAwait(false);
            return await operation().ConfigureAwait(false);
        }
        finally
        {
            lock (_gate)
            {
                if (_last[id] == done.Task)
                {
                    _last.Remove(id);
                }
            }

            done.SetResult();
        }
    }
}
