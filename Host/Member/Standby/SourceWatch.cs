using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using Akka.Event;

namespace ActorEtcd.Host.Member.Standby;

/// <summary>
/// A watch over all keys of the source, for one reader. While that reader waits for a download, the responses go to a
/// spool: the source would compact whatever a watch has not received, and cancel the watch.
/// </summary>
internal sealed class SourceWatch(
    SourceMember source,
    ISourceStream<WatchResponse> call,
    EventSpool spool,
    TimeProvider time,
    Action<LogLevel, string> log)
    : IAsyncDisposable
{
    /// <summary>Enough to outlast an election at the source.</summary>
    private const int ProbesMax = 5;

    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();

    /// <summary>The response after those in the spool, if it has been requested.</summary>
    private Task<WatchResponse>? _next;

    /// <summary>Set if the watch has ended, or if the spool does not take its next response.</summary>
    private volatile bool _isBroken;

    public ulong ClusterId => source.Header.ClusterId;

    /// <summary>Whether the watch has ended at a response that it can receive only in fragments.</summary>
    public bool HasOversizedResponse =>
        _next?.Exception?.InnerException is GrpcCallException { Code: StatusCode.ResourceExhausted };

    /// <exception cref="IOException">The spool cannot be read.</exception>
    public Task<WatchResponse> ReadAsync()
    {
        lock (_gate)
        {
            if (spool.Take() is { } spooled)
            {
                return Task.FromResult(spooled);
            }

            var next = _next ?? SourceMember.ReadAsync(call);
            (_next, _isBroken) = (null, false);
            return next;
        }
    }

    /// <summary>Spools the responses until the reader has caught up with them. Call it between two reads.</summary>
    public void ReadAhead()
    {
        Task<WatchResponse>? first = null;
        lock (_gate)
        {
            _next ??= first = SourceMember.ReadAsync(call);
        }

        _ = SpoolAsync(first).Observed();
    }

    /// <summary>Whether the watch still receives events over the connection on which it was opened.</summary>
    public async Task<bool> IsUnbrokenAsync(CancellationToken token)
    {
        for (var probes = 1; !_isBroken; probes++)
        {
            try
            {
                await source.CallAsync(EtcdMethods.Range, SourceMember.Probe()).ConfigureAwait(false);
                break;
            }
            catch (GrpcCallException failure) when (probes < ProbesMax && MayPass(failure))
            {
                await time.PauseAsync(ProbeInterval, token).ConfigureAwait(false);
            }
            catch (GrpcCallException failure)
            {
                // A watch outlives its token, and that refusal comes from the member too.
                return ClusterClient.IsAboutToken(failure.Detail) && !_isBroken;
            }
        }

        return !_isBroken;
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            lock (_gate)
            {
                (_next, _isBroken) = (null, true);
                spool.Dispose();
            }
        }
        finally
        {
            await call.DisposeAsync().ConfigureAwait(false);
        }
    }

    // A lost connection is Unavailable too, but has broken the watch, even if the watch does not show that yet.
    private static bool MayPass(GrpcCallException failure) => failure.Code == StatusCode.DeadlineExceeded
        || (failure.Code == StatusCode.Unavailable
            && failure.Detail.StartsWith("etcdserver: ", StringComparison.Ordinal));

    private async Task SpoolAsync(Task<WatchResponse>? reading)
    {
        while (reading is not null)
        {
            await ((Task)reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            lock (_gate)
            {
                var isTaken = _next != reading;
                reading = !isTaken && TrySpool(reading) ? _next = SourceMember.ReadAsync(call) : null;
            }
        }
    }

    // A response that is not spooled stays the next one, so the reader meets a failure after the events before it.
    private bool TrySpool(Task<WatchResponse> read)
    {
        try
        {
            if (read is { IsCompletedSuccessfully: true, Result: { Canceled: false, CompactRevision: 0 } response })
            {
                spool.Add(response);
                return true;
            }
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            log(
                LogLevel.WarningLevel,
                $"standby: cannot keep more events of the source, which must not compact them now: {failure.Message}");
        }

        _isBroken = true;
        return false;
    }
}
