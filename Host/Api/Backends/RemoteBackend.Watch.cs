using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using System.Threading.Channels;
using ActorEtcd.Concurrency;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Messages;
using ActorEtcd.Watch;
using Rpc = ActorEtcd.Host.Protos.Etcdserverpb;

namespace ActorEtcd.Host.Api.Backends;

// Each watch has a stream of its own, so that a slow reader pauses only its own watch.
internal sealed partial class RemoteBackend
{
    public async IAsyncEnumerable<IReadOnlyCollection<WatchEvent>> WatchAsync(
        WatchRange range, long fromRevision, bool withPrevious, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var request = KvMapping.WatchOf(range, fromRevision);
        request.PrevKv = withPrevious;
        request.Fragment = true;

        // Progress moves the revision at which an idle watch resumes, which would otherwise be compacted in time.
        request.ProgressNotify = true;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _terminated, RolledBack);
        var batches = Channel.CreateBounded<ImmutableArray<WatchEvent>>(new BoundedChannelOptions(1) { SingleReader = true, SingleWriter = true });
        var running = RunWatchAsync(request, batches.Writer, stop.Token, cancellationToken);
        try
        {
            // A cancellation completes the channel.
            await foreach (var batch in batches.Reader.ReadAllAsync(CancellationToken.None).ConfigureAwait(false))
            {
                cancellationToken.ThrowIfCancellationRequested();
                yield return batch;
            }
        }
        finally
        {
            await stop.CancelAsync().ConfigureAwait(false);
            await ((Task)running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        var end = await running.ConfigureAwait(false);
        if (end is not OperationCanceledException || !cancellationToken.IsCancellationRequested)
        {
            throw end;
        }
    }

    /// <returns>Why the watch has ended. It is thrown only if the reader still listens.</returns>
    private async Task<Exception> RunWatchAsync(
        Rpc.WatchCreateRequest request, ChannelWriter<ImmutableArray<WatchEvent>> batches, CancellationToken stop, CancellationToken callers)
    {
        _demand.OnActivity();
        try
        {
            // Also for a watch of old revisions, whose events must not pass for the cluster's first known revision.
            var first = await ClusterClient.RetryAsync(() => FirstRevisionAsync(stop).AsTask(), stop).ConfigureAwait(false);
            request.StartRevision = request.StartRevision == 0 ? first + 1 : request.StartRevision;
            while (await StreamAsync(request, batches, stop).ConfigureAwait(false) is { } canceled)
            {
                await CheckResumableAsync(request, canceled, stop).ConfigureAwait(false);
                await TimeProvider.System.DelayAsync(Delays.Retry, stop).ConfigureAwait(false);
            }
        }
        catch (Exception failure) when (Translate(failure, isIdempotent: true, callers) is { } translated)
        {
            var watched = new RangeRequest { Key = request.Key.Memory, RangeEnd = request.RangeEnd.Memory };
            return Explained(translated, watched);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The same as a stop between two responses.
        }
        finally
        {
            batches.Complete();
        }

        // If neither the caller nor the store's end has stopped the watch, a rollback has.
        return Translate(new OperationCanceledException(), isIdempotent: true, callers)
            ?? BackendStore.RevisionWentBack();
    }

    /// <summary>Passes on events, across failovers, and keeps the request's start revision behind the last one.</summary>
    /// <returns>The response with which the server cancelled the watch; null after a stop.</returns>
    private async Task<Rpc.WatchResponse?> StreamAsync(Rpc.WatchCreateRequest request, ChannelWriter<ImmutableArray<WatchEvent>> batches, CancellationToken stop)
    {
        Rpc.WatchResponse? canceled = null;
        using var session = new WatchSession();
        await session.AddAsync(request, HandleAsync).ConfigureAwait(false);
        await session.RunAsync(_client, stop).ConfigureAwait(false);
        return canceled;

        async Task HandleAsync(Rpc.WatchResponse response)
        {
            request.StartRevision = WatchSession.NextAfter(response, request.StartRevision);
            if (response.Canceled)
            {
                canceled = response;
            }
            else if (response.Events is [.., { Kv.ModRevision: var last }])
            {
                Observe(last);
                _demand.OnActivity();
                await batches.WriteAsync([.. response.Events.Select(KvMapping.EventOf)], stop).ConfigureAwait(false);
            }
        }
    }

    private async Task CheckResumableAsync(Rpc.WatchCreateRequest request, Rpc.WatchResponse canceled, CancellationToken stop)
    {
        var reason = canceled.CancelReason;
        if (canceled.CompactRevision != 0)
        {
            throw new EtcdException(EtcdError.Compacted);
        }

        if (reason.EndsWith(EtcdErrors.PermissionDenied.Message, StringComparison.Ordinal) || reason.EndsWith(EtcdErrors.UserEmpty.Message, StringComparison.Ordinal))
        {
            // etcd 3.4 gives the same reason for an expired token. A read renews the token, or fails with the true cause.
            var read = new Rpc.RangeRequest { Key = request.Key, RangeEnd = request.RangeEnd, CountOnly = true };
            await _client.RetryAsync(EtcdMethods.Range, read, isIdempotent: true, _timeout, stop).ConfigureAwait(false);
        }
        else if (!reason.EndsWith(EtcdErrors.TooManyRequests.Message, StringComparison.Ordinal))
        {
            throw new EtcdException(EtcdError.WatchCanceled, reason);
        }
    }
}
