using ActorEtcd.Host.Grpc;
using ActorEtcd.Host.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Routes;

namespace ActorEtcd.Host.GrpcProxy;

/// <summary>Serves <c>MemberList</c> with proxy addresses instead of member addresses, so that clients keep using the proxies.</summary>
internal sealed class ClusterProxy(GrpcProxyOptions options, ProxyRegistration? registration, GrpcHandler passOn)
{
    public void Register(GrpcMethodTable table)
        => table.Add(Rpcs.MemberList, GrpcMethodType.Unary, ListAsync);

    private ValueTask ListAsync(GrpcCall call)
    {
        if (options.AdvertiseClientUrl.Length == 0)
        {
            return passOn(call);
        }

        var known = registration?.Known ?? [];
        var list = new MemberListResponse();
        foreach (var (name, address) in known.Count > 0 ? known : [(Environment.MachineName, options.AdvertiseClientUrl)])
        {
            list.Members.Add(new Member { Name = name, ClientURLs = { address } });
        }

        call.Respond(list);
        return ValueTask.CompletedTask;
    }
}
