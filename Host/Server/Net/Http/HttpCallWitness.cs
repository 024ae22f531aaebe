using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Server.Api.Grpc;

namespace ActorEtcd.Host.Server.Net.Http;

internal static class HttpCallWitness
{
    public static void Refused(this ICallWitness witness, HttpCall call, string error, string? reason = null)
    {
        if (!call.RequestHeaders.ContainsKey(CallOutcomes.Probe.Key))
        {
            witness.Refused(call.Connection?.RemoteIpAddress, call.Path, error, reason);
        }
    }
}
