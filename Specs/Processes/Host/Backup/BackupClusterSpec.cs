using System.Diagnostics;
using System.Globalization;
using ActorEtcd.Client;
using ActorEtcd.Host.Backup.Format;
using ActorEtcd.Host.Backup.Reading;
using ActorEtcd.Host.Backup.Targets;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Member.Api;
using ActorEtcd.Host.Member.Runtime;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Backup;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Backup;

/// <summary>Continuous backup of real members.</summary>
public sealed class BackupClusterSpec : IDisposable
{
    private const string Secret = "0123456789abcdef0123456789abcdef";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(90);

    private readonly TempDir _dir = new();
    private readonly HttpClient _http = new();

    private string Backups => Path.Combine(_dir.Path, "my backups");

    [Fact]
    public async Task Cluster_archives_every_write_across_the_loss_of_its_leader_and_a_full_restart()
    {
        await using var cluster = await ThreeNodeCluster.StartAsync(ServerKind.ActorEtcd, $"--backup-url=file://{Backups}", $"--backup-key-file={KeyFile()}");
        using var archive = BackupArchive.Open(Backups, KeyFile());
        await cluster.GuardAsync(async () =>
        {
            var first = await PutAsync(cluster.Members, 20);
            await ArchivedAsync(cluster.Members, first);
            await PutAsync(cluster.Members, 5);
            await (await cluster.LeaderAsync()).KillAsync();
            await ArchivedAsync(cluster.Members, await PutAsync(cluster.Members, 20));

            await Task.WhenAll(cluster.Members.Where(static member => member.IsRunning).Select(static member => member.TerminateAsync()));
            await cluster.StartAllAsync();
            var revision = await PutAsync(cluster.Members, 5);
            await ArchivedAsync(cluster.Members, revision);
            Assert.InRange(Assert.Single((await AssertRestoresAsync(archive, revision)).Ranges).First.Revision, 1, first);
            Assert.Equal(1, await MetricAsync(cluster.Members[0], "enabled"));
        });
    }

    [Fact]
    public async Task Member_with_a_dead_target_starts_serves_and_reports_the_age_until_the_target_is_back()
    {
        // A file in the way makes the directory unavailable, as an unmounted volume does.
        await File.WriteAllTextAsync(Backups, "");
        await using var server = await SingleServer.StartAsync(ServerKind.ActorEtcd, $"--backup-url=file://{Backups}");
        var revision = await PutAsync([server.Process], 20);
        await Poll.UntilAsync("the failure to show", Timeout, async () =>
            await MetricAsync(server.Process, "failures_total") > 0 && await MetricAsync(server.Process, "age_seconds") > 0);
        Assert.Equal(0, await MetricAsync(server.Process, "revision"));

        File.Delete(Backups);
        Directory.CreateDirectory(Backups);
        await ArchivedAsync([server.Process], revision);
        using var archive = BackupArchive.Open(Backups, null);
        await AssertRestoresAsync(archive, revision);
    }

    [Fact]
    public async Task Server_archives_its_last_writes_when_it_is_terminated()
    {
        await using var server = await SingleServer.StartAsync(ServerKind.ActorEtcd, $"--backup-url=file://{Backups}");
        await ArchivedAsync([server.Process], await PutAsync([server.Process], 1));
        var revision = await PutAsync([server.Process], 3);

        await server.Process.TerminateAsync();

        using var archive = BackupArchive.Open(Backups, null);
        await AssertRestoresAsync(archive, revision);
    }

    [Fact]
    public async Task Embedded_node_archives_its_writes_and_the_tail_when_it_stops()
    {
        using var archive = BackupArchive.Open(Backups, KeyFile());
        await using var application = Application.Start(_dir, new EtcdOptions { BackupUrl = $"file://{Backups}", BackupKeyFile = KeyFile() }.ToHocon());
        await application.Etcd.PutAsync("a", "1");
        await Poll.UntilAsync("a base", Timeout, async () => (await BackupCatalog.ReadAsync(archive, default)).Timelines is [{ Ranges: [{ Last.Revision: 2 }] }]);

        await application.Etcd.PutAsync("b", "2");
        await CoordinatedShutdown.Get(application.System).Run(CoordinatedShutdown.ClrExitReason.Instance);
        await Poll.UntilAsync("the tail", Timeout, async () => (await BackupCatalog.ReadAsync(archive, default)).Timelines[0].End.Revision == 3);
        await AssertRestoresAsync(archive, 3);
    }

    [Theory]
    [InlineData("plugin-class = \"ActorEtcd.Host.Backup.BackupPlugin, Absent\"", "add the package ActorEtcd.Backup")]
    [InlineData("key-file = absent.key", "cannot read the backup key file absent.key")]
    public async Task Embedded_node_that_cannot_back_up_fails_its_start_with_the_reason(string setting, string reason)
    {
        await using var application = Application.Start(_dir, $"akka.etcd.backup {{ url = {MemberHocon.Quote(Backups)}\n{setting}\n}}");
        var failure = await Assert.ThrowsAsync<NodeFailedException>(() => application.Etcd.PutAsync("a", "1"));
        Assert.Contains(reason, failure.Message, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task S3_server_is_a_target_with_paged_listings_and_clear_errors()
    {
        await using var s3 = await S3Server.StartAsync();
        using var target = s3.Target("a prefix/below");
        await FileTargetSpec.AssertContractAsync(target);
        await Parallel.ForAsync(0, 1100, async (number, token) => await target.PutAsync($"many/{number}", [1], token));
        Assert.Equal(1100, (await target.ListAsync("many/", default)).Count);

        using var wrongBucket = s3.Target("", bucket: "absent");
        Assert.Contains("create the bucket", (await Assert.ThrowsAsync<BackupException>(() => wrongBucket.ListAsync("", default))).Message, StringComparison.Ordinal);
        using var wrongSecret = s3.Target("", secret: "hunter2");
        var refusal = await Assert.ThrowsAsync<BackupException>(() => wrongSecret.ListAsync("", default));
        Assert.Contains("check the credentials", refusal.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", refusal.Message, StringComparison.Ordinal);
    }

    [LongFact]
    public async Task Cluster_archives_to_S3_across_an_outage_and_a_failover_prunes_and_is_silent_when_idle()
    {
        await using var s3 = await S3Server.StartAsync();
        await using var cluster = await ThreeNodeCluster.StartAsync(
            ServerKind.ActorEtcd,
            static settings => settings with { Environment = FakeBucket.Variables },
            $"--backup-url={s3.Url("etcd/prod")}",
            $"--backup-key-file={KeyFile()}",
            "--backup-retention=6s");
        using var archive = new BackupArchive(s3.Target("etcd/prod"), BackupKey.Load(KeyFile()));
        await cluster.GuardAsync(async () =>
        {
            var first = await PutAsync(cluster.Members, 40, valueBytes: 500_000);
            await ArchivedAsync(cluster.Members, first);
            await Poll.UntilAsync("a base of the large values", Timeout, async () =>
                await PutAsync(cluster.Members, 1) > 0 && (await BackupCatalog.ReadAsync(archive, default)).Timelines[0].Bases[0].Point.Revision >= first);

            await ArchivedAsync(cluster.Members, await PutAsync(cluster.Members, 1));
            await s3.KillAsync();
            await PutAsync(cluster.Members, 50);
            await Poll.UntilAsync("the failure to show", Timeout, async () => await MetricAsync(await cluster.LeaderAsync(), "failures_total") > 0);
            await (await cluster.LeaderAsync()).KillAsync();
            await s3.ResumeAsync();
            var revision = await PutAsync(cluster.Members, 50);
            await ArchivedAsync(cluster.Members, revision);

            // The count stops changing once the follower has seen the leader's upload, and the base and retention are done.
            var (requests, quiet) = (-1.0, Stopwatch.StartNew());
            await Poll.UntilAsync("ten seconds without a request", Timeout, async () =>
            {
                var now = (await Task.WhenAll(cluster.Members.Where(static member => member.IsRunning).Select(member => MetricAsync(member, "requests_total")))).Sum();
                (requests, quiet) = now == requests ? (requests, quiet) : (now, Stopwatch.StartNew());
                return quiet.Elapsed > TimeSpan.FromSeconds(10);
            });
            await AssertRestoresAsync(archive, revision);
        });
    }

    public void Dispose()
    {
        _http.Dispose();
        _dir.Dispose();
    }

    private static async Task<long> PutAsync(IReadOnlyList<MemberProcess> members, int count, int valueBytes = 100)
    {
        await using var client = new RetryingClient([.. members.Where(static member => member.IsRunning)]);
        var (revision, value) = (0L, new byte[valueBytes]);
        for (var i = 0; i < count; i++)
        {
            new Random(i).NextBytes(value);
            var put = new PutRequest { Key = ByteString.CopyFromUtf8($"key/{i}"), Value = ByteString.CopyFrom(value) };
            revision = (await client.UntilDoneAsync(EtcdMethods.Put, put, Timeout)).Header.Revision;
        }

        return revision;
    }

    private static async Task<BackupTimeline> AssertRestoresAsync(BackupArchive archive, long revision)
    {
        var timeline = (await Replay.TimelinesAsync(archive))[0];
        Assert.DoesNotContain(timeline.Problems, static problem => problem.Kind != BackupProblemKind.Unfinished);
        Assert.True((await Replay.NewestAsync(archive, timeline)).Store.Store.Revision >= revision);
        return timeline;
    }

    private string KeyFile()
    {
        var path = Path.Combine(_dir.Path, "backup.key");
        if (!File.Exists(path))
        {
            File.WriteAllText(path, Secret + "\n");
        }

        return path;
    }

    private Task ArchivedAsync(IReadOnlyList<MemberProcess> members, long revision) => Poll.UntilAsync($"revision {revision} to be archived", Timeout, async () =>
    {
        foreach (var member in members.Where(static member => member.IsRunning))
        {
            if (await MetricAsync(member, "revision") >= revision && await MetricAsync(member, "age_seconds") == 0)
            {
                return true;
            }
        }

        return false;
    });

    private async Task<double> MetricAsync(MemberProcess member, string name)
    {
        var lines = (await _http.GetStringAsync(new Uri($"{member.Settings.ClientUrl}/metrics"))).Split('\n');
        return double.Parse(lines.Single(line => line.StartsWith($"actor_etcd_backup_{name} ", StringComparison.Ordinal)).Split(' ')[1], CultureInfo.InvariantCulture);
    }
}
