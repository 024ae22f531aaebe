using System.Threading.Tasks.Sources;

namespace ActorEtcd.Dispatch;

/// <summary>
/// Connects a caller's task to the actors. The caller awaits <see cref="Completion"/> and an actor completes it; only the first
/// completion counts.
/// </summary>
/// <typeparam name="T">The type of the result.</typeparam>
internal class Pending<T> : IValueTaskSource<T>, IThreadPoolWorkItem
{
    private ManualResetValueTaskSourceCore<T> _core;
    private T? _result;
    private Exception? _error;
    private int _completed;

    /// <summary>The result, or an <see cref="EtcdException"/>. Await it only once.</summary>
    public ValueTask<T> Completion => new(this, _core.Version);

    public bool IsCompleted => Volatile.Read(ref _completed) != 0;

    /// <summary>Null if the result is wanted until the request times out.</summary>
    public Caller? Caller { get; init; }

    /// <summary>Cancels the request if its caller has left. Call it before each attempt.</summary>
    /// <returns>Whether it did.</returns>
    public bool CancelIfAbandoned() => Caller is { HasLeft: true } && TryFail(new OperationCanceledException("the caller has left"));

    public virtual bool TryComplete(T result)
    {
        if (Interlocked.Exchange(ref _completed, 1) != 0)
        {
            return false;
        }

        _result = result;
        InlineExecutor.Complete(this);
        return true;
    }

    public bool TryFail(EtcdError error) => TryFail(new EtcdException(error));

    public bool TryFail(Exception error)
    {
        if (Interlocked.Exchange(ref _completed, 1) != 0)
        {
            return false;
        }

        _error = error;
        InlineExecutor.Complete(this);
        return true;
    }

    /// <summary>Runs the caller's continuation on this thread.</summary>
    void IThreadPoolWorkItem.Execute()
    {
        if (_error is null)
        {
            _core.SetResult(_result!);
        }
        else
        {
            _core.SetException(_error);
        }
    }

    T IValueTaskSource<T>.GetResult(short token) => _core.GetResult(token);

    ValueTaskSourceStatus IValueTaskSource<T>.GetStatus(short token) => _core.GetStatus(token);

    void IValueTaskSource<T>.OnCompleted(
        Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags)
        => _core.OnCompleted(continuation, state, token, flags);
}

/// <summary>A message that a task awaits. If it becomes a dead letter, the task is failed and nothing is logged.</summary>
internal interface IAwaitedRequest : INodeMessage
{
    void Fail(EtcdError error);
}
