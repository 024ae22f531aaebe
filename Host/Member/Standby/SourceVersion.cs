using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;

namespace ActorEtcd.Host.Member.Standby;

/// <summary>Finds out what every member of the source supports, with requests that do not enter its log.</summary>
internal static class SourceVersion
{
    /// <summary>False in doubt: see <see cref="AuthStatusSupport"/>. Not cached, because the source may be downgraded or restored.</summary>
    public static async Task<bool> HasAuthStatusAsync(SourceMember source)
    {
        var version = await MemberVersionAsync(source).ConfigureAwait(false);
        return AuthStatusSupport.IsInCluster(version)
            || (AuthStatusSupport.IsInMember(version) && await IsCluster35Async(source).ConfigureAwait(false))
            || await IsActorEtcdAsync(source).ConfigureAwait(false);
    }

    private static async Task<string> MemberVersionAsync(SourceMember source)
    {
        try
        {
            return (await source.CallAsync(EtcdMethods.Status, new StatusRequest()).ConfigureAwait(false)).Version;
        }
        catch (GrpcCallException refusal) when (IsDeclined(refusal))
        {
            return string.Empty;
        }
    }

    // The only RPC that reveals the cluster version. A validation changes nothing, and passes only for the version just below it.
    private static async Task<bool> IsCluster35Async(SourceMember source)
    {
        try
        {
            var validation = new DowngradeRequest { Action = DowngradeRequest.Types.DowngradeAction.Validate, Version = "3.4.0" };
            await source.CallAsync(EtcdMethods.Downgrade, validation).ConfigureAwait(false);
            return true;
        }
        catch (GrpcCallException refusal) when (IsDeclined(refusal))
        {
            return false;
        }
    }

    private static async Task<bool> IsActorEtcdAsync(SourceMember source)
    {
        try
        {
            return (await source.CallAsync(StandbyMethods.Status, new()).ConfigureAwait(false)).Phase.Length > 0;
        }
        catch (GrpcCallException refusal) when (!IsOfLogin(refusal))
        {
            // A proxy may give any status for a service that it has no route for.
            return AuthStatusSupport.IsOfActorEtcd(refusal.Detail);
        }
    }

    private static bool IsDeclined(GrpcCallException failure)
        => failure.Code is not (StatusCode.Unavailable or StatusCode.DeadlineExceeded or StatusCode.Canceled) && !IsOfLogin(failure);

    private static bool IsOfLogin(GrpcCallException failure) => failure.Detail.Contains("auth", StringComparison.Ordinal)
        ? failure.Detail.StartsWith("etcdserver: ", StringComparison.Ordinal) || failure.Detail.StartsWith("auth: ", StringComparison.Ordinal)
        : EtcdErrors.ErrorOf(failure.Detail) is EtcdError.UserEmpty or EtcdError.PermissionDenied;
}
