namespace ActorEtcd.TestKit;

/// <summary>Holds back the application's code while its instance is paused. Thread-safe.</summary>
/// <remarks>
/// The execution context says which instance a continuation belongs to, and unlike a synchronization context it
/// survives <c>ConfigureAwait(false)</c>, <c>Task.Run</c> and timers. The runtime only reports that a thread enters a
/// context, so that thread has to wait.
/// </remarks>
internal sealed class PauseGate
{
    private static readonly AsyncLocal<object?> Owner = new(OnSwitch);
    private static readonly object Test = new();
    private static readonly Lock PoolGate = new();

    private TaskCompletionSource? _resumed;

    /// <summary>Whether the calling code is part of an instance, and not of the test.</summary>
    public static bool IsInInstance => Owner.Value is PauseGate;

    /// <summary>A test that calls into the instance it has paused must not wait for its own <c>Resume</c>.</summary>
    public static void ExemptCaller() => Owner.Value ??= Test;

    /// <summary>Makes the calling code, and all that it starts, part of this instance.</summary>
    public void Enter() => Owner.Value = this;

    public void Close() => Interlocked.CompareExchange(ref _resumed, new TaskCompletionSource(), null);

    public void Open() => Interlocked.Exchange(ref _resumed, null)?.SetResult();

    /// <summary>Runs the work on the thread pool as part of this instance. It takes no thread while it waits.</summary>
    public void Run(Action work)
    {
        if (Volatile.Read(ref _resumed) is { } resumed)
        {
            resumed.Task.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(() => Run(work));
            return;
        }

        ThreadPool.UnsafeQueueUserWorkItem(
            static run =>
            {
                run.Gate.Enter();
                run.Work();
            },
            (Gate: this, Work: work),
            preferLocal: false);
    }

    // Other threads, and those that are in the middle of another instance's code, are needed by someone else.
    private static void OnSwitch(AsyncLocalValueChangedArgs<object?> change)
    {
        if (change is { ThreadContextChanged: true, PreviousValue: null, CurrentValue: PauseGate gate }
            && Volatile.Read(ref gate._resumed) is { } resumed && Thread.CurrentThread.IsThreadPoolThread)
        {
            ReserveThreads(1);
            resumed.Task.Wait();
            ReserveThreads(-1);
        }
    }

    // The pool grows too slowly by itself, which would pause the other instances too.
    private static void ReserveThreads(int count)
    {
        lock (PoolGate)
        {
            ThreadPool.GetMinThreads(out var workers, out var completions);
            ThreadPool.SetMinThreads(workers + count, completions);
        }
    }
}
