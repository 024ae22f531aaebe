using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;

namespace ActorEtcd.Host.Tools.Bench;

/// <summary>Opens, authenticates and closes the connections of a benchmark run.</summary>
internal static class BenchConnections
{
    public static async Task<BenchConnection[]> OpenAsync(BenchOptions options)
    {
        int count = Math.Min(options.Connections, Math.Max(options.Clients, options.Streams));
        var connections = new BenchConnection[count];
        for (int i = 0; i < count; i++)
        {
            connections[i] = await BenchConnection.OpenAsync(options, i);
        }

        return connections;
    }

    /// <summary>Obtains an auth token if credentials were given.</summary>
    public static async Task<BenchOptions> AuthenticatedAsync(BenchOptions options)
    {
        if (options.User.Length == 0)
        {
            return options;
        }

        int colon = options.User.IndexOf(':', StringComparison.Ordinal);
        var request = new AuthenticateRequest { Name = options.User[..colon], Password = options.User[(colon + 1)..] };
        await using GrpcChannel channel = await DialAsync(options, options.Endpoints[0]);
        return options with { Token = (await channel.UnaryAsync(AdminMethods.Authenticate, request, options.Timeout)).Token };
    }

    /// <summary>Connects to an endpoint with the configured TLS settings and auth token.</summary>
    public static Task<GrpcChannel> DialAsync(BenchOptions options, ClientEndpoint endpoint, TimeSpan? timeout = null)
    {
        ClientTls? tls = options.UsesTls(endpoint)
            ? ClientTls.Load(options.Certificate, options.Key, options.Authorities, serverName: "", skipsVerification: false, isDefault: true)
            : null;
        return GrpcChannel.ConnectAsync(endpoint.Address, endpoint.Authority, new GrpcChannelOptions
        {
            InlineContinuations = true,
            ProbesBandwidth = true,
            ConnectTimeout = timeout ?? GrpcChannelOptions.Default.ConnectTimeout,
            Tls = tls?.OptionsFor(endpoint.Host),
            Metadata = options.Token is { } token ? [new("token", token)] : [],
        });
    }

    public static async Task CloseAsync(IEnumerable<BenchConnection> connections)
    {
        foreach (BenchConnection connection in connections)
        {
            await connection.DisposeAsync();
        }
    }
}
