using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Protos.Etcdserverpb;

namespace ActorEtcd.Host.Server.Dashboard;

/// <summary>The etcd user given with <c>--user</c>. Viewers who have not signed in act as this user.</summary>
internal sealed class ClusterUser(string name, string password, MemberConnections links, ClusterCalls calls, TimeProvider time)
{
    private const string NotEnabled = "etcdserver: authentication is not enabled";

    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(10);

    // Members expire a token that has been idle for five minutes.
    private static readonly TimeSpan CacheDuration = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private Task<string>? _token;
    private long _requestedAt;

    /// <summary>Returns a cached or new auth token, or an empty string if authentication is disabled.</summary>
    /// <param name="refused">A token that the cluster no longer accepts.</param>
    /// <exception cref="GrpcStatusException">Authentication failed or timed out.</exception>
    public Task<string> TokenAsync(string? refused = null)
    {
        lock (_gate)
        {
            if (_token is null || _token.IsFaulted || (_token.IsCompletedSuccessfully && _token.Result == refused) || time.GetElapsedTime(_requestedAt) > CacheDuration)
            {
                _requestedAt = time.GetTimestamp();
                _token = CallAsync();
            }

            return _token;
        }
    }

    private async Task<string> CallAsync()
    {
        try
        {
            var request = new AuthenticateRequest { Name = name, Password = password };
            return (await calls.CallAsync<AuthenticateResponse>(links.Any, "auth/authenticate", request, DashboardCaller.Anonymous, RequestTimeout, CancellationToken.None)).Token;
        }
        catch (GrpcStatusException response) when (response.Status.Message == NotEnabled)
        {
            return "";
        }
    }
}
