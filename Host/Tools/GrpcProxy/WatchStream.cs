using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Forwarding;
using ActorEtcd.Host.Server.Api.Services;
using ActorEtcd.Host.Server.Net.Budgets;
using Akka.Actor;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>Handles the requests of one client watch stream: assigns watch IDs and routes the watches to the hub.</summary>
internal sealed class WatchStream(
    Upstream upstream, KeyNamespace space, RevisionsSeen seen, IActorRef hub, CallContext context, WatchOutbox outbox, ClientAccount? account)
{
    private readonly Dictionary<long, ProxyWatcher> _watchers = [];
    private long _nextId;

    public static string ReasonOf(GrpcStatus status) => $"rpc error: code = {status.Code} desc = {status.Message}";

    public ValueTask HandleAsync(WatchRequest request)
    {
        switch (request.RequestUnionCase)
        {
            case WatchRequest.RequestUnionOneofCase.CreateRequest:
                return CreateAsync(request.CreateRequest);
            case WatchRequest.RequestUnionOneofCase.CancelRequest
                when _watchers.Remove(request.CancelRequest.WatchId, out var watcher):
                Leave(watcher, isRequested: true);
                return ValueTask.CompletedTask;
            case WatchRequest.RequestUnionOneofCase.ProgressRequest:
                AskProgress();
                return ValueTask.CompletedTask;
            default:
                // An empty request or an unknown ID is ignored, as in etcd.
                return ValueTask.CompletedTask;
        }
    }

    public void End()
    {
        foreach (var watcher in _watchers.Values)
        {
            Leave(watcher, isRequested: false);
        }
    }

    private static int WeightOf(KeyInterval keys) => WatcherCharges.WeightOf(keys.Key.Length + keys.End.Length);

    private void Leave(ProxyWatcher watcher, bool isRequested)
    {
        account?.Add(ClientResource.Watchers, -WeightOf(watcher.Sharing.Keys));
        hub.Tell(new LeaveWatch(watcher, isRequested));
    }

    private async ValueTask CreateAsync(WatchCreateRequest request)
    {
        if (request.StartRevision < 0)
        {
            Refuse(EtcdErrors.Compacted.Message);
            return;
        }

        // An empty key means the first possible one.
        var requested = new KeyInterval(request.Key.IsEmpty ? KeyRange.Zero : request.Key, request.RangeEnd);
        if (requested.IsEmpty)
        {
            Refuse("mvcc: watcher range is empty");
            return;
        }

        if (request.WatchId != 0 && _watchers.ContainsKey(request.WatchId))
        {
            Refuse("mvcc: duplicate watch ID provided on the WatchStream");
            return;
        }

        var keys = space.In(requested);
        if (await HeaderIfAllowedAsync(keys) is not { } header)
        {
            return;
        }

        if (account?.TryAdmit(ClientResource.Watchers, WeightOf(keys)) == false)
        {
            Refuse(ReasonOf(EtcdErrors.TooManyRequests));
            return;
        }

        var start = request.StartRevision > 0 ? request.StartRevision : header.Revision + 1;
        var watcher = new ProxyWatcher(IdFor(request), keys, request, context, outbox) { Next = start };
        _watchers.Add(watcher.Id, watcher);
        outbox.Post(new WatchResponse { Header = header, WatchId = watcher.Id, Created = true });
        hub.Tell(new JoinWatch(watcher));
    }

    private long IdFor(WatchCreateRequest request)
    {
        if (request.WatchId != 0)
        {
            return request.WatchId;
        }

        while (_watchers.ContainsKey(_nextId))
        {
            _nextId++;
        }

        return _nextId++;
    }

    /// <summary>
    /// Checks that this client may read the keys now, because it may share an upstream watch that was opened earlier. Returns a
    /// header with the current revision, raised to the highest seen by this proxy so that the watch does not replay earlier events.
    /// </summary>
    private async ValueTask<ResponseHeader?> HeaderIfAllowedAsync(KeyInterval keys)
    {
        var probe = new RangeRequest { Key = keys.Key, RangeEnd = keys.End, Serializable = true, CountOnly = true, Limit = 1 };
        try
        {
            var newest = seen.Newest;
            var response = await upstream.UnaryAsync(RawMethod.Range, probe.ToByteArray(), context, mayRepeat: true);
            var header = RangeResponse.Parser.ParseFrom(response).Header;
            seen.Add(header.Revision);
            header.Revision = Math.Max(header.Revision, newest);
            return header;
        }
        catch (GrpcStatusException rejection) when (rejection.Status.Code is StatusCode.PermissionDenied
            or StatusCode.Unauthenticated or StatusCode.InvalidArgument or StatusCode.ResourceExhausted)
        {
            Refuse(ReasonOf(rejection.Status));
            return null;
        }
    }

    private void AskProgress()
    {
        var round = new ProgressRound(_watchers.Values, seen.Newest, outbox);
        foreach (var watcher in _watchers.Values)
        {
            hub.Tell(new AskProgress(watcher, round));
        }
    }

    private void Refuse(string reason) => outbox.Post(new WatchResponse
    {
        Header = new ResponseHeader { Revision = seen.Newest },
        WatchId = UpstreamWatch.NoWatchId,
        Created = true,
        Canceled = true,
        CancelReason = reason,
    });
}
