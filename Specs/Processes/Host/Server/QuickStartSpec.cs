using System.Diagnostics;
using System.Net.NetworkInformation;
using ActorEtcd.Specs.Host.Server;
using ActorEtcd.Specs.Support;
using Xunit;
using Xunit.Abstractions;

namespace ActorEtcd.Specs.Processes.Host.Server;

/// <summary>Runs the quick start's <c>dotnet run</c> command against the existing build.</summary>
public sealed class QuickStartSpec(ITestOutputHelper output)
{
    private const string Command = "dotnet run --project Host -c Release";
    private const int ClientPort = 2379;
    private const int PeerPort = 2380;

    [Fact]
    public async Task Command_without_installation_serves_on_etcds_port_with_its_data_in_default_etcd()
    {
        Assert.Contains(Command, Repository.Lines("README.md"));
        using var dir = new TempDir();
        using var etcds = new Node { ClientPort = ClientPort, PeerPort = PeerPort };
        using var own = new Node();
        Node node = PortsAreFree() ? etcds : own;
        ServerRun? started = await TryServeAsync(node, dir.Path);
        await using ServerRun run = started ?? await ServerRun.ServingAsync(DotnetRun(), Flags(node = own), dir.Path);

        await node.PutAsync("greeting", "hello");
        Assert.Equal(["greeting=hello"], await node.ContentAsync());
        Assert.True(Directory.Exists(Path.Combine(dir.Path, "default.etcd", "member")));
        Assert.Equal(0, await run.EndAsync());
    }

    // Returns null if another process took etcd's default ports after they were checked.
    private async Task<ServerRun?> TryServeAsync(Node node, string directory)
    {
        try
        {
            return await ServerRun.ServingAsync(DotnetRun(), Flags(node), directory);
        }
        catch (ServerExitedException refused) when (refused.Message.Contains("bind: address already in use", StringComparison.Ordinal))
        {
            return null;
        }
    }

    // Skips the build, which takes minutes and was already done for the specs.
    internal static ProcessStartInfo DotnetRun()
    {
        string[] path = AppContext.BaseDirectory.TrimEnd('/').Split('/');
        return new ProcessStartInfo(
            "dotnet",
            ["run", "--project", Path.Combine(Repository.Root, "Host"), "-c", path[^2], "--no-build", "--"]);
    }

    // Overrides only the ports of the documented command, if etcd's default ports are in use.
    private string[] Flags(Node node)
    {
        if (node.ClientPort == ClientPort)
        {
            return [];
        }

        output.WriteLine($"etcd's ports are in use: {node.ClientUrl} and {node.PeerUrl} instead");
        return node.Arguments()[2..];
    }

    private static bool PortsAreFree() => !IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners()
        .Any(listener => listener.Port is ClientPort or PeerPort);
}
