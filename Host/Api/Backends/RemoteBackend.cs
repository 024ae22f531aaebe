using System.Collections.Immutable;
using System.Net;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using ActorEtcd.Store;
using Microsoft.Extensions.Logging;
using Rpc = ActorEtcd.Host.Protos.Etcdserverpb;

namespace ActorEtcd.Host.Api.Backends;

/// <summary>Sends requests to a remote cluster, ActorEtcd or etcd, over one connection that moves between the endpoints.</summary>
internal sealed partial class RemoteBackend : IEtcdBackend
{
    private readonly ClusterClient _client;
    private readonly RemoteSettings _settings;
    private readonly RemoteStore _leases;
    private readonly TimeSpan _timeout;
    private readonly Action<LogLevel, string> _log;
    private readonly CancellationToken _terminated;
    private long _firstRevision;
    private long _knownRevision;

    public RemoteBackend(RemoteSettings settings, Action<LogLevel, string> log, CancellationToken terminated)
    {
        var idleSeconds = Math.Min(3 * settings.RequestTimeout.TotalSeconds, IdleSecondsMax);
        _demand = new(TimeProvider.System, TimeSpan.FromSeconds(idleSeconds));

        // A watch closes the connection when its member loses the leader or misses a keepalive ping.
        _client = ClusterClient.Create(settings.Client with { OnConnectionClosed = _demand.OnActivity });
        _settings = settings;
        _leases = new RemoteStore(_client);
        _timeout = settings.RequestTimeout;
        _log = log;
        _terminated = terminated;
        _ = MonitorAsync();
    }

    public string Kind => "remote";

    public TimeSpan RequestTimeout => _timeout;

    public (string Address, int? Port) Server => _client.CurrentEndpoint switch
    {
        { Address: IPEndPoint numeric, Host: var host } => (host, numeric.Port),
        { Address: DnsEndPoint named } => (named.Host, named.Port),
        var socket => ($"{socket.Address}", null),
    };

    public long KnownRevision => Volatile.Read(ref _knownRevision);

    public async ValueTask<OpResult> ExecuteAsync(RequestOp request, CancellationToken cancellationToken)
    {
        var isRead = request is RangeRequest || (request is TxnRequest reads && TxnReads.IsReadOnly(reads));
        _demand.OnActivity();
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _terminated);
        try
        {
            // Watches that were created before the first contact must start before this request.
            await FirstRevisionAsync(either.Token).ConfigureAwait(false);
            if (request is TxnRequest txn)
            {
                // Refuses what the codec cannot write. The server applies its own limit.
                RequestValidation.Check(txn, int.MaxValue);
            }

            var result = await _client.RetryWithinAsync(KvMethods.Of(request), request, isRead, _timeout, either.Token)
                .ConfigureAwait(false);
            Observe(result.Revision);
            return result;
        }
        catch (Exception failure) when (Translate(failure, isRead, cancellationToken) is { } translated)
        {
            throw Explained(translated, request);
        }
    }

    // A duplicate lease has no keys and expires.
    public async Task<LeaseGrantResult> GrantAsync(long ttlSeconds, CancellationToken cancellationToken)
    {
        var request = new Rpc.LeaseGrantRequest { TTL = ttlSeconds };
        var granted = await CallAsync(EtcdMethods.LeaseGrant, request, isIdempotent: true, cancellationToken)
            .ConfigureAwait(false);
        return new LeaseGrantResult(granted.Header.Revision, new LeaseId(granted.ID), granted.TTL);
    }

    public async Task<long> RenewAsync(LeaseId lease, TimeSpan timeout, CancellationToken cancellationToken)
    {
        _demand.OnActivity();
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _terminated);
        try
        {
            return await _leases.RenewAsync(lease, timeout, either.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (Translate(failure, isIdempotent: true, cancellationToken) is { } translated)
        {
            throw translated;
        }
    }

    public async Task<long> TimeToLiveAsync(LeaseId lease, CancellationToken cancellationToken)
    {
        var request = new Rpc.LeaseTimeToLiveRequest { ID = lease.Value };
        return (await CallAsync(EtcdMethods.LeaseTimeToLive, request, isIdempotent: true, cancellationToken)
            .ConfigureAwait(false)).TTL;
    }

    public async Task<int?> CountKeysAsync(LeaseId lease, CancellationToken cancellationToken)
    {
        var request = new Rpc.LeaseTimeToLiveRequest { ID = lease.Value, Keys = true };
        var found = await CallAsync(EtcdMethods.LeaseTimeToLive, request, isIdempotent: true, cancellationToken)
            .ConfigureAwait(false);
        return found.TTL < 0 ? null : found.Keys.Count;
    }

    public async Task RevokeAsync(LeaseId lease, CancellationToken cancellationToken)
    {
        try
        {
            var request = new Rpc.LeaseRevokeRequest { ID = lease.Value };
            Observe((await CallAsync(EtcdMethods.LeaseRevoke, request, isIdempotent: true, cancellationToken).ConfigureAwait(false)).Header.Revision);
        }
        catch (EtcdException failure) when (failure.Error == EtcdError.LeaseNotFound)
        {
            // Already expired or revoked.
        }
    }

    public async Task<ImmutableArray<ActorEtcd.Members.Member>> MembersAsync(CancellationToken cancellationToken)
    {
        // etcd 3.4 ignores the request's flag.
        await LinearizeAsync(cancellationToken).ConfigureAwait(false);
        var request = new Rpc.MemberListRequest { Linearizable = true };
        return MembersOf((await CallAsync(EtcdMethods.MemberList, request, isIdempotent: true, cancellationToken).ConfigureAwait(false)).Members);
    }

    public async Task<ImmutableArray<ActorEtcd.Members.Member>> AddMemberAsync(string peerUrl, bool isLearner, CancellationToken cancellationToken)
    {
        var request = new Rpc.MemberAddRequest { PeerURLs = { peerUrl }, IsLearner = isLearner };
        return MembersOf((await CallAsync(AdminMethods.MemberAdd, request, isIdempotent: false, cancellationToken).ConfigureAwait(false)).Members);
    }

    public Task RemoveMemberAsync(MemberId id, CancellationToken cancellationToken)
        => CallAsync(AdminMethods.MemberRemove, new Rpc.MemberRemoveRequest { ID = id.Value }, isIdempotent: false, cancellationToken);

    private static ImmutableArray<ActorEtcd.Members.Member> MembersOf(IEnumerable<Rpc.Member> members) =>
    [
        .. members
            .Select(static member => new ActorEtcd.Members.Member(new MemberId(member.ID), member.Name, [.. member.PeerURLs], [.. member.ClientURLs], member.IsLearner))
            .OrderBy(static member => member.Id),
    ];

    private static EtcdException ErrorOf(ClientRpcException failure, bool isIdempotent)
    {
        if (EtcdErrors.QuotaRefusalOf(failure.Detail) is { } refusal)
        {
            return refusal;
        }

        var known = EtcdErrors.ErrorOf(failure.Detail);
        if (known == EtcdError.NoSpace && !isIdempotent)
        {
            // etcd applies the write that exceeds its quota, and then responds with this error.
            return new EtcdException(known).WithUnknownOutcome();
        }

        if (known != EtcdError.None && (!failure.IsTransient || known == EtcdError.TooManyRequests))
        {
            // Stopped means to callers that their own actor system has terminated.
            return known == EtcdError.Stopped ? new EtcdException(EtcdError.TimeoutDueToConnectionLost, failure.Detail) : new EtcdException(known);
        }

        var error = failure switch
        {
            { IsTransient: true } => isIdempotent ? EtcdError.Timeout : EtcdError.NoLeader,
            { Code: StatusCode.ResourceExhausted }
                when failure.Detail.Contains("message larger than max", StringComparison.Ordinal)
                => EtcdError.RequestTooLarge,
            { Code: StatusCode.Unimplemented } => EtcdError.UnknownMethod,
            { Code: StatusCode.DeadlineExceeded } or { Detail: ClientRpcException.DeadlineText } => EtcdError.Timeout,

            // Whatever else went wrong, the request may have been applied.
            _ => EtcdError.TimeoutDueToConnectionLost,
        };

        // A proxy reports a response that exceeds its limit with the same words as a request.
        var translated = new EtcdException(error, failure.Detail);
        return error == EtcdError.RequestTooLarge && !isIdempotent ? translated.WithUnknownOutcome() : translated;
    }

    // The server names neither the user nor the key.
    private Exception Explained(Exception failure, RequestOp request)
    {
        var user = _settings.Client.User is { } name ? $"the user \"{name}\"" : "this client";
        return failure switch
        {
            EtcdException { Error: EtcdError.PermissionDenied } => new EtcdException(
                EtcdError.PermissionDenied,
                $"{user} may not make this request for {RefusedRequests.KeysOf(request)}; "
                + "check the permissions of its roles"),
            EtcdException refusal => RefusedRequests.Explain(refusal, request, limits: null) ?? refusal,
            _ => failure,
        };
    }

    /// <returns>Null for a failure that the caller should see unchanged.</returns>
    private Exception? Translate(Exception failure, bool isIdempotent, CancellationToken cancellationToken) => failure switch
    {
        OperationCanceledException when cancellationToken.IsCancellationRequested => new OperationCanceledException(cancellationToken),
        OperationCanceledException or ClientRpcException when _terminated.IsCancellationRequested => new EtcdException(EtcdError.Stopped),
        ClientRpcException refusal => ErrorOf(refusal, isIdempotent),
        _ => null,
    };

    private async Task<TResponse> CallAsync<TRequest, TResponse>(
        GrpcMethod<TRequest, TResponse> method, TRequest request, bool isIdempotent, CancellationToken cancellationToken)
    {
        _demand.OnActivity();
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _terminated);
        try
        {
            await FirstRevisionAsync(either.Token).ConfigureAwait(false);
            return await _client.RetryWithinAsync(method, request, isIdempotent, _timeout, either.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (Translate(failure, isIdempotent, cancellationToken) is { } translated)
        {
            throw translated;
        }
    }

    private async ValueTask<long> FirstRevisionAsync(CancellationToken cancellationToken)
    {
        if (KnownRevision == 0)
        {
            await ReadRevisionAsync(_timeout, cancellationToken).ConfigureAwait(false);
        }

        return Volatile.Read(ref _firstRevision);
    }

    // An empty transaction needs no permission.
    private async Task<long> ReadRevisionAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        RequestOp empty = new TxnRequest([], [], []);
        var result = await _client
            .RetryWithinAsync(KvMethods.Of(empty), empty, isIdempotent: true, timeout, cancellationToken)
            .ConfigureAwait(false);
        Observe(result.Revision);
        return result.Revision;
    }

    private void Observe(long revision)
    {
        var known = KnownRevision;
        if (known == 0)
        {
            Interlocked.CompareExchange(ref _firstRevision, revision, 0);
        }

        while (known < revision && Interlocked.CompareExchange(ref _knownRevision, revision, known) is var found && found != known)
        {
            known = found;
        }
    }
}
