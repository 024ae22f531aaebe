using System.Buffers;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Server.Api.Forwarding;
using ActorEtcd.Host.Server.Api.Grpc;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>Forwards each reflection request as a call of its own, so that an idle stream, which needs no user, holds none at a member.</summary>
internal static class ReflectionProxy
{
    public static void Register(GrpcMethodTable table, Upstream upstream)
    {
        foreach (var route in (RpcRoute[])[Rpcs.Reflection, Rpcs.ReflectionAlpha])
        {
            var method = RawMethod.Of(route.Service, route.Method);
            table.Add(route, GrpcMethodType.BidiStream, async call =>
            {
                var context = CallContext.Of(call);
                while (await call.ReadAsync())
                {
                    call.RespondEncoded(await upstream.UnaryAsync(method, call.Request.ToArray(), context, mayRepeat: true));
                    if (!await call.FlushAsync())
                    {
                        return;
                    }
                }
            });
        }
    }
}
