using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using ActorEtcd.Auth;
using ActorEtcd.Client;
using ActorEtcd.Concurrency;
using ActorEtcd.Host.Api.Backends;
using ActorEtcd.Host.Member.Embedding;
using ActorEtcd.Host.Member.Runtime;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Persistence.Embedding;
using ActorEtcd.Raft.Serving;
using ActorEtcd.Store;
using ActorEtcd.Watch;
using Akka.Actor;

namespace ActorEtcd.Host.Member.Api;

/// <summary>
/// Sends requests to the node of this actor system, which is replaced at each restart. They are not subject to role permissions.
/// </summary>
internal sealed partial class EmbeddedBackend : IEmbeddedBackend
{
    /// <summary>How often a watch resumes at one revision after its actor has failed.</summary>
    private const int ResumptionsMax = 3;

    private readonly ActorSystem _system;
    private readonly CancellationToken _terminated;
    private readonly Lock _gate = new();
    private TaskCompletionSource<EtcdNode> _node = NewNode();
    private TaskCompletionSource<EtcdNode> _next = NewNode();
    private TaskCompletionSource<string> _nextFailure = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private EmbeddedNode? _embedded;

    /// <summary>The most recent node that served; it may have stopped since.</summary>
    private EtcdNode? _served;

    /// <summary>The revision at which a node first served here. Watches created earlier start after it.</summary>
    private long _firstRevision;

    public EmbeddedBackend(ActorSystem system, CancellationToken terminated)
    {
        _system = system;
        _terminated = terminated;
        terminated.Register(End);
    }

    public string Kind => "embedded";

    public (string Address, int? Port) Server { get; } = (Environment.MachineName, null);

    public Task<EtcdNode> Node => Volatile.Read(ref _node).Task;

    public EtcdHealth Health => Node switch
    {
        { IsFaulted: true, Exception: var failure } => new EtcdHealth(IsHealthy: false, failure.InnerException!.Message),
        _ when _terminated.IsCancellationRequested => EtcdHealth.Terminated,
        { IsCompletedSuccessfully: true, Result: var node } => NodeHealth.Of(node),
        _ => new EtcdHealth(IsHealthy: false, _embedded?.PairWait ?? "the node is starting"),
    };

    public long KnownRevision => Volatile.Read(ref _served)?.View.Revision ?? 0;

    public bool WasRemovedAs(MemberId id) => Volatile.Read(ref _served)?.Settings.Raft.Id == id && Node.Exception?.InnerException?.Message == EmbeddedNode.Removed;

    public void Start(EmbeddedNode node)
    {
        _embedded = node;
        MemberGauges.Add(_system.Name, Measure, _terminated);
        node.Start(Fail);
    }

    public async Task RestartAsync()
    {
        var embedded = _embedded ?? throw new InvalidOperationException("the actor system has no embedded node: akka.etcd.data-directory is not set");
        embedded.Restart();
        await Node.ConfigureAwait(false);
    }

    /// <summary>Completes with the reason once the node has failed.</summary>
    public Task<string> FailureAsync()
    {
        lock (_gate)
        {
            return Node.Exception?.InnerException is NodeFailedException failure && !_terminated.IsCancellationRequested
                ? Task.FromResult(failure.Message)
                : _nextFailure.Task;
        }
    }

    /// <summary>The node is starting: requests wait for it.</summary>
    public void Expect()
    {
        lock (_gate)
        {
            if (_node.Task.IsCompleted)
            {
                Volatile.Write(ref _node, NewNode());
            }
        }
    }

    public void Serve(EtcdNode node)
    {
        lock (_gate)
        {
            if (_served is null)
            {
                Volatile.Write(ref _firstRevision, node.View.Revision);
            }

            Volatile.Write(ref _served, node);
            if (!_node.TrySetResult(node))
            {
                var served = NewNode();
                served.SetResult(node);
                Volatile.Write(ref _node, served);
            }

            _next.TrySetResult(node);
            _next = NewNode();
        }
    }

    public async Task<(long Used, long Quota)> SizeAsync(CancellationToken cancellationToken)
    {
        var node = await NodeAsync(cancellationToken).ConfigureAwait(false);
        return (node.UsedBytesOf(node.View), node.Settings.QuotaBytes);
    }

    public async Task<bool> TryCompactAsync(CancellationToken cancellationToken)
    {
        var node = await NodeAsync(cancellationToken).ConfigureAwait(false);
        return node.Settings.AutoCompaction.CompactsNearQuota && await node.Compactor.CompactOnceAsync(node.View).WaitAsync(cancellationToken).ConfigureAwait(false) switch
        {
            EtcdError.None => true,
            EtcdError.NoSpace => false,
            var error => throw new EtcdException(error),
        };
    }

    public async ValueTask<OpResult> ExecuteAsync(RequestOp request, CancellationToken cancellationToken)
    {
        var node = await NodeAsync(cancellationToken).ConfigureAwait(false);

        // Lease calls wait instead. A release is not repeated, so refusing it would keep the lock from the others until it expires.
        node.RefuseInOutage(TxnReads.NeedsQuorum(request) ? RequestClass.Read : RequestClass.Local);
        try
        {
            if (request is RangeRequest range)
            {
                return await node.RangeAsync(range, Credentials.Internal).WaitAsync(cancellationToken)
                    .ConfigureAwait(false);
            }

            var credentials = Credentials.Internal.Until(cancellationToken);
            var result = request switch
            {
                PutRequest put => node.PutAsync(put, credentials),
                DeleteRangeRequest delete => node.DeleteRangeAsync(delete, credentials),
                _ => node.TxnAsync((TxnRequest)request, credentials),
            };
            return await result.WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (EtcdException refusal) when (RefusedRequests.Explain(
            refusal, request, (node.Settings.TxnOpsMax, node.Settings.RequestBytesMax)) is { } explained)
        {
            throw explained;
        }
    }

    public async IAsyncEnumerable<IReadOnlyCollection<WatchEvent>> WatchAsync(
        WatchRange range, long fromRevision, bool withPrevious, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        EtcdNode? node = null;
        var from = fromRevision;
        var reached = 0L;
        var isResuming = false;
        var failures = (From: 0L, Count: 0);
        while (true)
        {
            reached = Math.Max(reached, node?.View.Revision ?? 0);
            if (!isResuming || node is not { Serving.IsClosed: false })
            {
                node = await NodeAfterAsync(node, cancellationToken).ConfigureAwait(false);
                failures = default;
            }

            isResuming = false;
            if (!await ServesAsync(node, cancellationToken).ConfigureAwait(false))
            {
                continue;
            }

            if (node.View.Revision < reached && await RevisionAsync(cancellationToken).ConfigureAwait(false) < reached)
            {
                throw BackendStore.RevisionWentBack();
            }

            from = from == 0 ? Volatile.Read(ref _firstRevision) + 1 : from;
            using var updates = await WatchQueue.OpenAsync(node, new CreateWatch(range) { StartRevision = from, PrevKv = withPrevious }).ConfigureAwait(false);
            updates?.ReportProgressAtCompactions(node.Views);
            while (updates is not null && await updates.NextAsync(cancellationToken).ConfigureAwait(false) is { } update)
            {
                if (update.Canceled)
                {
                    throw update.CompactRevision != 0
                        ? new EtcdException(EtcdError.Compacted)
                        : new EtcdException(EtcdError.WatchCanceled, update.CancelReason);
                }

                if (!update.Events.IsEmpty)
                {
                    yield return update.Events;
                    from = update.Events.LastRevision + 1;
                }
                else if (!update.Created)
                {
                    from = Math.Max(from, update.HeaderRevision + 1);
                }
            }

            // A stream that ends before its node has failed by itself, and no other node will come.
            isResuming = !node.Serving.IsClosed;
            if (isResuming)
            {
                failures = (from, failures.From == from ? failures.Count + 1 : 1);
                await BackOffAsync(failures.Count, from, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    public async Task<LeaseGrantResult> GrantAsync(long ttlSeconds, CancellationToken cancellationToken)
        => await (await LeasesAsync(cancellationToken).ConfigureAwait(false))
            .GrantAsync(ttlSeconds, cancellationToken).ConfigureAwait(false);

    public async Task<int?> CountKeysAsync(LeaseId lease, CancellationToken cancellationToken)
    {
        var node = await NodeAsync(cancellationToken).ConfigureAwait(false);
        var (ttl, keys) = await node.LeaseTimeToLiveAsync(lease, withKeys: true, Credentials.Internal)
            .WaitAsync(cancellationToken).ConfigureAwait(false);
        return ttl.RemainingSeconds < 0 ? null : keys.Length;
    }

    public async Task<long> RenewAsync(LeaseId lease, TimeSpan timeout, CancellationToken cancellationToken)
        => await (await LeasesAsync(cancellationToken).ConfigureAwait(false)).RenewAsync(lease, timeout, cancellationToken).ConfigureAwait(false);

    public async Task<long> TimeToLiveAsync(LeaseId lease, CancellationToken cancellationToken)
    {
        var node = await NodeAsync(cancellationToken).ConfigureAwait(false);
        node.RefuseInOutage(RequestClass.Read);
        var ttl = await node.LeaseTimeToLiveAsync(lease).WaitAsync(cancellationToken).ConfigureAwait(false);
        return ttl.RemainingSeconds;
    }

    public async Task RevokeAsync(LeaseId lease, CancellationToken cancellationToken)
        => await (await LeasesAsync(cancellationToken).ConfigureAwait(false)).RevokeAsync(lease, cancellationToken).ConfigureAwait(false);

    public async Task<ImmutableArray<ActorEtcd.Members.Member>> MembersAsync(CancellationToken cancellationToken)
    {
        var node = await NodeAsync(cancellationToken).ConfigureAwait(false);
        node.RefuseInOutage(RequestClass.Read);
        await node.LinearizeAsync().AsTask().Observed().WaitAsync(cancellationToken).ConfigureAwait(false);
        return [.. node.Members.Members.Values];
    }

    public async Task<ImmutableArray<ActorEtcd.Members.Member>> AddMemberAsync(string peerUrl, bool isLearner, CancellationToken cancellationToken)
    {
        // A server in the process has no embedded node, and always listens for peers.
        if (_embedded is not null && !EmbeddedSettings.HasTransport(_system.Settings.Config))
        {
            // The new member could never connect, and a voter would take the quorum with it.
            throw new InvalidOperationException(
                "this node has no peer listener; set EtcdOptions.InitialCluster (or the settings initial-cluster and "
                + "listen-for-peers), and restart the application before adding a member");
        }

        var node = await NodeAsync(cancellationToken).ConfigureAwait(false);
        if (node.Members is var table && MemberTransport.HasRunAlone(table))
        {
            var own = EmbeddedSettings.Read(EmbeddedSettings.SectionOf(_system.Settings.Config)).Startup.PeerUrls;
            await ReconfigureAsync(node, new MemberChange.Update(table.Members.Keys.Single(), own), cancellationToken).ConfigureAwait(false);
        }

        var member = new ActorEtcd.Members.Member(ClusterIdentity.AddedMemberId([peerUrl], TimeProvider.System.GetUtcNow()), string.Empty, [peerUrl], [], isLearner);
        var added = await ReconfigureAsync(node, new MemberChange.Add(member, node.Settings.LearnersMax), cancellationToken).ConfigureAwait(false);
        return [.. added.Members.Members.Values];
    }

    public async Task RemoveMemberAsync(MemberId id, CancellationToken cancellationToken)
        => await ReconfigureAsync(await NodeAsync(cancellationToken).ConfigureAwait(false), new MemberChange.Remove(id), cancellationToken).ConfigureAwait(false);

    private static ValueTask<MembersResult> ReconfigureAsync(EtcdNode node, MemberChange change, CancellationToken cancellationToken)
        => node.ReconfigureAsync(change, Credentials.Internal.Until(cancellationToken)).WaitAsync(cancellationToken);

    private static TaskCompletionSource<EtcdNode> NewNode() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    // The usual cause is a full heap, which other readers need time to release.
    private static Task BackOffAsync(int failures, long from, CancellationToken cancellationToken)
        => failures <= ResumptionsMax
            ? TimeProvider.System.DelayAsync(Delays.Retry * Math.Pow(4, failures - 1), cancellationToken)
            : throw new EtcdException(
                EtcdError.WatchCanceled,
                $"the watch has failed {failures} times at revision {from}, for the reason in the node's log; "
                + "read the keys again, and watch from a later revision");

    /// <returns>False if the node stopped first.</returns>
    private static async Task<bool> ServesAsync(EtcdNode node, CancellationToken cancellationToken)
    {
        try
        {
            await node.Serving.WaitAsync(static state => state == ServingState.Serving, cancellationToken).ConfigureAwait(false);
            return true;
        }
        catch (EtcdException)
        {
            return false;
        }
    }

    /// <summary>Reads the cluster's revision, through outages. A restarted node may still be catching up.</summary>
    private async Task<long> RevisionAsync(CancellationToken cancellationToken)
    {
        var read = new RangeRequest { Key = new byte[1], CountOnly = true };
        while (true)
        {
            try
            {
                return (await ExecuteAsync(read, cancellationToken).ConfigureAwait(false)).Revision;
            }
            catch (Exception failure) when (BackendStore.IsTransient(failure) && !_terminated.IsCancellationRequested)
            {
                await TimeProvider.System.DelayAsync(Delays.Retry, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Fails all further requests with the reason, and publishes it on the event stream.</summary>
    private void Fail(NodeFailedException failure)
    {
        lock (_gate)
        {
            if (!_node.TrySetException(failure))
            {
                var next = NewNode();
                next.SetException(failure);
                Volatile.Write(ref _node, next);
            }

            // Marks the exception as observed, since the application need not await the node.
            _ = _node.Task.Exception;
            if (_nextFailure.TrySetResult(failure.Message))
            {
                _nextFailure = new(TaskCreationOptions.RunContinuationsAsynchronously);
            }
        }

        _system.EventStream.Publish(new EtcdNodeFailed(failure.Message));
    }

    // The actor system has terminated, so fail everything that waits for a node.
    private void End()
    {
        lock (_gate)
        {
            _nextFailure.TrySetException(new EtcdException(EtcdError.Stopped));
            _ = _nextFailure.Task.Exception;
            foreach (var waited in new[] { _node, _next })
            {
                waited.TrySetException(new EtcdException(EtcdError.Stopped));
                _ = waited.Task.Exception;
            }
        }
    }

    /// <summary>Waits for the node that replaces the given one, or for the first node if it is null.</summary>
    private Task<EtcdNode> NodeAfterAsync(EtcdNode? ended, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            return _node.Task is { IsCompletedSuccessfully: true, Result: var node } && node != ended && !_terminated.IsCancellationRequested
                ? Task.FromResult(node)
                : _next.Task.WaitAsync(cancellationToken);
        }
    }

    private async ValueTask<NodeStore> LeasesAsync(CancellationToken cancellationToken)
        => new(await NodeAsync(cancellationToken).ConfigureAwait(false), Credentials.Internal);

    // A terminated actor system never responds, not even with an error.
    private ValueTask<EtcdNode> NodeAsync(CancellationToken cancellationToken)
        => _terminated.IsCancellationRequested ? throw new EtcdException(EtcdError.Stopped)
            : Node is { IsCompletedSuccessfully: true, Result.IsServing: true } running ? new(running.Result)
            : ServingNodeAsync(cancellationToken);

    // A node that has served stops doing so while it recovers its log.
    private async ValueTask<EtcdNode> ServingNodeAsync(CancellationToken cancellationToken)
    {
        var node = await Node.WaitAsync(cancellationToken).ConfigureAwait(false);
        await node.WaitUntilServingAsync(cancellationToken).ConfigureAwait(false);
        return node;
    }
}
