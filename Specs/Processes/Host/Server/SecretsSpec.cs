using System.Reflection;
using System.Text;
using ActorEtcd.Client;
using ActorEtcd.Host.Config;
using ActorEtcd.Host.Member.Api;
using ActorEtcd.Host.Member.Routes;
using ActorEtcd.Specs.Host.Member.Embedding;
using ActorEtcd.Specs.Host.Server;
using ActorEtcd.Specs.Processes.Host.Server.Dashboard;
using ActorEtcd.Specs.Processes.Host.Tools.Ctl;
using ActorEtcd.Specs.Processes.Host.Tools.GrpcProxy;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Akka.Actor;
using Akka.Configuration;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Server;

/// <summary>Every secret setting gets a value of its own, which no response, log or file may then contain.</summary>
public sealed class SecretsSpec : IDisposable
{
    private const string Mark = "s3cr3t-of-";
    private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>The flags of a member that take a secret, or a file with one.</summary>
    private static readonly string[] SecretFlags =
    [
        "discovery-user", "discovery-password", "auth-token", "backup-key-file",
        "standby-password-file", "arbiter-password-file",
    ];

    private readonly Node _node = new();
    private readonly TempDir _secrets = new();
    private readonly HttpClient _http = new();
    private readonly List<(string Source, string Text)> _seen = [];

    /// <summary>The paths of all HTTP routes.</summary>
    internal static IEnumerable<string> Paths => typeof(HttpRoutes).GetFields(BindingFlags.Public | BindingFlags.Static)
        .Select(static member => member.GetValue(null))
        .OfType<Route>()
        .Select(static route => route.Path)
        .Append("/debug/pprof/cmdline")
        .Distinct();

    public void Dispose()
    {
        _http.Dispose();
        _secrets.Dispose();
        _node.Dispose();
    }

    [Fact]
    public void Every_flag_for_a_password_is_among_the_secrets() => Assert.Empty(ServerFlags.All
        .Select(static flag => flag.Name)
        .Where(static name => name.Contains("password", StringComparison.Ordinal)
            || name.Contains("secret", StringComparison.Ordinal))
        .Except(SecretFlags));

    [Fact]
    public async Task No_response_log_or_file_shows_a_secret()
    {
        string log = Path.Combine(_node.Directory, "member.log");
        await using ServerRun member = await _node.ServeAsync(
        [
            "--log-level=debug", $"--log-outputs=stderr,{log}", $"--audit-log={_node.Directory}/audit.log",
            "--enable-pprof", "--bcrypt-cost=4", $"--backup-url=file://{_node.Directory}/backup",
            $"--hocon-file={Write("hocon", "akka.log-config-on-start = on")}", "--warning-unary-request-duration=1us",
            .. SecretFlags.Select(flag => $"--{flag}={ValueOf(flag)}"),
        ]);
        await ReadRoutesAsync(_node.ClientUrl);
        Assert.Contains(_seen, static one => one.Text.Contains("--discovery-password", StringComparison.Ordinal));

        await RunCommandsAsync();
        await using (DashboardProcess dashboard = await DashboardProcess.StartAsync(
            _node.ClientUrl, "--debug", "--user=root", $"--password={Mark}root"))
        {
            await ReadRoutesAsync($"http://{dashboard.Address}");
            _seen.Add(("dashboard", dashboard.Log));
        }

        await UseGrpcProxyAsync();
        await ReadEmbeddedConfigurationAsync();
        await member.EndAsync();
        _seen.Add(("member", member.Log));
        _seen.AddRange(Directory.GetFiles(_node.Directory, "*", SearchOption.AllDirectories)
            .Select(static path => (path, Encoding.Latin1.GetString(File.ReadAllBytes(path)))));

        Assert.Empty(
            from one in _seen
            let at = one.Text.IndexOf(Mark, StringComparison.Ordinal)
            where at >= 0
            select $"{one.Source}: {string.Concat(one.Text.Skip(at).Take(32))}");
        Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode(log) == Private);
    }

    [Fact]
    public async Task Password_that_yaml_takes_for_an_alias_is_not_shown()
    {
        await using var run = await ServerRun.ToEndAsync(
            [$"--config-file={Write("etcd.yml", $"discovery-password: *{Mark}yaml")}"]);

        Assert.Contains("line 1: unknown anchor", run.Log, StringComparison.Ordinal);
        Assert.DoesNotContain(Mark, run.Log, StringComparison.Ordinal);
    }

    private string ValueOf(string flag) => flag switch
    {
        "discovery-user" => $"joiner:{Mark}{flag}",
        "auth-token" => $"jwt,sign-method=HS256,priv-key={Write(flag, $"{Mark}{flag}".PadRight(64, '.'))}",
        _ when flag.EndsWith("-file", StringComparison.Ordinal) => Write(flag, $"{Mark}{flag}".PadRight(64, '.')),
        _ => $"{Mark}{flag}",
    };

    private string Write(string name, string text)
    {
        string path = Path.Combine(_secrets.Path, name);
        File.WriteAllText(path, text);
        return path;
    }

    private async Task ReadRoutesAsync(string url)
    {
        foreach (string path in Paths)
        {
            foreach (HttpMethod method in (HttpMethod[])[HttpMethod.Get, HttpMethod.Post])
            {
                using var request = new HttpRequestMessage(method, url + path)
                {
                    Headers = { { "Dashboard-Request", "1" } }
                };
                using HttpResponseMessage response = await _http.SendAsync(request);
                _seen.Add((path, $"{response.Headers}{await response.Content.ReadAsStringAsync()}"));
            }
        }
    }

    private async Task RunCommandsAsync()
    {
        var v2 = new Dictionary<string, string> { ["ETCDCTL_API"] = "2" };
        var login = new Dictionary<string, string>
        {
            ["ETCDCTL_USER"] = "root",
            ["ETCDCTL_PASSWORD"] = $"{Mark}root",
            ["ETCDCTL_PASWORD"] = $"{Mark}misspelled",
        };
        await RunAsync($"user add old:{Mark}v2\"{Mark}quoted", v2);
        await RunAsync($"user passwd old:{Mark}passwd", v2, succeeds: false);
        await RunAsync($"-uold:{Mark}short ls", v2, succeeds: false);
        await RunAsync($"user add root:{Mark}root");
        await RunAsync($"user add app --new-user-password={Mark}app");
        await RunAsync($"user passwd app:{Mark}passwd", succeeds: false);
        await RunAsync("user add system:node --new-user-password=first");
        await RunAsync("user passwd system:node --interactive=false");
        await RunAsync($"-uroot:{Mark}short get k", succeeds: false);
        await RunAsync($"-p{Mark}short get k", succeeds: false);
        await RunAsync($"--user:root:{Mark}colon get k", succeeds: false);
        await RunAsync("auth enable");
        await RunAsync("put k v", login);
        await RunAsync($"--user=root:{Mark}root user list");
        await RunAsync($"--user=app:{Mark}wrong get k", succeeds: false);
        await RunAsync($"-password={Mark}dash get k", succeeds: false);
        await RunAsync($"---password={Mark}dashes get k", succeeds: false);
        await RunAsync($"--endpoints=http://app:{Mark}url@127.0.0.1:{_node.ClientPort} get k", succeeds: false);
        await RunAsync($"--auth-jwt-token={Mark}jwt get k", succeeds: false);
    }

    private async Task UseGrpcProxyAsync()
    {
        await using var proxy = ProxyProcess.Start(
            ServerKind.ActorEtcd, _node.ClientUrl, "--debug", "--experimental-enable-grpc-logging", "--enable-pprof",
            $"--data-dir={_node.Directory}/proxy");
        var url = $"http://{proxy.Endpoint}";
        await RunAsync($"--user=root:{Mark}root user add late:{Mark}late", url: url);
        await RunAsync($"--user=root:{Mark}root user passwd late --interactive=false", url: url);
        await RunAsync($"--user=app:{Mark}wrong get k", succeeds: false, url: url);
        await RunAsync($"--auth-jwt-token={Mark}jwt get k", succeeds: false, url: url);
        await ReadRoutesAsync(url);
        await proxy.WaitForLineAsync("UserChangePassword");
        _seen.Add(("proxy", proxy.Log));
    }

    private async Task RunAsync(
        string command, Dictionary<string, string>? environment = null, bool succeeds = true, string? url = null)
    {
        var result = await CtlRun.RunAsync(
            [$"--endpoints={url ?? _node.ClientUrl}", "--debug", .. command.Split(' ')], $"{Mark}typed\n", environment);
        Assert.True(succeeds == (result.ExitCode == 0), result.All);
        _seen.Add((command.Replace(Mark, string.Empty, StringComparison.Ordinal), result.All));
    }

    // The settings' text is what akka.log-config-on-start logs.
    private async Task ReadEmbeddedConfigurationAsync()
    {
        var options = new EtcdOptions
        {
            Endpoints = _node.ClientUrl,
            Remote = { User = "root", Password = $"{Mark}root" }
        };
        var system = ActorSystem.Create("shop", ConfigurationFactory.ParseString(options.ToHocon()));
        try
        {
            await Etcd.Get(system).PutAsync("by", "application").WaitAsync(Application.WaitTimeout);
            _seen.Add(("application", system.Settings.ToString()));
        }
        finally
        {
            await system.Terminate();
        }
    }
}
