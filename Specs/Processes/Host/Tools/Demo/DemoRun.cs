using System.Diagnostics;
using System.Globalization;
using System.Text.RegularExpressions;
using ActorEtcd.Host.Tools.Demo;
using ActorEtcd.Specs.Processes.Support;
using ActorEtcd.Specs.Support;

namespace ActorEtcd.Specs.Processes.Host.Tools.Demo;

/// <summary><c>actor-etcd demo</c> on free ports, with a temporary directory of its own.</summary>
internal sealed partial class DemoRun : ChildProcess
{
    private readonly TempDir _temporary;

    /// <param name="start">The whole command line.</param>
    private DemoRun(ProcessStartInfo start, TempDir temporary, int port)
        : base(start, [], [new("TMPDIR", temporary.Path)])
    {
        _temporary = temporary;
        Port = port;
    }

    public int Port { get; }

    public string Root => Directory.GetDirectories(_temporary.Path, "actor-etcd-demo-*").Single();

    /// <param name="wrap">Changes the command that is about to run.</param>
    public static Task<DemoRun> StartAsync(TempDir temporary, ProcessStartInfo? program = null, Func<ProcessStartInfo, ProcessStartInfo>? wrap = null)
    {
        int port = FreePorts.Consecutive(DemoCluster.Ports);
        var start = program ?? ActorEtcdProcess.Executable();
        start.ArgumentList.Add("demo");
        start.ArgumentList.Add($"--port={port}");
        return ReadyAsync(new DemoRun(wrap?.Invoke(start) ?? start, temporary, port), static demo => demo.TypeAsync("status"));
    }

    /// <summary>Moves the demo's default ports in a page's text. Any other port of five digits is a mistake of the page.</summary>
    public static string WithPorts(string text, int first) => PagePort().Replace(text, port =>
    {
        int offset = Number(port.Value) - Number(DemoCommand.Flags.Single(static flag => flag.Name == "port").Default);
        return offset is >= 0 and < DemoCluster.Ports ? $"{first + offset}" : throw new InvalidOperationException($"the demo has no port {port}");
    });

    /// <summary>Returns the response to a command: an error, or everything up to the end of the table.</summary>
    public async Task<string> TypeAsync(string command)
    {
        int earlier = Output.Count;
        await Input.WriteLineAsync(command);
        return await Poll.UntilAsync($"the response to {command}", WaitTimeout, () =>
        {
            ThrowIfExited("the demo");
            string response = string.Join('\n', Output.Skip(earlier));
            return Task.FromResult(EndOfResponse().IsMatch(response) ? response : null);
        });
    }

    public Task UntilStatusAsync(string pattern) => Poll.UntilAsync(pattern, WaitTimeout, async () =>
        await TypeAsync("status") is var status && Regex.IsMatch(status, pattern) ? true : throw new InvalidOperationException(status));

    /// <summary>The processes of any table so far that have not exited.</summary>
    public int[] LiveMembers() => [.. MemberProcessId().Matches(Log).Select(static id => Number(id.Value)).Distinct().Where(IsLiveMember)];

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    [GeneratedRegex(@"\b\d{5}\b")]
    private static partial Regex PagePort();

    [GeneratedRegex("^(m3  |arbiter |Error: )", RegexOptions.Multiline)]
    private static partial Regex EndOfResponse();

    [GeneratedRegex(@"(?<=^m\d +)\d+", RegexOptions.Multiline)]
    private static partial Regex MemberProcessId();

    private bool IsLiveMember(int id)
    {
        try
        {
            return File.ReadAllText($"/proc/{id}/cmdline").Contains(_temporary.Path, StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false;
        }
    }
}
