using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Support;
using Xunit;
using static ActorEtcd.Specs.Host.Member.Standby.StandbyChecks;

namespace ActorEtcd.Specs.Host.Member.Standby;

[Trait("Category", "Processes")]
public sealed class StandbyAccessSpec
{
    [Fact]
    public async Task Standby_whose_password_was_changed_copies_no_keys_until_it_can_copy_the_users()
    {
        using var dir = new TempDir();
        await using var source = new ActorEtcdProcess(MemberSettings.Alone(dir.Path, "source") with { ExtraArguments = [GuardedServer.CheapHashes] });
        await source.StartAndWaitAsync();
        await using var atSource = await source.ConnectAsync();
        await GuardedServer.EnableAsync(atSource);
        atSource.DefaultMetadata = await GuardedServer.LoginAsync(atSource, "root", "root");
        string password = Path.Combine(dir.Path, "password");
        await File.WriteAllTextAsync(password, "root");
        await using var standby = StandbyOf(dir, source.Endpoint, "--standby-user=root", $"--standby-password-file={password}");
        standby.Start();
        await UntilCopiedAsync(await PutAsync());

        // The first revision may have come in a snapshot. This one shows that the watch is open.
        long before = await PutAsync();
        await UntilCopiedAsync(before);
        await ChangePasswordAsync("new");
        await standby.UntilLoggedAsync("polling the source failed and is being retried: etcdserver: authentication failed");
        long after = await PutAsync();

        await standby.UntilLoggedAsync("following the source failed");
        Assert.Equal(before, await RevisionAsync());
        await ChangePasswordAsync("root");
        await UntilCopiedAsync(after);

        async Task<long> PutAsync() => (await atSource.UntilDoneAsync(EtcdMethods.Put, new PutRequest { Key = Text("k") })).Header.Revision;

        Task<double> RevisionAsync() => Cluster.Abuse.SmallHeapCluster.MetricAsync(standby, "etcd_debugging_mvcc_current_revision");

        Task UntilCopiedAsync(long revision) => standby.UntilAsync($"revision {revision}", async () => await RevisionAsync() >= revision);

        async Task ChangePasswordAsync(string to)
        {
            await atSource.UnaryAsync(AuthMethods.UserChangePassword, new AuthUserChangePasswordRequest { Name = "root", Password = to });
            atSource.DefaultMetadata = await GuardedServer.LoginAsync(atSource, "root", to);
        }
    }
}
