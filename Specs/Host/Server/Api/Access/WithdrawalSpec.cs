using ActorEtcd.Client;
using ActorEtcd.Host.Server;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Support;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Host.Server.Api.Access;

public sealed class WithdrawalSpec(ITestOutputHelper output)
{
    [Fact]
    public async Task Step_that_takes_access_away_in_generated_histories_gives_none_and_leaves_none_behind()
    {
        foreach (var seed in Enumerable.Range(SpecEnvironment.NextSeed(), SpecEnvironment.Length(brief: 1, full: 30)))
        {
            output.WriteLine($"seed {seed}");
            using var dir = new TempDir();
            var port = FreePorts.Next();
            string client = $"http://127.0.0.1:{port}", peer = $"http://127.0.0.1:{FreePorts.Next()}";
            await using var server = await EtcdServer.StartAsync(
                [
                    $"--data-dir={dir.Path}/data", $"--listen-client-urls={client}", $"--listen-peer-urls={peer}",
                    $"--advertise-client-urls={client}", $"--initial-advertise-peer-urls={peer}",
                    GuardedServer.CheapHashes,
                ],
                NullLoggerFactory.Instance);
            await using var channel = await EtcdChannel.ConnectAsync("127.0.0.1", port);
            using var http = new HttpClient { BaseAddress = new Uri($"{client}/v2/") };

            await new WithdrawalHistory(await server.Etcd.Node, channel, http, seed).RunAsync(steps: 80);

            await server.StopAsync();
        }
    }
}
