using System.Net;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Cluster.Abuse;

/// <summary>A single member with the heap of a <see cref="SmallHeapCluster"/> and settings of its own.</summary>
internal sealed class SmallHeapMember(TempDir directory, MemberProcess process) : IAsyncDisposable
{
    public MemberProcess Process => process;

    public IPEndPoint EndPoint => new(IPAddress.Loopback, process.Settings.ClientPort);

    public static Task<SmallHeapMember> StartAsync(params string[] flags) => StartAsync(settings => settings with { ExtraArguments = flags });

    public static async Task<SmallHeapMember> StartAsync(Func<MemberSettings, MemberSettings> adapt)
    {
        var directory = new TempDir();
        MemberSettings settings = MemberSettings.Alone(directory.Path) with { Environment = SmallHeapCluster.Environment };
        var member = new SmallHeapMember(directory, MemberProcess.Of(ServerKind.ActorEtcd, adapt(settings)));
        try
        {
            await member.Process.StartAndWaitAsync();
            return member;
        }
        catch
        {
            await member.DisposeAsync();
            throw;
        }
    }

    public async Task AssertServesAsync()
    {
        await using var client = new RetryingClient([process]);
        await client.UntilDoneAsync(EtcdMethods.Put, SmallHeapCluster.Put("after", 1), SmallHeapCluster.Within);
        Assert.DoesNotContain(nameof(OutOfMemoryException), process.Log, StringComparison.Ordinal);
    }

    public async ValueTask DisposeAsync()
    {
        await process.DisposeAsync();
        directory.Dispose();
    }
}
