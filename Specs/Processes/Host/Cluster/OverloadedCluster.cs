using System.Globalization;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Cluster;

/// <summary>
/// Three members with default timeouts for the overload specs. Heaps are capped at 1 GiB, so a member that needs more crashes on any
/// machine.
/// </summary>
public sealed class OverloadedCluster : IAsyncLifetime, IDisposable
{
    /// <summary>The limit on pending request bytes, low enough for clients on one machine to reach.</summary>
    public const int PendingBytesMax = 32 * 1024 * 1024;

    // The native program ignores a value with the prefix 0x.
    private const string HeapBytesMaxHex = "40000000";

    public static readonly TimeSpan ElectionTimeout = TimeSpan.FromMilliseconds(
        int.Parse(Environment.GetEnvironmentVariable("OVERLOAD_ELECTION_MS") ?? "1000", CultureInfo.InvariantCulture));

    private readonly TempDir _dir = new();

    internal ThreeNodeCluster Cluster { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        string limits = Path.Combine(_dir.Path, "limits.conf");
        await File.WriteAllTextAsync(limits, $"akka.etcd.request-batcher.pending-bytes-max = {PendingBytesMax}\n");
        Cluster = await ThreeNodeCluster.StartAsync(
            ServerKind.ActorEtcd,
            static settings => settings with { Environment = new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = HeapBytesMaxHex } },
            "--election-timeout",
            ElectionTimeout.TotalMilliseconds.ToString(CultureInfo.InvariantCulture),
            "--hocon-file",
            limits);
    }

    public async Task DisposeAsync()
    {
        if (Cluster != null)
        {
            await Cluster.DisposeAsync();
        }
    }

    public void Dispose() => _dir.Dispose();
}
