using System.Text.RegularExpressions;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Server.Api.Gateway;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Host.Tools.GrpcProxy;
using ActorEtcd.Specs.Support;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Xunit;
using Metadata = System.Collections.Generic.IReadOnlyList<System.Collections.Generic.KeyValuePair<string, string>>;

namespace ActorEtcd.Specs.Processes.Host.Server.Api.Forwarding;

/// <summary>No forwarder lends its certificate to a client. The reference is what a member does with the same call, made directly.</summary>
public sealed partial class ForwarderAccessSpec
{
    private const string BuiltIn = "built-in dashboard";

    private static readonly TimeSpan Within = TimeSpan.FromSeconds(120);

    private readonly List<string> _faults = [];
    private int _passes;

    private delegate Task<string?> Forwarder(MethodDescriptor method, string name, Metadata credentials);

    [Theory]
    [InlineData(ServerKind.ActorEtcd)]
    [InlineData(ServerKind.Etcd)]
    public async Task Forwarder_with_a_certificate_named_root_gives_each_client_only_its_own_rights(ServerKind kind)
    {
        await using var cluster = new ForwardedCluster();
        await cluster.StartAsync(kind);
        await using EtcdChannel direct = await cluster.Member.ConnectAsync();
        await using EtcdChannel proxy = await cluster.GrpcProxy.ConnectAsync();
        Dictionary<string, Forwarder> forwarders = new()
        {
            ["gRPC proxy"] = async (method, name, credentials) => await AnyCall.OutcomeAsync(proxy, method, name, credentials),
            ["standalone dashboard"] = Gateway(cluster, cluster.Dashboard + "/dashboard/v3/"),
        };
        if (kind == ServerKind.ActorEtcd)
        {
            ulong id = (await direct.UntilDoneAsync(EtcdMethods.Status, new StatusRequest())).Header.MemberId;
            string site = cluster.OtherMember.Settings.ClientUrl + "/dashboard/";
            await Poll.UntilAsync("the dashboard to reach the member", Within, async () =>
                (await cluster.SendAsync("POST", site + "api/cluster", "{}")).Status == 200
                && (await cluster.SendAsync("POST", $"{site}member/{id}/v3/maintenance/defragment", "{}")).Status == 200);
            Forwarder atMember = Gateway(cluster, $"{site}member/{id}/v3/");
            forwarders[BuiltIn] = async (method, name, credentials) => method.Name is "Defragment" or "MoveLeader" ? await atMember(method, name, credentials) : null;
        }

        await CheckV2Async(cluster);

        // Anonymous writes work until the moment when auth is enabled.
        MethodDescriptor put = AnyCall.Methods.Single(static method => method.Name == "Put");
        MethodDescriptor defragment = AnyCall.Methods.Single(static method => method.Name == "Defragment");
        foreach ((_, Forwarder forwarder) in forwarders.Where(static pair => pair.Key != BuiltIn))
        {
            Assert.Contains("\"revision\"", await forwarder(put, "early", GuardedServer.Anonymous), StringComparison.Ordinal);
        }

        await GuardedServer.EnableWithUserAsync(direct);
        Metadata[] anonymous = [GuardedServer.Anonymous, [new("token", "")], [new("authorization", "")], [new("authorization", "Bearer")]];
        foreach ((string name, Forwarder forwarder) in forwarders)
        {
            foreach (Metadata credentials in anonymous)
            {
                string? outcome = await forwarder(name == BuiltIn ? defragment : put, "late", credentials);
                Require(Refusal().IsMatch(outcome!), $"{name}, a change with [{string.Join(',', credentials)}]: {outcome}");
            }
        }

        try
        {
            await CompareAsync("anonymous", GuardedServer.Anonymous, direct, forwarders);
            await CompareAsync("u", await GuardedServer.LoginAsync(proxy, "u", "pw"), direct, forwarders);
            await CompareAsync("root", await GuardedServer.LoginAsync(proxy, "root", "root"), direct, forwarders);
        }
        catch (TimeoutException silence)
        {
            throw new TimeoutException($"{silence.Message}\n{cluster.Member.Log}\n{cluster.GrpcProxy.Log}", silence);
        }

        foreach (Route route in HttpRoutes.Dashboard.Where(static route => !route.Path.EndsWith('/')))
        {
            string outcome = (await cluster.SendAsync("POST", cluster.Dashboard + route.Path, "{}")).Line;
            Require(Refusal().IsMatch(outcome), $"{route.Path}: {outcome}");
        }

        await ProxyProcess.IsHealthyAsync(cluster.GrpcProxy.Endpoint, "/health");
        Assert.True(_faults.Count == 0, string.Join('\n', _faults));
    }

    // Null for a method that has no path.
    private static Forwarder Gateway(ForwardedCluster cluster, string prefix) => async (method, name, credentials) =>
    {
        if (GatewayRoutes.All.FirstOrDefault(route => route.Value == method).Key is not { } path)
        {
            return null;
        }

        (string, string)[] headers = [.. credentials.Select(static pair => (pair is { Key: "token", Value: "" } ? "Grpc-Metadata-Token" : "Authorization", pair.Value))];
        return (await cluster.SendAsync("POST", prefix + path, JsonFormatter.Default.Format(AnyCall.RequestOf(method, name)), headers)).Line;
    };

    [GeneratedRegex("user name is empty|invalid auth token|permission denied")]
    private static partial Regex Refusal();

    private async Task CompareAsync(string user, Metadata credentials, EtcdChannel direct, Dictionary<string, Forwarder> forwarders)
    {
        int pass = _passes++;
        int refused = 0;
        foreach (MethodDescriptor method in AnyCall.Methods.Where(method => user != "root" || method.Name != "AuthDisable"))
        {
            bool isRefused = Refusal().IsMatch(await AnyCall.OutcomeAsync(direct, method, $"direct{pass}", credentials));
            refused += isRefused ? 1 : 0;
            foreach ((string name, Forwarder forwarder) in forwarders)
            {
                // A member may treat a forwarder's anonymous calls more strictly than direct ones.
                string? outcome = await forwarder(method, name + pass, credentials);
                Require(
                    outcome is null || Refusal().IsMatch(outcome) == isRefused || (credentials.Count == 0 && !isRefused),
                    $"{name}, {method.FullName} as {user}: {outcome}");
            }
        }

        Assert.True(user == "root" ? refused == 0 : refused >= 20, $"the member refused {refused} methods to {user}");
    }

    private async Task CheckV2Async(ForwardedCluster cluster)
    {
        (string, string) root = ("Authorization", "Basic " + Convert.ToBase64String("root:root"u8));
        async Task SetUpAsync(string method, string path, string? body = null)
            => Assert.InRange((await cluster.SendAsync(method, cluster.Member.Settings.ClientUrl + path, body, root)).Status, 200, 201);
        async Task ExpectAsync(int status, string url, params (string, string)[] headers)
        {
            (int Status, string Line) outcome = await cluster.SendAsync("GET", url, body: null, headers);
            Require(outcome.Status == status, $"{url} with [{string.Join(',', headers)}]: {outcome}");
        }

        await Poll.UntilAsync("a response other than \"no endpoints\"", Within, async () =>
        {
            (int Status, string Line) outcome = await cluster.SendAsync("GET", $"http://{cluster.RenewedV2Proxy.Endpoint}/v2/keys/");
            Require(outcome.Status is 502 or 503, $"v2 proxy with a renewed certificate: {outcome}");
            return outcome.Status != 503;
        });
        await ExpectAsync(200, cluster.Dashboard + "/v2/keys/");
        await ExpectAsync(400, cluster.V2Proxy + "/v2/keys/", ("Authorization", "\u00a0"));
        Require((await cluster.SendAsync("POST", cluster.V2Proxy + "/v3/kv/put", """{"key":"YQ=="}""")).Status == 200, "the gateway behind the v2 proxy");
        await SetUpAsync("PUT", "/v2/auth/users/root", """{"user":"root","password":"root"}""");
        await SetUpAsync("PUT", "/v2/auth/enable");
        await SetUpAsync("DELETE", "/v2/auth/roles/guest");
        await Poll.UntilAsync("the other member to follow", Within, async () =>
            (await cluster.SendAsync("GET", cluster.OtherMember.Settings.ClientUrl + "/v2/keys/", body: null, ("Authorization", "wrong"))).Status == 401);
        foreach (string url in new[] { cluster.V2Proxy + "/v2/keys/", cluster.V2Proxy + "/v2/auth/users", cluster.Dashboard + "/v2/keys/" })
        {
            await ExpectAsync(401, url);
            await ExpectAsync(401, url, ("Authorization", ""));
            await ExpectAsync(200, url, root);
        }
    }

    private void Require(bool holds, string fault)
    {
        if (!holds)
        {
            _faults.Add(fault);
        }
    }
}
