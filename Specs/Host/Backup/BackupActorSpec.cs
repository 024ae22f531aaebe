using System.Collections.Concurrent;
using System.Collections.Immutable;
using ActorEtcd.Backup;
using ActorEtcd.Host.Backup;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Writing;
using ActorEtcd.Host.Member.Backup;
using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Specs.Host.Actors.Client;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Host.Backup;

/// <summary>The backup's actor beside a running node.</summary>
public sealed class BackupActorSpec : NodeSpecBase
{
    [Fact]
    public async Task Failed_assertion_is_logged_and_stops_neither_the_member_nor_the_backup()
    {
        var feed = new BackupFeed(TimeProvider.System, 1 << 20);
        Settings = Settings with { Apply = Settings.Apply with { BackupFeed = feed } };
        var node = await StartAsync();
        var (status, log) = (new BackupStatus(TimeProvider.System), new ConcurrentQueue<string>());
        var target = new MemoryTarget { After = static (_, _) => Invariant.Check(false, "planted") };
        using var archive = new BackupArchive(target, key: null);
        var startup = new StartupSettings
        {
            DataDirectory = "unused",
            Name = "m1",
            PeerUrls = [],
            InitialCluster = new Dictionary<string, ImmutableArray<string>>(),
        };
        var source = new NodeSource(node, feed, startup, clientUrls: [], Sys);
        var uploader = new BackupUploader(new(archive, source, status, TimeSpan.Zero, (_, line) => log.Enqueue(line)));
        Sys.ActorOf(BackupActor.Props(uploader));

        await Poll.UntilAsync("the assertion to be logged", WaitTimeout, () => Task.FromResult(
            log.Any(static line => line.Contains(nameof(InvariantViolatedException), StringComparison.Ordinal))));
        var revision = (await node.PutAsync(PutOf("k", ""))).Revision;
        Assert.Equal(0, status.Revision);

        target.After = null;
        await Poll.UntilAsync("the backup to go on", WaitTimeout, () => Task.FromResult(status.Revision >= revision));
        await uploader.StopAsync(TimeSpan.Zero);
    }
}
