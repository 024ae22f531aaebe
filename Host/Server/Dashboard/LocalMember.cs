using System.Buffers;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Server.Api.Grpc;

namespace ActorEtcd.Host.Server.Dashboard;

/// <summary>The member that hosts the dashboard. It is called in-process.</summary>
/// <param name="Id">The member ID.</param>
/// <param name="Methods">The member's gRPC methods.</param>
/// <param name="Forwarding">Records the calls to other members in this member's audit trail.</param>
/// <param name="WriteMetrics">Writes the body of <c>/metrics</c>.</param>
/// <param name="Readiness">Returns the body of <c>/safe-to-stop</c>.</param>
/// <param name="LeaderSince">Returns when the current leader was elected, or null if unknown.</param>
/// <param name="QuotaBytes">The member's quota, which its status reports only from etcd 3.6 on.</param>
internal sealed record LocalMember(
    ulong Id,
    GrpcMethodTable Methods,
    IGrpcGuard Forwarding,
    Action<IBufferWriter<byte>> WriteMetrics,
    Func<CancellationToken, Task<SafeToStopReport>> Readiness,
    Func<DateTimeOffset?> LeaderSince,
    long QuotaBytes);
