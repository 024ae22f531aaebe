using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Protos.Mvccpb;
using ActorEtcd.Host.Server.Api.Forwarding;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.GrpcProxy.Leasing;

/// <summary>
/// Serves reads from keys that this proxy owns (etcd: <c>clientv3/leasing</c>). A single-key read acquires ownership by creating a
/// leasing key. Later reads are served locally until another proxy revokes the ownership in order to write. Reads are linearizable only
/// if all writers use a proxy with the same leasing prefix.
/// </summary>
internal sealed class LeasingKv(
    ClusterKv kv, LeasingTable table, LeasingSession session, OwnershipTransfer transfer, KeyNamespace leasingKeys, RevisionsSeen seen)
    : IClusterKv
{
    private const int PointsMax = 60;
    private const int RangesMax = 16;

    private ResponseHeader _header = new();

    public async Task<ReadOnlyMemory<byte>> RangeAsync(RangeRequest request, CallContext context)
    {
        if (!OwnedResponse.IsPlain(request) || !IsAnonymous(context) || leasingKeys.All.Contains(request.Key))
        {
            return await kv.RangeAsync(request, context);
        }

        // Read the revision before the table: an owned value is then valid at this revision, or at its own if that is later.
        var newest = seen.Newest;
        var owned = table.Read(find => find(request.Key) is { } found
            ? new RangeResponse(OwnedResponse.Of(request, found.Pair)) { Header = HeaderAt(Math.Max(newest, found.AsOf)) }
            : null);
        if (owned is not null)
        {
            return owned.ToByteArray();
        }

        return !request.Serializable && table.TryAcquire(request.Key) is { } acquisition
            ? await AcquireAsync(acquisition, request, context)
            : await kv.RangeAsync(request, context);
    }

    public Task<ReadOnlyMemory<byte>> PutAsync(PutRequest request, CallContext context)
        => WriteAsync(new() { RequestPut = request }, [new(request.Key, ByteString.Empty)], context);

    public Task<ReadOnlyMemory<byte>> DeleteRangeAsync(DeleteRangeRequest request, CallContext context)
        => WriteAsync(new() { RequestDeleteRange = request }, [new(request.Key, request.RangeEnd)], context);

    public async Task<ReadOnlyMemory<byte>> TxnAsync(TxnRequest request, CallContext context)
    {
        if (IsAnonymous(context))
        {
            var newest = seen.Newest;
            var isKnown = false;
            var owned = table.Read(find => OwnedResponse.Of(request, key =>
            {
                var found = find(key);
                isKnown |= found is not null;
                newest = Math.Max(newest, found?.AsOf ?? 0);
                return found;
            }));
            if (owned is not null && isKnown)
            {
                owned.Header = HeaderAt(newest);
                return owned.ToByteArray();
            }
        }

        var written = TxnKeys.Written(request);
        if (written.Count == 0)
        {
            return await kv.TxnAsync(request, context);
        }

        return await WriteAsync(new RequestOp { RequestTxn = request }, written, context);
    }

    // The proxy cannot check permissions, so an authenticated call suspends leasing to keep cached values from leaking between users.
    private bool IsAnonymous(CallContext context)
    {
        if (context.IsAnonymous)
        {
            return true;
        }

        session.Suspend();
        return false;
    }

    private ResponseHeader HeaderAt(long revision) => new(Volatile.Read(ref _header)) { Revision = revision };

    private async Task<ReadOnlyMemory<byte>> AcquireAsync(
        Acquisition acquisition, RangeRequest request, CallContext context)
    {
        TxnResponse response;
        try
        {
            var acquire = LeasingTxn.Acquire(request, leasingKeys.In(request.Key), acquisition.Lease);
            response = TxnResponse.Parser.ParseFrom((await kv.TxnAsync(acquire, context, mayRepeat: true)).Span);
        }
        catch (GrpcStatusException)
        {
            // Acquisition failed; fall back to a plain read.
            table.Abandon(acquisition);
            return await kv.RangeAsync(request, context);
        }
        catch
        {
            table.Abandon(acquisition);
            throw;
        }

        Volatile.Write(ref _header, response.Header);
        var read = response.Responses[0].ResponseRange;
        if (!response.Succeeded)
        {
            _ = AbandonAsync(acquisition, response.Responses[1].ResponseRange);
            return new RangeResponse(read) { Header = response.Header }.ToByteArray();
        }

        var pair = read.Kvs.Count > 0 ? read.Kvs[0] : null;
        var revision = response.Header.Revision;
        if (!table.TryComplete(acquisition, revision, pair, out var evicted))
        {
            _ = transfer.ReleaseAsync(acquisition.Key, revision);
        }

        foreach (var owned in evicted)
        {
            _ = transfer.ReleaseAsync(owned.Key, owned.Revision);
        }

        return new RangeResponse(OwnedResponse.Of(request, pair)) { Header = response.Header }.ToByteArray();
    }

    // A leasing key of this session without a table entry was left by an attempt whose response was lost.
    private async Task AbandonAsync(Acquisition acquisition, RangeResponse leasing)
    {
        if (leasing.Kvs.Count > 0 && leasing.Kvs[0].Lease == acquisition.Lease)
        {
            await transfer.ReleaseAsync(acquisition.Key, leasing.Kvs[0].CreateRevision);
        }

        table.Abandon(acquisition);
    }

    /// <summary>Performs a write, first revoking other proxies' ownership of its keys and waiting for their release.</summary>
    private async Task<ReadOnlyMemory<byte>> WriteAsync(
        RequestOp operation, IReadOnlyList<KeyInterval> keys, CallContext context)
    {
        if (!context.IsAnonymous)
        {
            // Otherwise the written value would replace an owned one, which anonymous clients read.
            session.Suspend();
        }

        var written = CoalesceGuards(keys);
        var intent = table.Announce(written);
        try
        {
            // Once in-flight acquisitions finish, this proxy creates no new leasing keys for the written keys.
            await Task.WhenAll(intent.Acquisitions).WaitAsync(context.Cancellation);
            HashSet<KeyInterval> ownRanges = [];
            while (true)
            {
                context.Cancellation.ThrowIfCancellationRequested();
                var begun = table.Begin(written, ownRanges);
                var attempt = new GuardedWrite(operation, written, begun, ownRanges, seen.Newest, leasingKeys);
                var (response, own) = await SendAsync(attempt, begun, context);
                if (response.Succeeded)
                {
                    return own;
                }

                await ResolveConflictsAsync([.. attempt.Found(response)], begun, ownRanges, context);
            }
        }
        finally
        {
            table.Withdraw(intent);
        }
    }

    private async Task<WrappedResponse> SendAsync(GuardedWrite attempt, WriteInProgress begun, CallContext context)
    {
        WrappedResponse wrapped;
        try
        {
            wrapped = WrappedResponse.Parse(await kv.TxnAsync(attempt.Request, context, mayRepeat: false));
        }
        catch (GrpcStatusException rejection) when (IsRefusal(rejection.Status.Code))
        {
            KeepAll(begun);
            throw;
        }
        catch
        {
            foreach (var owned in begun.Touched)
            {
                table.LoseUnsettled(owned);
                _ = transfer.ReleaseAsync(owned.Key, owned.Revision);
            }

            throw;
        }

        var response = wrapped.Guard;
        Volatile.Write(ref _header, response.Header);
        if (!response.Succeeded)
        {
            KeepAll(begun);
            return wrapped;
        }

        foreach (var (owned, pair) in attempt.Left(response))
        {
            if (!table.Settle(owned, response.Header.Revision, pair))
            {
                _ = transfer.ReleaseAsync(owned.Key, owned.Revision);
            }
        }

        return wrapped;
    }

    private void KeepAll(WriteInProgress begun)
    {
        foreach (var owned in begun.Touched)
        {
            table.Settle(owned);
        }
    }

    private async Task ResolveConflictsAsync(
        IReadOnlyList<(KeyInterval? Range, KeyValue Leasing)> found, WriteInProgress begun, HashSet<KeyInterval> ownRanges, CallContext context)
    {
        ownRanges.Clear();
        List<Task> departures = [];
        foreach (var (range, leasing) in found)
        {
            var key = leasingKeys.Out(leasing.Key);
            var isOwn = begun.Lease != 0 && leasing.Lease == begun.Lease;
            if (isOwn && range is { } own)
            {
                ownRanges.Add(own);
            }
            else if (isOwn && begun.Touched.Any(owned => owned.Key.Equals(key) && owned.Revision == leasing.CreateRevision))
            {
                // This proxy's current leasing key did not cause the conflict.
            }
            else
            {
                table.Disown(key, leasing.CreateRevision);
                departures.Add(isOwn ? transfer.ReleaseAsync(key, leasing.CreateRevision) : transfer.RevokeAsync(leasing, context));
            }
        }

        await Task.WhenAll(departures);
    }

    private static bool IsRefusal(StatusCode code) => code is StatusCode.InvalidArgument or StatusCode.NotFound or StatusCode.FailedPrecondition
        or StatusCode.PermissionDenied or StatusCode.Unauthenticated or StatusCode.OutOfRange or StatusCode.AlreadyExists;

    // Transactions allow at most 128 comparisons, so many keys are guarded by one covering range. This may revoke more keys than
    // necessary, but never fewer.
    private static IReadOnlyList<KeyInterval> CoalesceGuards(IReadOnlyList<KeyInterval> written)
    {
        KeyInterval[] distinct = [.. written.Distinct()];
        return distinct.Count(static keys => keys.IsPoint) <= PointsMax && distinct.Count(static keys => !keys.IsPoint) <= RangesMax
            ? distinct
            : [KeyInterval.Covering(distinct)];
    }
}
