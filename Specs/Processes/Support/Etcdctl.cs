using System.Diagnostics;
using System.Text;
using ActorEtcd.Specs.Support;

namespace ActorEtcd.Specs.Processes.Support;

/// <summary>Runs the real etcdctl, with its v3 API by default.</summary>
public static class Etcdctl
{
    public const string Binary = "/usr/bin/etcdctl";

    private static readonly string[] OfTheMoment =
        ["etcdserver: leader changed", "etcdserver: no leader", "etcdserver: request timed out"];

    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(180);

    /// <summary>etcdctl's default timeouts are too short for a busy machine. A spec's own flags come later and override these.</summary>
    private static readonly string[] WaitTimeout = ["--dial-timeout=60s", "--command-timeout=60s"];
    private static readonly string[] V2Timeout = ["--timeout", "60s", "--total-timeout", "60s"];

    public static Task<EtcdctlResult> RunAsync(string endpoints, params string[] arguments)
    {
        return RunAsync(endpoints, arguments, input: "", DefaultTimeout);
    }

    /// <summary>
    /// Retries a command while the cluster has no leader, as after a machine stall. Not for specs of leader loss or for non-idempotent
    /// commands.
    /// </summary>
    public static async Task<EtcdctlResult> UntilTakenAsync(string endpoints, params string[] arguments)
    {
        long start = Stopwatch.GetTimestamp();
        while (true)
        {
            EtcdctlResult result = await RunAsync(endpoints, arguments);
            bool isOfTheMoment = result.ExitCode != 0 && Array.Exists(OfTheMoment, text => result.All.Contains(text, StringComparison.Ordinal));
            if (!isOfTheMoment || Stopwatch.GetElapsedTime(start) > DefaultTimeout)
            {
                return result;
            }
        }
    }

    public static async Task<EtcdctlResult> RunAsync(
        string endpoints, IReadOnlyList<string> arguments, string input, TimeSpan timeout, string api = "3")
    {
        using Process process = Start(endpoints, arguments, api);
        await process.StandardInput.WriteAsync(input);
        process.StandardInput.Close();
        Task<string> output = process.StandardOutput.ReadToEndAsync();
        Task<string> errors = process.StandardError.ReadToEndAsync();
        using var cancel = new CancellationTokenSource(timeout);
        try
        {
            await process.WaitForExitAsync(cancel.Token);
        }
        catch (OperationCanceledException)
        {
            process.Kill();
            string said = await output + await errors;
            throw new TimeoutException(
                $"etcdctl {string.Join(' ', arguments)} still ran after {timeout}; it said: {said}");
        }

        return new EtcdctlResult(process.ExitCode, await output, await errors);
    }

    /// <summary>Timeout flags for a busy machine, to be placed before the command.</summary>
    public static IReadOnlyList<string> TimeoutOf(string api) => api == "2" ? V2Timeout : WaitTimeout;

    /// <summary>A long-running command, such as watch; the caller reads its output and kills it.</summary>
    public static Process Start(string endpoints, IReadOnlyList<string> arguments, string api = "3")
    {
        if (!File.Exists(Binary))
        {
            throw new FileNotFoundException("this spec needs Debian's etcd-client; Specs/install.sh installs it", Binary);
        }

        var start = new ProcessStartInfo(Binary)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,

            // Every byte is one character, since some output formats are not text.
            StandardOutputEncoding = Encoding.Latin1,
            UseShellExecute = false,
        };
        start.Environment["ETCDCTL_API"] = api;
        start.ArgumentList.Add("--endpoints=" + endpoints);
        foreach (string argument in TimeoutOf(api).Concat(arguments))
        {
            start.ArgumentList.Add(argument);
        }

        return Process.Start(start) ?? throw new InvalidOperationException("etcdctl did not start");
    }
}
