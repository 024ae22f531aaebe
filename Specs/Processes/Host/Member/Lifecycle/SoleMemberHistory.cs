using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Member.Lifecycle;

/// <summary>The directory of a cluster of one at several moments, and those of two other clusters.</summary>
public sealed class SoleMemberHistory : IAsyncLifetime
{
    private TempDir Root { get; } = new();

    internal MemberProcess Server { get; private set; } = null!;

    /// <summary>Killed before its first checkpoint, with 8 keys.</summary>
    internal DirectoryImage Young { get; private set; } = null!;

    /// <summary>Stopped after a checkpoint, with 40 keys.</summary>
    internal DirectoryImage Stopped { get; private set; } = null!;

    /// <summary>Killed after another checkpoint, with 78 keys.</summary>
    internal DirectoryImage Killed { get; private set; } = null!;

    internal DirectoryImage OtherCluster { get; private set; } = null!;

    /// <summary>An earlier cluster with the same flags, and therefore the same ids.</summary>
    internal DirectoryImage SameIds { get; private set; } = null!;

    public async Task InitializeAsync()
    {
        var settings = MemberSettings.Alone(Root.Path) with { ExtraArguments = Workload.SmallFiles(Root.Path) };
        OtherCluster = await RunOtherAsync(settings with { Token = "other" });
        SameIds = await RunOtherAsync(settings);
        Server = new ActorEtcdProcess(settings);
        Young = await RunAsync(Server, 0, 8, 'v', kills: true);
        Stopped = await RunAsync(Server, 8, 40, 'v', kills: false);
        Killed = await RunAsync(Server, 40, 78, 'v', kills: true);
    }

    public async Task DisposeAsync()
    {
        await Server.DisposeAsync();
        Root.Dispose();
    }

    private static async Task<DirectoryImage> RunOtherAsync(MemberSettings settings)
    {
        await using var other = new ActorEtcdProcess(settings with { DataDir = $"{settings.DataDir}.{settings.Token}" });
        return await RunAsync(other, 0, 50, 'x', kills: false);
    }

    private static async Task<DirectoryImage> RunAsync(MemberProcess server, int from, int to, char filler, bool kills)
    {
        int Checkpoints() => server.Log.Split("saved snapshot").Length;
        await server.StartAndWaitAsync();
        int before = Checkpoints();
        await Workload.PutAsync(server, from, to, filler);
        await Poll.UntilAsync("a checkpoint", TimeSpan.FromMinutes(1), () => Task.FromResult(to - from < 30 || Checkpoints() > before));
        await (kills ? server.KillAsync() : server.TerminateAsync());
        return DirectoryImage.Read(server.Settings.DataDir);
    }
}
