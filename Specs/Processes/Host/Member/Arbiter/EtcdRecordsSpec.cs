using ActorEtcd.Client;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Member.Api;
using ActorEtcd.Host.Member.Arbiter;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Member.Arbiter;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Member.Arbiter;

public sealed class EtcdRecordsSpec
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(40);

    [Theory]
    [InlineData(ServerKind.Etcd)]
    [InlineData(ServerKind.ActorEtcd)]
    public async Task Calls_are_conditional_and_a_read_fails_whenever_a_claim_would(ServerKind kind)
    {
        using var dir = new TempDir();
        var password = Path.Combine(dir.Path, "password");
        await File.WriteAllTextAsync(password, "first\n");
        await using var server = await SingleServer.StartAsync(kind, "--bcrypt-cost=4");
        var url = $"{server.Process.Settings.ClientUrl}/pairs";
        using var store = Open(new() { Arbiter = url, ArbiterUser = "pair", ArbiterPasswordFile = password });

        Assert.Null(store.Read("r"));
        Assert.Null(store.Swap("r", "a", "b"));
        Assert.Equal("a", store.Swap("r", expected: null, "a"));
        Assert.Equal("a", store.Swap("r", expected: null, "b"));
        Assert.Equal("a", store.Swap("r", "c", "b"));
        Assert.Equal("b", store.Swap("r", "a", "b"));
        Assert.Equal("b", store.Read("r"));
        var header = (await server.Channel.UnaryAsync(EtcdMethods.Txn, new TxnRequest())).Header;
        Assert.Equal(3, header.Revision);

        var full = new AlarmRequest { MemberID = header.MemberId, Alarm = AlarmType.Nospace };
        full.Action = AlarmRequest.Types.AlarmAction.Activate;
        await server.Channel.UnaryAsync(EtcdMethods.Alarm, full);
        ReadFails(store, "space exceeded");

        await AdministerAsync(
            "alarm disarm", "user add root:root", "user grant-role root root", "user add pair:first", "role add pair",
            "user grant-role pair pair", "role grant-permission pair --prefix read pairs/", "auth enable");
        ReadFails(store, "permission denied; grant readwrite");
        await AdministerAsync("role grant-permission pair --prefix readwrite pairs/");
        Assert.Equal("b", store.Read("r"));

        // This ends the token, as its expiry would.
        await AdministerAsync("user delete pair", "user add pair:second", "user grant-role pair pair");
        ReadFails(store, "authentication failed");
        await File.WriteAllTextAsync(password, "second");
        store.Delete("r");
        Assert.Null(store.Read("r"));

        async Task AdministerAsync(params string[] commands)
        {
            foreach (var command in commands)
            {
                string[] arguments = ["--user=root:root", .. command.Split(' ')];
                (await Etcdctl.RunAsync(server.Process.Endpoint, arguments)).Succeeded();
            }
        }
    }

    [Fact]
    public async Task Call_over_tls_survives_dead_and_silent_endpoints_and_a_broken_connection()
    {
        using var dir = new TempDir();
        using var authority = new TestAuthority(dir.Path, "ca");
        var pair = authority.Issue("both");
        await using var server = new EtcdProcess(MemberSettings.Alone(dir.Path) with
        {
            ClientTls = authority.Http2ClientOptions(),
            ExtraArguments =
            [
                $"--cert-file={pair.CertificatePath}", $"--key-file={pair.KeyPath}", "--client-cert-auth",
                $"--trusted-ca-file={authority.Path}",
            ],
        });
        server.Start();
        using var dead = new TcpProxy(server.Settings.ClientPort) { Mode = TcpProxyMode.Refuse };
        using var silent = new TcpProxy(server.Settings.ClientPort) { Mode = TcpProxyMode.Hang };
        using var live = new TcpProxy(server.Settings.ClientPort);
        using var direct = Open(Through(live));
        await Poll.UntilAsync("etcd", ServerPair.Timeout, () => Task.FromResult(direct.Swap("r", null, "a") == "a"));

        using var several = Open(Through(dead, silent, live));
        Assert.Throws<IOException>(() => several.Swap("sent once", expected: null, "a"));
        Assert.Equal("a", several.Read("r"));
        var accepted = live.Accepted;
        Assert.Equal("b", several.Swap("r", "a", "b"));
        Assert.Equal(accepted, live.Accepted);

        live.Break(resetsClient: true, resetsServer: true);
        Assert.Equal("c", direct.Swap("r", "b", "c"));

        using var hanging = Open(Through(silent), TimeSpan.FromMilliseconds(100));
        await Task.Run(() => ReadFails(hanging, "cannot connect")).WaitAsync(ServerPair.Timeout);

        EtcdOptions Through(params TcpProxy[] proxies) => new()
        {
            Arbiter = string.Join(',', proxies.Select(static proxy => $"https://localhost:{proxy.Port}/pairs")),
            ArbiterCaFile = authority.Path,
            ArbiterCertFile = pair.CertificatePath,
            ArbiterKeyFile = pair.KeyPath,
        };
    }

    [Fact]
    public async Task Record_that_was_copied_to_another_cluster_cannot_be_claimed_there()
    {
        await using var source = await SingleServer.StartAsync(ServerKind.Etcd);
        await using var mirror = await SingleServer.StartAsync(ServerKind.Etcd);
        using var dead = new TcpProxy(source.Process.Settings.ClientPort) { Mode = TcpProxyMode.Refuse };
        var (atSource, atMirror) = (source.Process.Settings.ClientUrl, mirror.Process.Settings.ClientUrl);
        using var one = Open(new() { Arbiter = $"{atSource}/pairs" });
        using var other = Open(new() { Arbiter = $"{atMirror}/pairs" });
        using var both = Open(new() { Arbiter = $"{atMirror},{atSource}/pairs" });
        using var cutOff = Open(new() { Arbiter = $"{atMirror},{dead.Url}/pairs" });
        var all = new RangeRequest { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) };

        // This is all that release 0.5.0 stores.
        await source.Channel.UnaryAsync(
            EtcdMethods.Put,
            new PutRequest { Key = ByteString.CopyFromUtf8("pairs/r"), Value = ByteString.CopyFromUtf8("closed") });
        Assert.Equal("closed", one.Read("r"));
        Assert.Equal("open", one.Swap("r", "closed", "open"));
        foreach (var stored in (await source.Channel.UnaryAsync(EtcdMethods.Range, all)).Kvs)
        {
            await mirror.Channel.UnaryAsync(EtcdMethods.Put, new PutRequest { Key = stored.Key, Value = stored.Value });
        }

        Assert.Equal("one", one.Swap("r", "open", "one"));
        Assert.Null(other.Read("r"));
        Assert.Null(other.Swap("r", "open", "other"));
        Assert.Equal("one", both.Swap("r", "open", "other"));
        ReadFails(cutOff, "a copy from another cluster");
        Assert.Equal("closed", other.Swap("new", expected: null, "closed"));
        one.Delete("r");
        Assert.Empty((await source.Channel.UnaryAsync(EtcdMethods.Range, all)).Kvs);
    }

    [Fact]
    public async Task Store_with_a_lower_revision_or_another_cluster_id_counts_as_restored()
    {
        await using var first = await SingleServer.StartAsync(ServerKind.Etcd);
        await using var other = await SingleServer.StartAsync(ServerKind.Etcd);
        using var route = new TcpProxy(other.Process.Settings.ClientPort);
        using var store = Open(new() { Arbiter = $"{route.Url}/pairs" });
        Assert.Equal((null, 0), (store.Read("r"), store.Restores));

        route.SwitchTo(first.Process.Settings.ClientPort);
        route.Break(resetsClient: true, resetsServer: true);
        Assert.Equal((null, 1), (store.Read("r"), store.Restores));
        Assert.Equal(("a", 1), (store.Swap("r", expected: null, "a"), store.Restores));

        await first.Process.KillAsync();
        Directory.Delete(first.Process.Settings.DataDir, recursive: true);
        await first.Process.StartAndWaitAsync();
        Assert.Equal((null, null, 2), (store.Read("r"), store.Read("r"), store.Restores));
    }

    private static EtcdRecords Open(EtcdOptions options, TimeSpan? timeout = null)
        => new(ArbiterSettingsSpec.OfHocon(options.ToHocon()), timeout ?? Timeout, clusterId: 1, static _ => false);

    private static void ReadFails(EtcdRecords store, string reason)
        => Assert.Contains(reason, Assert.Throws<IOException>(() => store.Read("r")).Message, StringComparison.Ordinal);
}
