using System.Net;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Host.Server.Config;
using ActorEtcd.Host.Server.Net.Http;
using ActorEtcd.Specs.Host.Server;
using ActorEtcd.Specs.Host.Server.Api.Grpc;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Microsoft.Playwright;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Server.Dashboard;

/// <summary>What a page of another site can do to a member that its visitor can reach.</summary>
public sealed class ForeignPageSpec(Browser browser) : IClassFixture<Browser>, IDisposable
{
    /// <summary>
    /// Returns the reads that succeed. The writes show in the store, as a page cannot see their responses.
    /// </summary>
    private const string Attempts = """
        async ([member, metrics]) => {
          const post = (path, body, mode) => fetch(member + path, { method: 'POST', body, mode });
          const has = async (response, text) => (await (await response).text()).includes(text);
          const opens = path => new Promise(end => Object.assign(
            new WebSocket(member.replace('http', 'ws') + path),
            { onopen: () => end(true), onerror: () => end(false) }));
          const ways = {
            gateway: () => has(post('/v3/kv/range', JSON.stringify({ key: btoa('password') })), btoa('secret')),
            v2: () => has(fetch(member + '/v2/members', { referrerPolicy: 'no-referrer' }), 'peerURLs'),
            metrics: () => has(fetch(metrics + '/metrics'), 'etcd_server'),
            socket: () => opens('/v3/watch'),
            dashboard: () => location.origin === member ? Promise.resolve(false) : opens('/dashboard/v3/watch'),
          };
          await post('/v3/kv/put', JSON.stringify({ key: btoa('written'), value: btoa('page') }), 'no-cors');
          await post('/v2/keys/queue', new URLSearchParams({ value: 'page' }), 'no-cors');
          const open = [];
          for (const [name, way] of Object.entries(ways)) {
            if (await way().catch(() => false)) open.push(name);
          }
          return open;
        }
        """;

    private const string All = "gateway v2 metrics socket v3-write v2-write";

    private readonly Node _node = new();
    private readonly HttpClient _http = new();

    public void Dispose()
    {
        _http.Dispose();
        _node.Dispose();
    }

    [BrowserTheory]
    [InlineData("", "")]
    [InlineData("http://admin.test:80", "")]
    [InlineData("PAGE", All)]
    [InlineData("*", All)]
    public async Task Page_on_another_port_can_use_the_member_only_if_cors_lists_it(string cors, string open)
    {
        await using GrpcTestServer site = await ServePageAsync(port: 0);
        string origin = $"http://localhost:{site.EndPoint.Port}";
        IPage page = await browser.VisitAsync(origin);

        Assert.Equal(open, await OpenWaysAsync(page, "127.0.0.1", cors == "PAGE" ? origin : cors));
    }

    [BrowserTheory]
    [InlineData("", "")]
    [InlineData("*", All)]
    public async Task Page_whose_name_comes_to_lead_to_the_member_can_use_it_only_with_cors(string cors, string open)
    {
        IPage page;
        await using (await ServePageAsync(_node.ClientPort))
        {
            page = await browser.VisitAsync($"http://{Browser.ReboundName}:{_node.ClientPort}");
        }

        Assert.Equal(open, await OpenWaysAsync(page, Browser.ReboundName, cors));
    }

    [Fact]
    public async Task Proxy_and_peer_port_judge_the_origin_themselves()
    {
        using var proxy = new Node();
        await using ServerRun member = await _node.ServeAsync();
        await using ServerRun run = ServerRun.Start(
            proxy.Arguments("--proxy=on", $"--initial-cluster=m={_node.PeerUrl}"));
        await run.WaitForLineAsync("ready to proxy");

        await Poll.UntilAsync("the proxy to serve its own origin", TimeSpan.FromSeconds(60), async () =>
            await StatusAsync($"{proxy.ClientUrl}/v2/members", proxy.ClientUrl) == HttpStatusCode.OK);
        Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync($"{proxy.ClientUrl}/v2/members", _node.ClientUrl));
        Assert.Equal(HttpStatusCode.Forbidden, await StatusAsync($"{_node.PeerUrl}/members", _node.ClientUrl));
    }

    private static Task<GrpcTestServer> ServePageAsync(int port) => GrpcTestServer.StartAsync(
        static _ => { },
        options => options with
        {
            EndPoints = [new ListenEndPoint(new IPEndPoint(IPAddress.Loopback, port))],
            Access = new HttpAccess([HttpAccess.Any], []),
        },
        static router => router.Map(
            HttpRoutes.DashboardRedirect,
            static call => call.RespondAsync(200, "text/html", "<title>Another site</title>")));

    private async Task<string> OpenWaysAsync(IPage page, string host, string cors)
    {
        int metrics = FreePorts.Next();
        await using ServerRun run = await _node.ServeAsync(
        [
            $"--listen-metrics-urls=http://127.0.0.1:{metrics}",
            .. cors.Length > 0 ? [$"--cors={cors}"] : Array.Empty<string>()
        ]);
        await _node.PutAsync("password", "secret");

        string[] urls = [$"http://{host}:{_node.ClientPort}", $"http://{host}:{metrics}"];
        List<string> open = [.. await page.EvaluateAsync<string[]>(Attempts, urls)];
        open.AddRange((await _node.ContentAsync()).Contains("written=page") ? ["v3-write"] : []);
        open.AddRange(await StatusAsync($"{_node.ClientUrl}/v2/keys/queue") == HttpStatusCode.OK ? ["v2-write"] : []);
        return string.Join(' ', open);
    }

    private async Task<HttpStatusCode> StatusAsync(string url, string? origin = null)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, url);
        if (origin is not null)
        {
            request.Headers.Add("Origin", origin);
        }

        using HttpResponseMessage response = await _http.SendAsync(request);
        return response.StatusCode;
    }
}
