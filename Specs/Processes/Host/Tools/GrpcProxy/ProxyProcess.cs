using System.Diagnostics;
using System.Globalization;
using System.Net.Http;
using System.Text.RegularExpressions;
using ActorEtcd.Host.Client.SrvRecords;
using ActorEtcd.Specs.Host.Server.Discovery;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;

namespace ActorEtcd.Specs.Processes.Host.Tools.GrpcProxy;

/// <summary>A process of <c>grpc-proxy start</c>, etcd's or ours.</summary>
internal sealed partial class ProxyProcess : ChildProcess
{
    private ProxyProcess(ProcessStartInfo start, int port, string[] arguments, IEnumerable<KeyValuePair<string, string>> environment)
        : base(start, arguments, environment)
    {
        Port = port;
    }

    public int Port { get; }

    public string Endpoint => $"127.0.0.1:{Port}";

    /// <summary>Starts a proxy for the endpoints and waits until it forwards a read.</summary>
    public static Task<ProxyProcess> StartAsync(ServerKind kind, string endpoints, params string[] arguments) => ReadyAsync(Start(kind, endpoints, arguments));

    /// <summary>Starts our proxy with DNS discovery and waits until it forwards a read.</summary>
    public static Task<ProxyProcess> StartAsync(DnsServer dns, params string[] arguments)
        => StartAsync([new(SrvQuery.ServersVariable, dns.Address)], "127.0.0.1:1", arguments);

    /// <summary>Starts our proxy with environment variables and waits until it forwards a read.</summary>
    public static Task<ProxyProcess> StartAsync(IEnumerable<KeyValuePair<string, string>> environment, string endpoints, params string[] arguments)
        => ReadyAsync(Start(ServerKind.ActorEtcd, endpoints, environment, arguments));

    /// <summary>Starts a proxy without waiting for readiness.</summary>
    public static ProxyProcess Start(ServerKind kind, string endpoints, params string[] arguments) => Start(kind, endpoints, environment: [], arguments);

    private static Task<ProxyProcess> ReadyAsync(ProxyProcess proxy) => ReadyAsync(proxy, static started => started.WaitUntilReadyAsync());

    private static ProxyProcess Start(ServerKind kind, string endpoints, IEnumerable<KeyValuePair<string, string>> environment, string[] arguments)
    {
        int port = FreePorts.Next();
        ProcessStartInfo start = kind == ServerKind.Etcd ? new ProcessStartInfo(EtcdProcess.Binary) : ActorEtcdProcess.Executable();
        string address = $"127.0.0.1:{port}";
        string[] command = ["grpc-proxy", "start", "--listen-addr", address, "--endpoints", endpoints, "--advertise-client-url", address];
        return new ProxyProcess(start, port, [.. command, .. arguments], environment);
    }

    public Task<EtcdChannel> ConnectAsync() => EtcdChannel.ConnectAsync("127.0.0.1", Port);

    /// <summary>Returns the body of an HTTP GET.</summary>
    public static async Task<string> GetAsync(string endpoint, string path)
    {
        using var http = new HttpClient { Timeout = WaitTimeout };
        return await http.GetStringAsync(new Uri($"http://{endpoint}{path}"));
    }

    /// <summary>Polls, because the proxy reports unhealthy whenever a member stalls for a second.</summary>
    public static Task IsHealthyAsync(string endpoint, string path) => Poll.UntilAsync($"{path} to be healthy", WaitTimeout, async () =>
        await GetAsync(endpoint, path) == """{"health":"true","reason":""}""");

    /// <summary>The value of a series that has no labels, or of the labels given with its name.</summary>
    public static async Task<double> MetricAsync(string endpoint, string path, string series)
    {
        string text = await GetAsync(endpoint, path);
        foreach (Match line in Sample().Matches(text))
        {
            if (line.Groups[1].Value == series)
            {
                return double.Parse(line.Groups[2].Value, CultureInfo.InvariantCulture);
            }
        }

        return 0;
    }

    private Task WaitUntilReadyAsync() => Poll.UntilAsync("the proxy to forward a read", WaitTimeout, async () =>
    {
        ThrowIfExited("the proxy");
        await using EtcdChannel channel = await ConnectAsync();
        await MemberProcess.ProbeAsync(channel);
        return true;
    });

    [GeneratedRegex(@"^([a-z][^\s]*) (\S+)$", RegexOptions.Multiline)]
    private static partial Regex Sample();
}
