using System.Net.Http;
using System.Text;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Host.Server.Dashboard;
using ActorEtcd.Specs.Processes.Host.Tools.GrpcProxy;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;

namespace ActorEtcd.Specs.Processes.Host.Server.Api.Forwarding;

/// <summary>Two members that take certificates as users, and every kind of forwarder in front of the first, with a certificate named root.</summary>
internal sealed class ForwardedCluster : ProcessCluster
{
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(120);

    private readonly List<IAsyncDisposable> _processes = [];
    private readonly TestAuthority _authority;
    private readonly IssuedCertificate _root;
    private readonly ClientTls _nameless;
    private readonly HttpClient _http;

    public ForwardedCluster()
    {
        _authority = new TestAuthority(Root, "ca");
        _root = _authority.Issue("root");
        IssuedCertificate nameless = _authority.Issue("", "nameless");
        _nameless = ClientTls.Load(nameless.CertificatePath, nameless.KeyPath, _authority.Path, "", skipsVerification: false, isDefault: true);
        var handler = new SocketsHttpHandler { UseProxy = false, RequestHeaderEncodingSelector = static (_, _) => Encoding.UTF8 };
        _nameless.ConnectFor(handler);
        _http = new HttpClient(handler) { Timeout = Within };
    }

    /// <summary>Specs connect to it with a certificate that names no user.</summary>
    public MemberProcess Member { get; private set; } = null!;

    public MemberProcess OtherMember { get; private set; } = null!;

    public ProxyProcess GrpcProxy { get; private set; } = null!;

    public string Dashboard { get; private set; } = null!;

    public string V2Proxy { get; private set; } = null!;

    /// <summary>A v2 proxy that started with a certificate without a common name.</summary>
    public MemberProcess RenewedV2Proxy { get; private set; } = null!;

    public async Task StartAsync(ServerKind kind)
    {
        var members = MemberSettings.Together(MemberSettings.Alone(Root, "a"), MemberSettings.Alone(Root, "b"));
        string cluster = members[0].InitialCluster;
        MemberProcess Of(MemberSettings member) => Own(kind, member with
        {
            ClientTls = _nameless.OptionsFor("127.0.0.1"),
            ExtraArguments = [GuardedServer.CheapHashes, "--enable-v2=true", "--client-cert-auth", .. FlagsOf(_root)],
        });
        (Member, OtherMember) = (Of(members[0]), Of(members[1]));

        // The gRPC proxy does not start with a common name, so it gets one by renewal before its first connection.
        IssuedCertificate renewed = _authority.Issue("", "renewed");
        GrpcProxy = Keep(ProxyProcess.Start(
            ServerKind.ActorEtcd, Member.Endpoint, "--cacert", _authority.Path, "--cert", renewed.CertificatePath, "--key", renewed.KeyPath));
        RenewedV2Proxy = StartV2Proxy("renewed-proxy", cluster, renewed);
        await Poll.UntilAsync("the proxies to start", Within, () => Task.FromResult(
            GrpcProxy.Log.Contains("started gRPC proxy", StringComparison.Ordinal) && RenewedV2Proxy.Log.Contains("ready to proxy", StringComparison.Ordinal)));
        _authority.Issue("root", "renewed");

        await StartTogetherAsync([Member, OtherMember]);
        V2Proxy = $"http://{StartV2Proxy("proxy", cluster, _root).Endpoint}";
        DashboardProcess dashboard = Keep(await DashboardProcess.StartAsync(
            Member.Endpoint, "--cacert", _authority.Path, "--cert", _root.CertificatePath, "--key", _root.KeyPath));
        Dashboard = $"http://{dashboard.Address}";
        await Poll.UntilAsync("the v2 proxy to forward", Within, async () => (await SendAsync("GET", V2Proxy + "/v2/keys/")).Status == 200);
    }

    /// <summary>Returns the status and the first line of the response, which may be a stream.</summary>
    public async Task<(int Status, string Line)> SendAsync(string method, string url, string? body = null, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), new Uri(url));
        request.Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json");
        foreach ((string name, string value) in headers.Append(("Dashboard-Request", "1")))
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        using HttpResponseMessage response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync());
        return ((int)response.StatusCode, await reader.ReadLineAsync().WaitAsync(Within) ?? "");
    }

    protected override async ValueTask ReleaseAsync()
    {
        _http.Dispose();
        foreach (IAsyncDisposable process in _processes)
        {
            await process.DisposeAsync();
        }

        _authority.Dispose();
    }

    private string[] FlagsOf(IssuedCertificate own) => ["--cert-file", own.CertificatePath, "--key-file", own.KeyPath, "--trusted-ca-file", _authority.Path];

    private MemberProcess StartV2Proxy(string name, string cluster, IssuedCertificate own)
    {
        MemberProcess proxy = Own(
            ServerKind.ActorEtcd,
            MemberSettings.Alone(Root, name) with { InitialCluster = cluster, ExtraArguments = ["--proxy", "on", .. FlagsOf(own)] });
        proxy.Start();
        return proxy;
    }

    private T Keep<T>(T process)
        where T : IAsyncDisposable
    {
        _processes.Add(process);
        return process;
    }
}
