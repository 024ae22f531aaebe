using ActorEtcd.Specs.Host.Member.Import;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Member.Import;

/// <summary>The data directory and a snapshot of an etcd that holds k=v.</summary>
public sealed class StoppedEtcd : IAsyncLifetime, IDisposable
{
    private readonly TempDir _dir = new();

    public StoppedEtcd() => Settings = MemberSettings.Alone(_dir.Path) with { ExtraArguments = ["--snapshot-count", "2"] };

    internal MemberSettings Settings { get; }

    public string Snapshot { get; private set; } = "";

    public async Task InitializeAsync()
    {
        await using var etcd = new EtcdProcess(Settings);
        await etcd.StartAndWaitAsync();
        (await Etcdctl.RunAsync(etcd.Endpoint, "put", "k", "v")).Succeeded();
        Snapshot = await etcd.SaveSnapshotAsync(_dir.Path);
        await etcd.TerminateAsync();
        ImportLayout.Shrink(Settings.DataDir);
    }

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => _dir.Dispose();
}
