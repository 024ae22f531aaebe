using System.Buffers;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Forwarding;
using ActorEtcd.Host.Server.Api.Grpc;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>Serves <c>MemberList</c> with proxy addresses instead of member addresses, so that clients keep using the proxies.</summary>
internal sealed class ClusterProxy(Upstream upstream, GrpcProxyOptions options, ProxyRegistration? registration)
{
    private static readonly GrpcMethod<ReadOnlyMemory<byte>, byte[]> MemberList = RawMethod.Of(EtcdMethods.Cluster, "MemberList");

    public void Register(GrpcMethodTable table)
        => table.Add(Rpcs.MemberList, GrpcMethodType.Unary, ListAsync);

    private async ValueTask ListAsync(GrpcCall call)
    {
        // The cluster decides who may list members, also when its response is replaced.
        var members = await upstream.UnaryAsync(MemberList, call.Request.ToArray(), CallContext.Of(call), mayRepeat: true);
        if (options.AdvertiseClientUrl.Length == 0)
        {
            call.RespondEncoded(members);
            return;
        }

        var known = registration?.Known ?? [];
        var list = new MemberListResponse();
        foreach (var (name, address) in known.Count > 0 ? known : [(Environment.MachineName, options.AdvertiseClientUrl)])
        {
            list.Members.Add(new ActorEtcd.Host.Protos.Etcdserverpb.Member { Name = name, ClientURLs = { address } });
        }

        call.Respond(list);
    }
}
