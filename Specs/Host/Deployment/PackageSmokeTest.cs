using System.Reflection.PortableExecutable;
using ActorEtcd.Client;
using ActorEtcd.Host.Server;
using ActorEtcd.TestKit;
using Medallion.Threading;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.ServiceDiscovery;

namespace ActorEtcd.Specs.Host.Deployment;

/// <summary>Uses each library package. smoke.sh runs this in a new project; the specs only compile it.</summary>
public static class PackageSmokeTest
{
    public static async Task RunAsync()
    {
        CheckSymbols();
        await FailOverAsync();
        await ServeAndBackUpAsync();
    }

    private static void CheckSymbols()
    {
        foreach (string file in Directory.GetFiles(AppContext.BaseDirectory, "ActorEtcd.*.dll"))
        {
            using var assembly = new PEReader(File.OpenRead(file));
            Check(
                assembly.ReadDebugDirectory().Any(static entry => entry.Type == DebugDirectoryEntryType.EmbeddedPortablePdb),
                $"{Path.GetFileName(file)} has symbols");
        }
    }

    private static async Task FailOverAsync()
    {
        await using var cluster = await EtcdCluster.StartAsync(members: 3, seed: 1);
        var first = await cluster.LeaderAsync();
        await first.Etcd.PutAsync("greeting", "hello");
        await first.KillAsync();

        var second = await cluster.LeaderAsync();
        string? value = await second.Etcd.GetAsync("greeting");
        Check(value == "hello", "the test kit's cluster keeps a write across a failover");
        await LockAndDiscoverAsync(second.Etcd);
    }

    private static async Task LockAndDiscoverAsync(IEtcd etcd)
    {
        await etcd.PutAsync("services/cart/1", """{"Addr":"127.0.0.1:8080"}""");
        await using var services = new ServiceCollection()
            .AddSingleton(etcd).AddEtcdDistributedLocks().AddEtcdServiceDiscovery().BuildServiceProvider();
        var locks = services.GetRequiredService<IDistributedLockProvider>();
        await using var handle = await locks.AcquireLockAsync("job");
        Check(await locks.TryAcquireLockAsync("job") is null, "a distributed lock has one holder");

        var resolver = services.GetRequiredService<ServiceEndpointResolver>();
        Check((await resolver.GetEndpointsAsync("http://cart", default)).Endpoints.Count == 1, "a service is found");
    }

    private static async Task ServeAndBackUpAsync()
    {
        // A loopback address of its own keeps the ports apart from other servers'.
        string host = $"http://127.85.{Environment.ProcessId % 256}.1";
        DirectoryInfo backup = Directory.CreateDirectory("backup");
        string[] flags =
        [
            $"--listen-client-urls={host}:12379", $"--advertise-client-urls={host}:12379",
            $"--listen-peer-urls={host}:12380", $"--initial-advertise-peer-urls={host}:12380",
            $"--backup-url=file://{backup.FullName}",
        ];
        await using var server = await EtcdServer.StartAsync(flags, NullLoggerFactory.Instance);
        await server.Etcd.PutAsync("greeting", "hello");

        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        string health = await http.GetStringAsync(new Uri($"{host}:12379/health"));
        Check(health.Contains("\"health\":\"true\"", StringComparison.Ordinal), "the embedded server is healthy");

        for (int tries = 0; tries < 600 && !HasBackup(); tries++)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(100));
        }

        Check(HasBackup(), "the embedded server writes to its backup directory");
        await server.StopAsync();

        bool HasBackup() => backup.EnumerateFiles("*", SearchOption.AllDirectories).Any();
    }

    private static void Check(bool holds, string claim) =>
        Console.WriteLine(holds ? $"ok: {claim}" : throw new InvalidOperationException($"expected that {claim}"));
}
