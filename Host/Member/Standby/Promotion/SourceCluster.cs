using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Members;
using ActorEtcd.Messages;
using Google.Protobuf;
using Rpc = ActorEtcd.Host.Protos.Etcdserverpb;

namespace ActorEtcd.Host.Member.Standby.Promotion;

/// <summary>The source, reached through its client port with the standby's credentials.</summary>
/// <param name="clusterId">The id of the cluster that the standby follows. Another cluster at these endpoints is never fenced.</param>
internal sealed class SourceCluster(ClusterClient client, ClusterClientOptions options, ulong clusterId, MemberTable own, TimeSpan timeout)
    : IPromotionSource, IAsyncDisposable
{
    private const string Corrupt = "etcdserver: corrupt cluster";

    private static readonly ByteString AnyKey = ByteString.CopyFromUtf8("standby-fence");

    private readonly Dictionary<string, StopObserver> _observers = [];
    private bool _isIdentified;

    public async Task<IReadOnlyList<AlarmMember>> AlarmsAsync(CancellationToken cancellationToken)
        => AlarmsOf(await CallAsync(EtcdMethods.Alarm, new Rpc.AlarmRequest(), cancellationToken).ConfigureAwait(false));

    public Task SetAlarmAsync(AlarmMember alarm, bool isActive, CancellationToken cancellationToken) => CallAsync(
        EtcdMethods.Alarm,
        new Rpc.AlarmRequest
        {
            Action = isActive ? Rpc.AlarmRequest.Types.AlarmAction.Activate : Rpc.AlarmRequest.Types.AlarmAction.Deactivate,
            MemberID = alarm.Member.Value,
            Alarm = (Rpc.AlarmType)alarm.Alarm,
        },
        cancellationToken);

    public async Task<bool> IsStandbyAsync(CancellationToken cancellationToken)
    {
        await IdentifyAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            var status = await client.RetryWithinAsync(StandbyMethods.Status, new(), isIdempotent: true, timeout, cancellationToken).ConfigureAwait(false);
            return SourceMember.IsActiveStandby(status);
        }
        catch (ClientRpcException failure)
        {
            return SourceMember.DeniesStandby(failure.Code, failure.Detail) ? false : throw Explain(failure);
        }
    }

    public async Task<bool> IsFencedAsync(CancellationToken cancellationToken)
    {
        await IdentifyAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            // The range is empty, so this deletes nothing and takes no revision.
            var request = new Rpc.DeleteRangeRequest { Key = AnyKey, RangeEnd = AnyKey };
            await client.RetryWithinAsync(EtcdMethods.DeleteRange, request, isIdempotent: true, timeout, cancellationToken).ConfigureAwait(false);
            return false;
        }
        catch (ClientRpcException failure)
        {
            return failure.Detail == Corrupt ? true : throw Explain(failure);
        }
    }

    public async Task<(IReadOnlyList<string> Urls, IReadOnlyList<string> Unobserved)> ObserveAsync(CancellationToken cancellationToken)
    {
        var members = (await ListMembersAsync(cancellationToken).ConfigureAwait(false)).Members;
        string[] given = [.. options.Endpoints.Select(static endpoint => endpoint.Text)];
        var observers = members.SelectMany(static member => member.ClientURLs).Concat(given).Distinct().Select(ObserverOf).ToArray();
        await Task.WhenAll(observers.Select(observer => observer.ConnectAsync(cancellationToken))).ConfigureAwait(false);

        // An advertised URL such as localhost:2379 may lead elsewhere from here, where a refused connection would prove nothing.
        // The given endpoints come second, because a proxy among them keeps accepting connections.
        List<string> urls = [];
        List<string> unobserved = [];
        foreach (var member in members)
        {
            string[] found = [.. member.ClientURLs.Where(url => ObserverOf(url).Member == member.ID || (member.IsLearner && ObserverOf(url).IsLearner))];
            found = found.Length > 0 ? found : [.. given.Where(url => ObserverOf(url).Member == member.ID)];
            urls.AddRange(found);
            if (found.Length == 0)
            {
                unobserved.Add($"{member.ID:x} ({(member.ClientURLs.Count == 0 ? "no client URL" : $"it does not respond at {string.Join(", ", member.ClientURLs)}")})");
            }
        }

        return (urls, unobserved);
    }

    public async Task AwaitStopAsync(IReadOnlyList<string> urls, CancellationToken cancellationToken)
    {
        StopObserver[] observers = [.. urls.Distinct().Select(ObserverOf)];
        foreach (var observer in observers)
        {
            observer.IsAwaited = true;
        }

        // A supervisor may restart the first member before the last has stopped.
        do
        {
            await Task.WhenAll(observers.Select(observer => observer.AwaitStopAsync(cancellationToken))).ConfigureAwait(false);
        }
        while (!(await Task.WhenAll(observers.Select(observer => observer.IsStoppedAsync(cancellationToken))).ConfigureAwait(false)).All(static stopped => stopped));
    }

    public string DescribeRunning()
        => string.Join(", ", _observers.Where(static pair => pair.Value is { IsAwaited: true, State: not null }).Select(static pair => $"{pair.Key} ({pair.Value.State})"));

    public async ValueTask DisposeAsync()
    {
        foreach (var observer in _observers.Values)
        {
            await observer.DisposeAsync().ConfigureAwait(false);
        }
    }

    internal static IReadOnlyList<AlarmMember> AlarmsOf(Rpc.AlarmResponse response)
        => [.. response.Alarms.Select(static alarm => new AlarmMember(new MemberId(alarm.MemberID), (AlarmType)alarm.Alarm))];

    // The Alarm RPC of etcd 3.4 gives no error its status code.
    internal static PromotionException Explain(ClientRpcException failure) => failure.IsTransient || failure.Is(EtcdErrors.Stopped) || failure.Is(EtcdErrors.LeaderChanged)
        ? new($"the source is unavailable: {failure.Message}") { IsTransient = true }
        : new($"the source refused a request: {failure.Message}");

    private StopObserver ObserverOf(string url)
        => _observers.TryGetValue(url, out var known) ? known : _observers[url] = new StopObserver(ClientEndpoint.Parse(url), options, timeout);

    private async Task IdentifyAsync(CancellationToken cancellationToken)
    {
        if (!_isIdentified)
        {
            await ListMembersAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task<Rpc.MemberListResponse> ListMembersAsync(CancellationToken cancellationToken)
    {
        var response = await SendAsync(EtcdMethods.MemberList, new Rpc.MemberListRequest { Linearizable = true }, cancellationToken).ConfigureAwait(false);
        if (OwnCluster.HasSent(own, response))
        {
            throw new PromotionException(OwnCluster.Refusal);
        }

        if (response.Header is not { ClusterId: not 0 } header)
        {
            throw new PromotionException("an endpoint of --standby-of names no cluster in its member list, as a gRPC proxy does; list the source's members in that flag instead");
        }

        _isIdentified = header.ClusterId == clusterId;
        return _isIdentified
            ? response
            : throw new PromotionException($"the endpoints of --standby-of belong to cluster {header.ClusterId:x}, but the standby follows {clusterId:x}");
    }

    private async Task<TResponse> CallAsync<TRequest, TResponse>(GrpcMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken)
    {
        await IdentifyAsync(cancellationToken).ConfigureAwait(false);
        return await SendAsync(method, request, cancellationToken).ConfigureAwait(false);
    }

    private async Task<TResponse> SendAsync<TRequest, TResponse>(GrpcMethod<TRequest, TResponse> method, TRequest request, CancellationToken cancellationToken)
    {
        try
        {
            return await client.RetryWithinAsync(method, request, isIdempotent: true, timeout, cancellationToken).ConfigureAwait(false);
        }
        catch (ClientRpcException failure)
        {
            throw Explain(failure);
        }
    }
}
