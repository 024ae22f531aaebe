using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using ActorEtcd.Host.Tools.Ctl;
using ActorEtcd.Host.Tools.Output;
using ActorEtcd.Specs.Host.Server;
using ActorEtcd.Specs.Host.Support;
using ActorEtcd.Specs.Processes.Host.Server.Api.Forwarding;
using ActorEtcd.Specs.Processes.Host.Tools.Ctl;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;
using Xunit;

namespace ActorEtcd.Specs.Processes.Host.Server;

/// <summary>Text that looks like markup, a header, a log line and a terminal's command stays text everywhere.</summary>
public sealed partial class UsersTextSpec : IDisposable
{
    /// <summary>The part that HTTP/1.1 carries as it is, in a target or a header.</summary>
    private const string Markup = "\"'><mark>\\{}";
    private const string Text = $"{Markup}\e[2J\u009b\r\nForged: line";

    private readonly Node _node = new();

    public void Dispose() => _node.Dispose();

    [Fact]
    public async Task Text_stays_text_in_responses_logs_and_metrics_and_on_a_terminal()
    {
        string audit = Path.Combine(_node.Directory, "audit.log");
        await using ServerRun member = await _node.ServeAsync(
            $"--name={Text}", $"--initial-cluster={Text}={_node.PeerUrl}", "--log-format=console", "--log-level=debug",
            $"--audit-log={audit}", "--enable-pprof", "--bcrypt-cost=4", "--warning-unary-request-duration=1us",
            $"--backup-url=file://{_node.Directory}/{Uri.EscapeDataString(Text)}");

        await CallMethodsAsync();
        await RunCommandsAsync();
        foreach (string path in SecretsSpec.Paths)
        {
            await RequestAsync(path);
        }

        string[] metrics = (await _node.GetAsync("/metrics")).Body.TrimEnd('\n').Split('\n');
        Assert.All(metrics, static line => Assert.Matches(MetricLine(), line));
        Assert.Contains(metrics, static line => line.Contains("<mark>", StringComparison.Ordinal));
        await member.EndAsync();
        Assert.All(member.Errors, static line => Assert.Matches(LogLine(), line));
        Assert.Contains(@"\x1b[2J\u009b\x0d\nForged", member.Log, StringComparison.Ordinal);
        string[] records = await File.ReadAllLinesAsync(audit);
        Assert.All(records, static record => JsonElement.Parse(record));
        Assert.Contains(records, static record => record.Contains("Forged", StringComparison.Ordinal));
    }

    private async Task CallMethodsAsync()
    {
        await using EtcdChannel channel = await _node.ConnectAsync();
        foreach (var method in AnyCall.Methods)
        {
            await AnyCall.OutcomeAsync(channel, method, Text, [new("client-api-version", Markup)]);
        }
    }

    private async Task RunCommandsAsync()
    {
        string[] global = [.. Etcdctl.TimeoutOf("3"), $"--endpoints={_node.ClientUrl}"];
        string[][] commands =
        [
            ["put", Text, Text], ["get", Text], ["user", "add", Text, "--no-password"], ["user", "list"],
            ["role", "add", $"{Text}2"], ["role", "list"], ["member", "list"], ["member", "list", "-w", "table"],
        ];
        using var screen = new MemoryStream();
        foreach (string[] command in commands)
        {
            var terminal = new CtlWriter(screen, isTerminal: true);
            var console = new CtlConsole
            {
                In = Stream.Null,
                Out = terminal,
                Error = terminal,
                Environment = new Dictionary<string, string>(),
            };
            await CtlTool.RunAsync([.. global, .. command], console);
        }

        string shown = Encoding.UTF8.GetString(screen.ToArray());
        Assert.DoesNotContain(shown, static sign => char.IsControl(sign) && sign is not ('\r' or '\n'));
        Assert.Contains(@"\x1b[2J\u009b", shown, StringComparison.Ordinal);
        var piped = await CtlRun.RunAsync([$"--endpoints={_node.ClientUrl}", "get", Text, "--print-value-only"]);
        Assert.Equal($"{Text}\n", Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(piped.Output)));
    }

    private async Task RequestAsync(string path)
    {
        string escaped = Uri.EscapeDataString(Text);
        string query = $"?key={escaped}&member={escaped}&raw={Markup}";
        string quoted = $"\"{JsonEncodedText.Encode(Text)}\"";
        string[] targets =
        [
            path, path + query, $"/{path}{query}\e", path.TrimEnd('/') + query,
            $"{path.TrimEnd('/')}/{escaped}", $"{path.TrimEnd('/')}/{Markup}", $"{path}kv/range",
        ];
        foreach (string target in targets)
        {
            await CheckAsync("PUT", target, "application/x-www-form-urlencoded", $"value={escaped}");
            await CheckAsync("POST", target, "application/json", $"{{\"key\":{quoted},\"peerURLs\":[{quoted}]}}");
            await CheckAsync("GET", target, Markup, "");
        }
    }

    // HttpClient would escape the target. HTTP/1.0 gets a body without chunks.
    private async Task CheckAsync(string method, string target, string type, string content)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, _node.ClientPort);
        await client.GetStream().WriteAsync(Encoding.UTF8.GetBytes(string.Create(
            CultureInfo.InvariantCulture,
            $"{method} {target} HTTP/1.0\r\nHost: localhost\r\nDashboard-Request: 1\r\nContent-Type: {type}\r\n"
            + $"Content-Length: {content.Length}\r\n\r\n{content}")));
        using var reader = new StreamReader(client.GetStream());
        string response = await reader.ReadToEndAsync().WaitAsync(TimeSpan.FromSeconds(90));
        string[] parts = response.Split("\r\n\r\n", 2);
        var (head, body) = (parts[0], parts[^1]);

        Require(!Has(head, " 500 "), "the handler failed");
        Require(!Has(head, "<mark>") && !Has(head, "\nForged"), "a header has the text");
        Require(body.Length == 0 || (Has(head, "nosniff") && Has(head, "Content-Type: ")), "its type is open");
        Require(!Has(head, "text/html") || !Has(body, "<mark>"), "the text is markup");
        if (Has(head, "application/json") && body.Length > 0)
        {
            Require(Record.Exception(() => JsonElement.Parse(body)) is null, "it is not JSON");
        }

        static bool Has(string text, string part) => text.Contains(part, StringComparison.Ordinal);

        void Require(bool holds, string fault) => Assert.True(holds, $"{method} {target}: {fault}\n{response}");
    }

    [GeneratedRegex("""^(# .*|\w+(\{(\w+="([^"\\]|\\["\\n])*",?)+\})? \S+)$""")]
    private static partial Regex MetricLine();

    [GeneratedRegex(@"^\d{4}-\S+\t\w+(\t\P{Cc}*){2,3}$")]
    private static partial Regex LogLine();
}
