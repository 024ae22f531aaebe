using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Client.Tls.Platform;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Tools.CommandLine;

namespace ActorEtcd.Host.Tools.Bench;

/// <summary><c>actor-etcd bench</c>: generates load against any etcd endpoint and reports throughput and latency.</summary>
internal static class BenchCommand
{
    /// <summary>The commands as completion sees them.</summary>
    public static CtlCommand Tree() => new()
    {
        Inherited =
        [
            .. BenchFlag.All.Select(static flag => new CtlFlag(
                flag.Name, flag.IsSwitch ? CtlFlagKind.Switch : CtlFlagKind.Text, flag.Default, flag.Description)),
        ],
        Children = [.. BenchOptions.Commands.Select(static name => new CtlCommand { Usage = name })],
    };

    /// <summary>Runs with the arguments after "bench". Exit code 1 means bad flags or errors under load.</summary>
    public static async Task<int> RunAsync(string[] args)
    {
        if (args is [.., "-h" or "--help"])
        {
            Console.WriteLine(BenchFlag.Usage);
            return 0;
        }

        // Handle responses on the socket polling thread to save CPU, since the benchmark often shares a machine with the server.
        Environment.SetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS", "1");
        try
        {
            BenchOptions options = BenchOptions.Parse(args);
            if (options.Endpoints.Any(options.UsesTls))
            {
                OpenSslLibrary.Require();
            }

            if (options.Command == "ready")
            {
                TimeSpan waited = await ReadyWait.RunAsync(options);
                Console.WriteLine($"ready_ms: {waited.TotalMilliseconds:F0}");
                return 0;
            }

            options = await BenchConnections.AuthenticatedAsync(options);
            BenchResult result = options.Command switch
            {
                "watch" => await WatchLoad.RunAsync(options),
                "watch-latency" => await WatchLatencyLoad.RunAsync(options),
                "lease" => await LeaseLoad.RunAsync(options),
                _ => await UnaryLoad.RunAsync(options),
            };
            Console.WriteLine(result.Format(options.Json));
            return result.Errors == 0 ? 0 : 1;
        }
        catch (Exception failure) when (failure is FormatException or GrpcCallException or CtlException
            or ConfigException)
        {
            await Console.Error.WriteLineAsync("actor-etcd bench: " + failure.Message);
            return 1;
        }
        catch (TimeoutException)
        {
            await Console.Error.WriteLineAsync("actor-etcd bench: no response within --timeout; check the endpoints");
            return 1;
        }
    }
}
