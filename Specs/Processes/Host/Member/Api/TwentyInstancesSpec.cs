using ActorEtcd.Client;
using ActorEtcd.Specs.Host.Member.Api;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Host.Server;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Microsoft.Extensions.DependencyInjection;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Member.Api;

/// <summary>The shape that <c>docs/embedding/remote.md</c> describes, with the page's code.</summary>
public sealed class TwentyInstancesSpec : IAsyncLifetime, IDisposable
{
    private static readonly TimeSpan Timeout = 2 * Application.WaitTimeout;

    private readonly TempDir _data = new();
    private readonly List<Instance> _instances = [];
    private readonly Dictionary<string, (string Peer, string Client)> _urls = "abcd".ToDictionary(
        static name => $"{name}",
        static _ => ($"http://127.0.0.1:{FreePorts.Next()}", $"http://127.0.0.1:{FreePorts.Next()}"));

    [Fact]
    public async Task Twenty_instances_share_one_store_while_a_member_is_replaced()
    {
        string[] members = ["a", "b", "c"];
        var cluster = string.Join(',', members.Select(name => $"{name}={_urls[name].Peer}"));
        _instances.AddRange(await Task.WhenAll(members.Select(name => StartAsync(name, cluster, joins: false))));
        for (var number = 0; number < 17; number++)
        {
            _instances.Add(await StartAsync($"client-{number}", cluster, joins: false));
        }

        var watches = _instances.Skip(1)
            .Select(static instance => instance.Etcd.WatchAsync(EtcdRange.Prefix("turn/"), new EtcdWatchOptions { FromRevision = 1 }).Take(40).ToArrayAsync().AsTask())
            .ToArray();
        await TakeTurnsAsync(round: 1);

        var etcd = _instances[^1].Etcd;
        var peerUrl = _urls["d"].Peer;
        await Poll.UntilAsync("the new member", Timeout, async () =>
        {
            cluster = await etcd.AddMemberAsync("d", peerUrl);
            return true;
        });
        await EtcdContract.RefusedAsync(EtcdError.MemberNotEnoughStarted, () => etcd.AddMemberAsync("e", $"http://127.0.0.1:{FreePorts.Next()}"));
        _instances.Add(await StartAsync("d", cluster, joins: true));
        await _instances[^1].Etcd.Node.WaitAsync(Timeout);

        // The member retires itself.
        etcd = _instances[0].Etcd;
        await Poll.UntilAsync("the removal", Timeout, async () =>
        {
            await etcd.RemoveMemberAsync("a");
            return true;
        });
        await _instances[0].DisposeAsync();
        _instances.RemoveAt(0);
        await TakeTurnsAsync(round: 2);

        Assert.Equal(["b", "c", "d"], (await _instances[^2].Etcd.MembersAsync()).Select(static member => member.Name).Order(StringComparer.Ordinal));
        var turns = (await _instances[^2].Etcd.GetPrefixAsync("turn/")).OrderBy(static turn => turn.ModRevision).ToArray();
        Assert.Equal(Enumerable.Range(0, 40).Select(static number => $"{number}"), turns.Select(static turn => turn.ToString()));
        Assert.All(await Task.WhenAll(watches).WaitAsync(Timeout), events => Assert.Equal(turns, events.Select(static change => change.Entry)));
    }

    [Fact]
    public async Task Client_of_the_page_writes_over_mutual_tls()
    {
        using var authority = new TestAuthority(_data.Path, "ca");
        var (own, client) = (authority.Issue("server"), authority.Issue("client"));
        var (caFile, certFile, keyFile) = (authority.Path, client.CertificatePath, client.KeyPath);
        using var node = new Node();
        var endpoints = $"https://127.0.0.1:{node.ClientPort}";
        await using var server = await node.ServeAsync(
            $"--listen-client-urls={endpoints}",
            $"--advertise-client-urls={endpoints}",
            $"--cert-file={own.CertificatePath}",
            $"--key-file={own.KeyPath}",
            $"--trusted-ca-file={caFile}",
            "--client-cert-auth");
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(new());
        var services = builder.Services;

        services.AddEtcd(etcd =>
        {
            etcd.Endpoints = endpoints; // "https://a:2379,https://b:2379,https://c:2379"
            etcd.Remote.CaFile = caFile;
            etcd.Remote.CertFile = certFile;
            etcd.Remote.KeyFile = keyFile;
        });

        using var host = builder.Build();
        await host.StartAsync();
        var store = host.Services.GetRequiredService<IEtcd>();
        await Poll.UntilAsync("a write", Timeout, async () => await store.PutAsync("greeting", "hello") > 1);
        Assert.Equal("hello", await store.GetAsync("greeting"));
        await host.StopAsync();
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public Task DisposeAsync() => Task.WhenAll(_instances.Select(static instance => instance.DisposeAsync().AsTask()));

    public void Dispose() => _data.Dispose();

    // Each instance writes the number of turns so far. Two holders at once would write the same number.
    private Task TakeTurnsAsync(int round) => Task.WhenAll(_instances.Select((instance, number) => Poll.UntilAsync("a turn", Timeout, async () =>
    {
        var (etcd, key) = (instance.Etcd, $"turn/{round}/{number}");
        await using var held = await etcd.LockAsync("lock", TimeSpan.FromSeconds(30));
        var count = await etcd.CountAsync(EtcdRange.Prefix("turn/"));
        await etcd.Transaction().IfExists(held.Key).IfMissing(key).ThenPut(key, $"{count}").CommitAsync();
        return await etcd.GetAsync(key) is not null;
    })));

    private Task<Instance> StartAsync(string name, string cluster, bool joins) => Instance.StartAsync(etcd =>
    {
        var isMember = _urls.TryGetValue(name, out var urls);
        var (data, clientUrl) = (Path.Combine(_data.Path, name), urls.Client);
        var endpoints = string.Join(',', _urls.Values.Select(static one => one.Client));
        etcd.JoinsExistingCluster = joins;

        if (isMember)
        {
            etcd.Name = name;
            etcd.DataDirectory = data;
            etcd.InitialCluster = cluster;
            etcd.ClientUrls = clientUrl;
        }
        else
        {
            etcd.Endpoints = endpoints;
        }
    });
}
