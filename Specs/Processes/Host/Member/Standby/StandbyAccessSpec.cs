using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Member.Standby;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Host.Tools.Recovery;
using ActorEtcd.Specs.Processes.Host.Cluster.Abuse;
using ActorEtcd.Specs.Processes.Host.Tools.Ctl;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;
using static ActorEtcd.Specs.Processes.Host.Member.Standby.StandbyChecks;

namespace ActorEtcd.Specs.Processes.Host.Member.Standby;

public sealed class StandbyAccessSpec
{
    [Fact]
    public async Task Standby_without_credentials_ends_anonymous_access_for_good_when_its_source_enables_auth()
    {
        using var dir = new TempDir();
        await using var source = new ActorEtcdProcess(MemberSettings.Alone(dir.Path, "source") with { ExtraArguments = [GuardedServer.CheapHashes] });
        await source.StartAndWaitAsync();
        await source.PutAsync("secret", "v");
        await using var standby = StandbyOf(dir, source.Endpoint);
        await standby.StartAndWaitAsync();
        await standby.AssertFollowsAsync(source);
        await using var atStandby = await standby.ConnectAsync();
        await using var watch = atStandby.Duplex(EtcdMethods.Watch, Within);
        await watch.WriteAsync(new WatchRequest { CreateRequest = new WatchCreateRequest { Key = Text("secret") } });
        Assert.True((await watch.ReadAsync()).Created);

        await using (var atSource = await source.ConnectAsync())
        {
            await GuardedServer.EnableAsync(atSource);
        }

        var end = await Assert.ThrowsAsync<GrpcCallException>(() => watch.ReadAsync());
        Assert.Equal("etcdserver: invalid auth token", end.Detail);
        await Task.WhenAll(source.KillAsync(), standby.TerminateAsync());
        await standby.StartAndWaitAsync();
        await standby.AssertRefusedAsync(
            "etcdserver: user name is empty",
            static channel => channel.UnaryAsync(
                EtcdMethods.Range, new RangeRequest { Key = Text("secret"), Serializable = true }));

        await Task.WhenAll(source.StartAndWaitAsync(), standby.TerminateAsync());
        string password = Path.Combine(dir.Path, "password");
        await File.WriteAllTextAsync(password, "root");
        await using var entitled = new ActorEtcdProcess(standby.Settings with
        {
            ExtraArguments =
            [
                .. standby.Settings.ExtraArguments, "--standby-user=root", $"--standby-password-file={password}"
            ],
        });
        await entitled.StartAndWaitAsync();
        await entitled.UntilAsync("the source's users", async () =>
        {
            var roles = await Tools.Ctl.CtlRun.RunAsync(
                [$"--endpoints={entitled.Endpoint}", "--user=root:root", "role", "list"]);
            return !roles.Succeeded().Contains(InterimUsers.Mark, StringComparison.Ordinal);
        });
    }

    [Fact]
    public async Task Standby_that_never_got_the_password_of_root_is_recovered_with_an_auth_file()
    {
        using var dir = new TempDir();
        await using var source = new ActorEtcdProcess(
            MemberSettings.Alone(dir.Path, "source") with { ExtraArguments = [GuardedServer.CheapHashes] });
        await source.StartAndWaitAsync();
        await source.PutAsync("secret", "v");
        await using var standby = StandbyOf(dir, source.Endpoint);
        await standby.StartAndWaitAsync();
        await standby.AssertFollowsAsync(source);
        await standby.TerminateAsync();
        await using (var atSource = await source.ConnectAsync())
        {
            await GuardedServer.EnableAsync(atSource);
        }

        standby.Start();
        await standby.UntilLoggedAsync("clients must log in here too");
        await Task.WhenAll(source.KillAsync(), standby.TerminateAsync());
        var settings = MemberSettings.Alone(dir.Path, "recovered");
        var report = await RecoverTool.RunAsync(
            "--from", standby.Settings.DataDir, "--yes", "--replacement", "--data-dir", settings.DataDir,
            "--name", settings.Name, "--initial-cluster", settings.InitialCluster,
            "--initial-advertise-peer-urls", settings.PeerUrl);

        Assert.Contains("ETCD_AUTH_FILE", report.Succeeded(), StringComparison.Ordinal);
        string file = Path.Combine(dir.Path, "auth.json");
        await File.WriteAllTextAsync(file, """{"users": {"root": {"passwordFile": "root.txt"}}}""");
        await File.WriteAllTextAsync(Path.Combine(dir.Path, "root.txt"), "chosen");
        await using var recovered = new ActorEtcdProcess(
            settings with { ExtraArguments = [GuardedServer.CheapHashes, $"--auth-file={file}"] });
        await recovered.StartAndWaitAsync();
        string[] read = [$"--endpoints={recovered.Endpoint}", "--user=root:chosen", "get", "secret"];
        await recovered.UntilAsync("a login", async () => (await CtlRun.RunAsync(read)).Output == "secret\nv\n");
    }

    [Theory]
    [InlineData(ServerKind.ActorEtcd)]
    [InlineData(ServerKind.Etcd)]
    public async Task Standby_whose_password_was_changed_copies_no_keys_until_it_can_copy_the_users(ServerKind kind)
    {
        using var dir = new TempDir();
        await using var source = MemberProcess.Of(
            kind, MemberSettings.Alone(dir.Path, "source") with { ExtraArguments = [GuardedServer.CheapHashes] });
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

        // Only at etcd does the watch outlive its password.
        double stopped = kind == ServerKind.Etcd ? await UntilKeysWaitAsync() : before;
        long after = await PutAsync();

        string[] status = [$"--endpoints={standby.Endpoint}", "--user=root:root", "--dial-timeout=60s", "--command-timeout=60s", "standby", "status"];
        var said = await Tools.Ctl.CtlRun.RunAsync(status);
        string reason = kind == ServerKind.Etcd ? "for the source's users" : "authentication failed";
        Assert.Contains(reason, said.Output + said.Errors, StringComparison.Ordinal);
        Assert.Equal(stopped, await RevisionAsync());
        await File.WriteAllTextAsync(password, "new\n");
        await UntilCopiedAsync(after);
        Assert.Equal(0, await standby.MetricAsync("users_wait_seconds"));

        async Task<long> PutAsync() => (await atSource.UntilDoneAsync(EtcdMethods.Put, new PutRequest { Key = Text("k") })).Header.Revision;

        Task<double> RevisionAsync() => Cluster.Abuse.SmallHeapCluster.MetricAsync(standby, "etcd_debugging_mvcc_current_revision");

        Task UntilCopiedAsync(long revision) => standby.UntilAsync($"revision {revision}", async () => await RevisionAsync() >= revision);

        // The last comparison of the users covers the writes of a few more seconds.
        async Task<double> UntilKeysWaitAsync()
        {
            await standby.UntilAsync("keys that wait", async () =>
                await PutAsync() > before && await standby.MetricAsync("users_wait_seconds") > 0);
            await standby.UntilLoggedAsync("keys wait for the source's users");
            return await RevisionAsync();
        }

        async Task ChangePasswordAsync(string to)
        {
            await atSource.UnaryAsync(AuthMethods.UserChangePassword, new AuthUserChangePasswordRequest { Name = "root", Password = to });

            // etcd 3.4 refuses even a login that carries an ended token.
            atSource.DefaultMetadata = GuardedServer.Anonymous;
            atSource.DefaultMetadata = await GuardedServer.LoginAsync(atSource, "root", to);
        }
    }
}
