namespace ActorEtcd.Persistence.Journal;

/// <summary>A pending append as a task. Its continuation may be slow, so it does not run on the writer's thread.</summary>
internal sealed class PendingFlush(IWalThreads threads) : PendingAppend
{
    private readonly TaskCompletionSource _done = new();

    public Task Task => _done.Task;

    protected internal override void Completed(long firstSegment, long lastSegment) => threads.Run(_done.SetResult);

    protected internal override void Failed(Exception cause) => threads.Run(() => _done.SetException(cause));
}
