using System.Diagnostics;
using System.Globalization;
using System.Net.Http;
using System.Text.RegularExpressions;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Client.SrvRecords;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Specs.Host.Server.Discovery;
using ActorEtcd.Specs.Support;
using Google.Protobuf;

namespace ActorEtcd.Specs.Host.Tools.GrpcProxy;

/// <summary>A process of <c>grpc-proxy start</c>, etcd's or ours.</summary>
internal sealed partial class ProxyProcess : IAsyncDisposable
{
    private static readonly TimeSpan ReadyWithin = TimeSpan.FromSeconds(120);
    private static readonly TimeSpan ExitWithin = TimeSpan.FromSeconds(90);

    private readonly Process _process;
    private readonly Queue<string> _log = new();

    private ProxyProcess(ProcessStartInfo start, int port)
    {
        Port = port;
        start.RedirectStandardOutput = true;
        start.RedirectStandardError = true;
        _process = new Process { StartInfo = start };
        _process.OutputDataReceived += (_, line) => Keep(line.Data);
        _process.ErrorDataReceived += (_, line) => Keep(line.Data);
        _process.Start();
        _process.BeginOutputReadLine();
        _process.BeginErrorReadLine();
    }

    public int Port { get; }

    public string Endpoint => $"127.0.0.1:{Port}";

    public string Log
    {
        get
        {
            lock (_log)
            {
                return string.Join('\n', _log);
            }
        }
    }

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

    private static async Task<ProxyProcess> ReadyAsync(ProxyProcess proxy)
    {
        try
        {
            await proxy.WaitUntilReadyAsync();
            return proxy;
        }
        catch
        {
            await proxy.DisposeAsync();
            throw;
        }
    }

    private static ProxyProcess Start(ServerKind kind, string endpoints, IEnumerable<KeyValuePair<string, string>> environment, string[] arguments)
    {
        int port = FreePorts.Next();
        ProcessStartInfo start = kind == ServerKind.Etcd ? new ProcessStartInfo(EtcdProcess.Binary) : ActorEtcdProcess.Executable();
        string address = $"127.0.0.1:{port}";
        foreach (string argument in (string[])["grpc-proxy", "start", "--listen-addr", address, "--endpoints", endpoints, "--advertise-client-url", address, .. arguments])
        {
            start.ArgumentList.Add(argument);
        }

        foreach ((string name, string value) in environment)
        {
            start.Environment[name] = value;
        }

        return new ProxyProcess(start, port);
    }

    /// <summary>Waits for the proxy to exit and returns its exit code.</summary>
    public async Task<int> WaitForExitAsync()
    {
        await _process.WaitForExitAsync().WaitAsync(ReadyWithin);
        return _process.ExitCode;
    }

    public Task<EtcdChannel> ConnectAsync() => EtcdChannel.ConnectAsync("127.0.0.1", Port);

    /// <summary>Sends SIGTERM and returns the exit code.</summary>
    public async Task<int> TerminateAsync()
    {
        using Process kill = Process.Start("kill", [_process.Id.ToString(CultureInfo.InvariantCulture)]);
        await kill.WaitForExitAsync().WaitAsync(ExitWithin);
        await _process.WaitForExitAsync().WaitAsync(ExitWithin);
        return _process.ExitCode;
    }

    public async ValueTask DisposeAsync()
    {
        if (!_process.HasExited)
        {
            _process.Kill();
            await _process.WaitForExitAsync().WaitAsync(ExitWithin);
        }

        _process.Dispose();
    }

    /// <summary>Returns the body of an HTTP GET.</summary>
    public static async Task<string> GetAsync(string endpoint, string path)
    {
        using var http = new HttpClient { Timeout = ExitWithin };
        return await http.GetStringAsync(new Uri($"http://{endpoint}{path}"));
    }

    /// <summary>Polls, because the proxy reports unhealthy whenever a member stalls for a second.</summary>
    public static Task IsHealthyAsync(string endpoint, string path) => Poll.UntilAsync($"{path} to be healthy", ReadyWithin, async () =>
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

    private Task WaitUntilReadyAsync() => Poll.UntilAsync("the proxy to pass a read on", ReadyWithin, async () =>
    {
        if (_process.HasExited)
        {
            throw new ServerExitedException($"the proxy exited with {_process.ExitCode}\n{Log}");
        }

        await using EtcdChannel channel = await ConnectAsync();
        try
        {
            await channel.UnaryAsync(EtcdMethods.Range, new RangeRequest { Key = ByteString.CopyFromUtf8("\0") }, TimeSpan.FromSeconds(5));
        }
        catch (GrpcCallException refusal) when (refusal.Detail == "etcdserver: user name is empty")
        {
            // An auth error also shows that the read was forwarded.
        }

        return true;
    });

    private void Keep(string? line)
    {
        lock (_log)
        {
            _log.Enqueue(line ?? string.Empty);
            if (_log.Count > 300)
            {
                _log.Dequeue();
            }
        }
    }

    [GeneratedRegex(@"^([a-z][^\s]*) (\S+)$", RegexOptions.Multiline)]
    private static partial Regex Sample();
}
