using ActorEtcd.Client;
using ActorEtcd.Persistence.Embedding;
using ActorEtcd.Specs.Support;
using ActorEtcd.TestKit;
using Akka.Actor;
using Akka.Hosting;
using Xunit;

namespace ActorEtcd.Specs.Host.Member.Embedding;

/// <summary>An embedded node restarts and recovers its data while the application runs.</summary>
public sealed class EmbeddedRecoverySpec
{
    private const string SmallLog = "akka.persistence.journal.etcd-wal.segment-bytes = 1048576";

    private static readonly TimeSpan Timeout = Application.WaitTimeout;

    [Fact]
    public async Task Restart_of_each_member_in_place_keeps_writes_and_watches()
    {
        await using var cluster = await StartAsync();
        using var deadline = new CancellationTokenSource(3 * Timeout);
        var first = cluster.Members[0];
        await using var events = first.Etcd.WatchAsync(EtcdRange.Prefix("k"), cancellationToken: deadline.Token).GetAsyncEnumerator();
        foreach (var (round, member) in cluster.Members.Append(first).Index())
        {
            await Task.WhenAll(member.Etcd.RestartAsync(), member.Etcd.RestartAsync()).WaitAsync(Timeout);
            await CreateAsync(member, $"k{round}");
            Assert.True(await events.MoveNextAsync());
            Assert.Equal($"k{round} = 1", events.Current.ToString());
        }
    }

    [Fact]
    public async Task Follower_that_restarts_in_place_under_the_same_leader_writes_at_the_first_attempt()
    {
        await using var cluster = await StartAsync();
        var leader = await cluster.LeaderAsync();
        var follower = cluster.Members.First(member => member != leader);
        for (var write = 0; write < 20; write++)
        {
            await CreateAsync(follower, $"k{write}");
        }

        await follower.Etcd.RestartAsync().WaitAsync(Timeout);
        await follower.Etcd.PutAsync("after", "1");

        Assert.Equal("1", await leader.Etcd.GetAsync("after"));
    }

    [Fact]
    public async Task Member_with_a_corrupt_log_or_an_empty_volume_recovers_from_its_peers()
    {
        await using var cluster = await StartAsync();
        var member = cluster.Members[0];
        await CreateAsync(member, "a");

        // In the running actor system.
        Application.Break(member.System);
        await Poll.UntilAsync("the node to fail", Timeout, () => Task.FromResult(member.Etcd.Node.IsFaulted));
        await CreateAsync(cluster.Members[1], "b");
        await Poll.UntilAsync("the log to be closed and overwritten", Timeout, () => Task.FromResult(CorruptLog(member)));
        await member.Etcd.RestartAsync().WaitAsync(Timeout);
        Assert.Equal(2, await CountAsync(member));
        Assert.Single(QuarantinesOf(member));

        EmbeddedMember.Get(member.System).Runtime.Recover("a segment cannot be repaired");
        Assert.Equal(2, await CountAsync(member));
        Assert.Equal(2, QuarantinesOf(member).Length);

        await member.WipeAsync();
        await member.RestartAsync();
        await cluster.Members[1].KillAsync();
        await CreateAsync(member, "c");
        Assert.Equal(3, await CountAsync(member));
    }

    [Fact]
    public async Task Wiped_member_forms_no_quorum_with_one_that_missed_a_write()
    {
        await using var cluster = await StartAsync();
        var (holder, wiped, lagging) = (cluster.Members[0], cluster.Members[1], cluster.Members[2]);
        await Poll.UntilAsync("all names", Timeout, async () => (await lagging.Etcd.Node).Members.Members.Values.All(static member => member.Name.Length > 0));
        await CreateAsync(lagging, "open");
        await lagging.KillAsync();
        await CreateAsync(holder, "paid");
        await Task.WhenAll(holder.KillAsync(), wiped.WipeAsync());

        var laggingServes = lagging.RestartAsync();
        await Poll.UntilAsync("the lagging member to run", Timeout, () => Task.FromResult(lagging.IsRunning));
        var wipedServes = wiped.RestartAsync();
        await Poll.UntilAsync("the wiped member to run", Timeout, () => Task.FromResult(wiped.IsRunning));
        await Assert.ThrowsAsync<TimeoutException>(() => laggingServes.WaitAsync(TimeSpan.FromSeconds(4)));

        await Task.WhenAll(holder.RestartAsync(), laggingServes, wipedServes);
        Assert.All(await Task.WhenAll(cluster.Members.Select(CountAsync)), static count => Assert.Equal(2, count));
    }

    [Fact]
    public async Task Rolled_back_member_catches_up_and_counts_for_the_quorum_again()
    {
        await using var cluster = await StartAsync();
        var member = cluster.Members[0];
        var copy = await member.CopyDataAsync();
        await member.RestartAsync();
        await CreateAsync(member, "a");

        await Assert.ThrowsAsync<ArgumentException>(() => cluster.Members[1].RollBackAsync(copy));
        await member.RollBackAsync(copy);
        await member.RestartAsync();
        Assert.Equal(1, await CountAsync(member));
        await Poll.UntilAsync("the end of recovery", Timeout, () => Task.FromResult(!EmbeddedMember.Get(member.System).Runtime.Start.Directory.HasLostLog));
        await cluster.Members[1].KillAsync();
        await CreateAsync(member, "b");
    }

    [Fact]
    public async Task Single_member_shows_what_the_test_kit_did_to_its_data()
    {
        await using var cluster = await StartAsync(members: 1);
        var member = cluster.Members[0];
        await CreateAsync(member, "a");
        var copy = await member.CopyDataAsync();
        await member.WipeAsync();
        await member.RestartAsync();
        Assert.Equal(0, await CountAsync(member));

        await member.RollBackAsync(copy);
        await member.RestartAsync();
        Assert.Equal(1, await CountAsync(member));

        // Without peers there is nothing to recover from, and the actor system fails at once instead of timing out.
        await member.KillAsync();
        CorruptLog(member);
        var refusal = await Assert.ThrowsAnyAsync<Exception>(() => member.RestartAsync());
        Assert.Contains("etcdutl snapshot restore", refusal.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Forced_new_cluster_serves_alone_with_its_data()
    {
        var force = "off";
        await using var cluster = await EtcdCluster.StartAsync(
            2, configure: akka => akka.AddHocon($"{SmallLog}\nakka.etcd.force-new-cluster = {force}", HoconAddMode.Prepend));
        var survivor = cluster.Members[0];
        await CreateAsync(survivor, "a");
        await cluster.Members[1].KillAsync();

        force = "on";
        await survivor.RestartAsync();
        Assert.Equal(1, await CountAsync(survivor));
        Assert.Single((await survivor.Etcd.Node).Members.Members);

        await survivor.Etcd.RestartAsync().WaitAsync(Timeout);
        Assert.False((await survivor.Etcd.Node).Settings.ForceNewCluster);

        // The restart in place must not hide that the application still has the setting.
        Assert.Equal(2, EmbeddedMember.Get(survivor.System).Runtime.Start.Directory.Metadata!.MemberIdsWhenForced);
    }

    [LinuxTheory("the detection of a moved directory")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Restart_after_the_directory_was_moved_creates_nothing_and_succeeds_once_it_is_back(bool writesMeanwhile)
    {
        using var data = new TempDir();
        await using var application = Application.Start(data);
        await application.Etcd.PutAsync("a", "1");
        var (directory, moved) = (Path.Combine(data.Path, "etcd"), Path.Combine(data.Path, "moved"));
        Directory.Move(directory, moved);
        if (writesMeanwhile)
        {
            Assert.NotNull(await Record.ExceptionAsync(() => application.Etcd.PutAsync("b", "2")));
        }

        for (var attempt = 0; attempt < 2; attempt++)
        {
            await Assert.ThrowsAsync<NodeFailedException>(() => application.Etcd.RestartAsync().WaitAsync(Timeout));
        }

        Directory.Move(moved, directory);
        await application.Etcd.RestartAsync().WaitAsync(Timeout);
        Assert.Equal("1", await application.Etcd.GetAsync("a"));
        await application.Etcd.PutAsync("c", "3");
    }

    private static Task<EtcdCluster> StartAsync(int members = 3)
        => EtcdCluster.StartAsync(members, configure: static akka => akka.AddHocon(SmallLog, HoconAddMode.Prepend));

    private static string[] QuarantinesOf(EtcdMember member) => Directory.GetDirectories(Path.Combine(member.DataDirectory, "member"), "damaged-*");

    private static bool CorruptLog(EtcdMember member)
    {
        var path = Directory.GetFiles(Path.Combine(member.DataDirectory, "member", "wal"), "*.wal").Min()!;
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.None);
        RandomAccess.Write(file, Enumerable.Repeat((byte)0x55, 64).ToArray(), 100);
        return true;
    }

    // Safe to repeat after a timeout: the key is written once.
    private static Task CreateAsync(EtcdMember member, string key) => Poll.UntilAsync(
        $"{key} to be written", Timeout, async () => (await member.Etcd.Transaction().IfMissing(key).ThenPut(key, "1").CommitAsync().WaitAsync(Timeout)).Revision > 0);

    private static async Task<long> CountAsync(EtcdMember member)
        => (long)await Poll.UntilAsync<object>("a read", Timeout, async () => await member.Etcd.CountAsync(EtcdRange.All).WaitAsync(Timeout));
}
