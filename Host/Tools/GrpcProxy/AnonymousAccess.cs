using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Forwarding;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>
/// Finds out whether the cluster serves clients without credentials. The proxy cannot check permissions, so it may respond from memory
/// only while there are none to check.
/// </summary>
internal sealed class AnonymousAccess(Upstream upstream, KeyNamespace space, TimeProvider time)
{
    /// <summary>How long a confirmation holds, counted from when it was requested.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromSeconds(1);

    private readonly byte[] _probe = new RangeRequest { Key = space.In(ByteString.CopyFromUtf8("a")), Serializable = true, CountOnly = true }.ToByteArray();
    private long _confirmedUntil = long.MinValue;

    /// <summary>Whether the cluster refused the caller, rather than failed.</summary>
    public static bool IsRefusal(GrpcStatus status)
        => status.Code is StatusCode.PermissionDenied or StatusCode.Unauthenticated || status.Message == EtcdErrors.UserEmpty.Message;

    /// <summary>Asks the cluster, unless it has confirmed within <see cref="Window"/>.</summary>
    /// <inheritdoc cref="AskAsync"/>
    public Task RequireAsync(CallContext context)
        => time.GetTimestamp() < Volatile.Read(ref _confirmedUntil) ? Task.CompletedTask : AskAsync(context);

    /// <param name="context">A call without credentials.</param>
    /// <exception cref="GrpcStatusException">Auth is enabled, or the cluster is unreachable.</exception>
    public async Task AskAsync(CallContext context)
    {
        var until = time.GetTimestamp() + (long)(Window.TotalSeconds * time.TimestampFrequency);
        await upstream.UnaryAsync(RawMethod.Range, _probe, context, mayRepeat: true);
        Volatile.Write(ref _confirmedUntil, until);
    }
}
