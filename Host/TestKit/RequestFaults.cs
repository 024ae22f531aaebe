using ActorEtcd.Apply;
using ActorEtcd.Messages;
using ActorEtcd.Store;

namespace ActorEtcd.TestKit;

/// <summary>Fails one instance's requests before they reach the store. Thread-safe.</summary>
internal sealed class RequestFaults(int seed)
{
    /// <summary>Keeps a caller that retries without a pause from taking a whole core.</summary>
    private static readonly TimeSpan RoundTrip = TimeSpan.FromMilliseconds(10);

    private static readonly TimeSpan LatenessMax = TimeSpan.FromSeconds(2);

    private static readonly EtcdError[] Transient = [.. DocumentedFailure.ErrorsOf(EtcdFault.FailRequests)];

    private readonly Lock _gate = new();
    private readonly Random _random = new(seed);
    private TaskCompletionSource? _nextWrite;

    /// <summary>Completes, and never fails, once the failed writes that are still to be applied have been.</summary>
    private Task _late = Task.CompletedTask;

    public CompactedHistory History { get; } = new();

    public bool IsFull { get; set; }

    public bool IsFlaky { get; set; }

    public void Heal()
    {
        IsFull = IsFlaky = false;
        History.Heal();
        _ = ApplyLateWritesAsync();
    }

    public Task AdmitGrantAsync(CancellationToken stop) => FailAsync(IsFull ? EtcdError.NoSpace : Draw(), stop);

    public Task AdmitWatchAsync(long fromRevision, CancellationToken stop)
        => FailAsync(History.Hides(fromRevision) ? EtcdError.Compacted : EtcdError.None, stop);

    public async ValueTask<OpResult> SendAsync(
        RequestOp request, Func<RequestOp, CancellationToken, ValueTask<OpResult>> send, CancellationToken stop)
    {
        var isRead = request is RangeRequest || (request is TxnRequest txn && TxnReads.IsReadOnly(txn));
        if (!isRead)
        {
            // A write that waits in the log is overtaken by reads, but not by the same member's next write.
            await ApplyLateWritesAsync().WaitAsync(stop).ConfigureAwait(false);
        }

        var drawn = TxnReads.NeedsQuorum(request) ? Draw() : EtcdError.None;
        var error = IsCompacted(request) ? EtcdError.Compacted
            : IsFull && AlarmGuard.TakesSpace(request) ? EtcdError.NoSpace
            : isRead && drawn != EtcdError.None ? EtcdError.Timeout
            : drawn;
        if (!isRead && error is EtcdError.Timeout or EtcdError.TimeoutDueToLeaderFail)
        {
            // The caller may reuse its buffers once the call has failed.
            var copy = (RequestOp)CommandCodec.Decode(CommandCodec.Encode(requestId: 1, request)).Command;
            MayApplyLater(async () => await send(copy, CancellationToken.None).ConfigureAwait(false));
        }

        await FailAsync(error, stop).ConfigureAwait(false);
        return await send(request, stop).ConfigureAwait(false);
    }

    private static async Task FailAsync(EtcdError error, CancellationToken stop)
    {
        if (error != EtcdError.None)
        {
            await Task.Delay(RoundTrip, stop).ConfigureAwait(false);
            throw new EtcdException(error, "the test has failed this request");
        }
    }

    // Only the store knows which branch follows a condition.
    private bool IsCompacted(RequestOp request) => request switch
    {
        RangeRequest read => History.Hides(read.Revision),
        TxnRequest { Compares.IsEmpty: true } txn => txn.Success.Any(IsCompacted),
        _ => false,
    };

    private EtcdError Draw()
    {
        lock (_gate)
        {
            return IsFlaky && _random.Next(2) == 0 ? Transient[_random.Next(Transient.Length)] : EtcdError.None;
        }
    }

    private void MayApplyLater(Func<Task> apply)
    {
        lock (_gate)
        {
            if (_random.Next(3) > 0)
            {
                _nextWrite ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
                _late = ApplyAsync(_late, _nextWrite.Task);
            }
        }

        async Task ApplyAsync(Task earlier, Task nextWrite)
        {
            await nextWrite.WaitAsync(LatenessMax).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await earlier.ConfigureAwait(false);
            await apply().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private Task ApplyLateWritesAsync()
    {
        lock (_gate)
        {
            _nextWrite?.SetResult();
            _nextWrite = null;
            return _late;
        }
    }
}
