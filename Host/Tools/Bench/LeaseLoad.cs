using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;

namespace ActorEtcd.Host.Tools.Bench;

/// <summary>
/// The <c>lease</c> benchmark. Each client sends sequential keep-alives on one stream, for its own lease or, with <c>--existing</c>,
/// round-robin for the existing leases.
/// </summary>
internal static class LeaseLoad
{
    private const long TimeToLiveSeconds = 100;

    public static async Task<BenchResult> RunAsync(BenchOptions options)
    {
        BenchConnection[] connections = await BenchConnections.OpenAsync(options);
        long[] leases = options.Existing ? await ListAsync(connections[0]).WaitAsync(options.Timeout) : [];
        var run = new LoadRun(options);
        BenchResult result = await run.CompleteAsync(Enumerable.Range(0, options.Clients).Select(client =>
        {
            BenchConnection connection = connections[client % connections.Length];
            return options.Existing ? KeepAliveAsync(run, connection, leases) : WithOwnLeaseAsync(run, connection);
        }));
        await BenchConnections.CloseAsync(connections);
        return result;
    }

    private static async Task<long[]> ListAsync(BenchConnection connection)
    {
        LeaseLeasesResponse there = await connection.CallAsync(EtcdMethods.LeaseLeases, new LeaseLeasesRequest());
        return there.Leases.Count > 0 ? [.. there.Leases.Select(static lease => lease.ID)] : throw new FormatException("--existing: the cluster has no leases");
    }

    private static async Task WithOwnLeaseAsync(LoadRun run, BenchConnection connection)
    {
        try
        {
            LeaseGrantResponse lease = await connection.CallAsync(
                EtcdMethods.LeaseGrant, new LeaseGrantRequest { TTL = TimeToLiveSeconds }).ConfigureAwait(false);
            await KeepAliveAsync(run, connection, [lease.ID]).ConfigureAwait(false);
            await connection.CallAsync(
                EtcdMethods.LeaseRevoke, new LeaseRevokeRequest { ID = lease.ID }).ConfigureAwait(false);
        }
        catch (GrpcCallException failure)
        {
            run.Failed(long.MaxValue, failure);
        }
    }

    private static async Task KeepAliveAsync(LoadRun run, BenchConnection connection, long[] leases)
    {
        long number = 0;
        try
        {
            await using DuplexCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> stream =
                connection.Channel.Duplex(EtcdMethods.LeaseKeepAlive);
            while (run.TryTake(out number))
            {
                long since = await run.DueAsync(number).ConfigureAwait(false);
                await stream.WriteAsync(new LeaseKeepAliveRequest { ID = leases[number % leases.Length] }).ConfigureAwait(false);
                LeaseKeepAliveResponse response = await stream.ReadAsync().ConfigureAwait(false);
                if (response.TTL > 0)
                {
                    run.Succeeded(number, since);
                }
                else
                {
                    run.Failed(number, new GrpcCallException(StatusCode.NotFound, "lease not found"));
                }
            }
        }
        catch (GrpcCallException failure)
        {
            run.Failed(number, failure);
        }
    }
}
