using System.Diagnostics;
using System.Net;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Tls;
using ActorEtcd.Host.Tools.CommandLine;
using ActorEtcd.Host.Tools.Output;

namespace ActorEtcd.Host.Tools.Ctl.Commands;

/// <summary><c>member safe-to-stop</c>. It succeeds only if a member has confirmed that the stop keeps the quorum.</summary>
internal static class SafeToStopCommand
{
    private const int ResponseBytesMax = 1 << 20;
    private const string NotServed = $"{SafeToStopReport.Path} is not served";

    public static readonly CtlFlag[] Flags =
        [new("wait", CtlFlagKind.Duration, "0s", "Keep asking for this long until the member is safe to stop.")];

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(500);

    public static async Task RunAsync(CtlContext context)
    {
        string format = context.Flags.Text("write-out");
        if (format is not ("simple" or "json" or "table"))
        {
            throw new CtlException(CtlExit.BadFeature, $"{format} not supported as output format; use simple, json or table");
        }

        var options = ClientFlags.OptionsOf(context);
        string query = context.Arguments switch
        {
            [var member] => $"?{SafeToStopReport.MemberParameter}={Uri.EscapeDataString(member)}",
            [] when options.Endpoints.Count == 1 => "",
            _ => throw CtlException.BadArguments("give one member ID or name, or exactly one endpoint to ask about its own member"),
        };

        long begin = Stopwatch.GetTimestamp();
        var (report, failures) = await AskAnyAsync(options, query, context.CommandTimeout).ConfigureAwait(false);
        while (MayBecomeSafe(report) && Stopwatch.GetElapsedTime(begin) < context.Flags.Duration("wait"))
        {
            await Task.Delay(RetryInterval).ConfigureAwait(false);
            (report, failures) = await AskAnyAsync(options, query, context.CommandTimeout).ConfigureAwait(false);
        }

        if (report is null)
        {
            throw new CtlException(CtlExit.Error, $"cannot tell whether the member is safe to stop: {failures}");
        }

        Print(context, format, report);
        if (!report.Safe)
        {
            throw MayBecomeSafe(report) ? new CtlException(CtlExit.Error, $"not safe to stop: {report.Reason}") : CtlException.BadArguments(report.Reason);
        }
    }

    // Waiting is pointless if the cluster is known and has no such member.
    private static bool MayBecomeSafe(SafeToStopReport? report) => report is not ({ Safe: true } or { Member: "", Members.Count: > 0 });

    /// <summary>The first report of an endpoint that knows the state of the cluster; otherwise any report, or why there is none.</summary>
    private static async Task<(SafeToStopReport? Report, string Failures)> AskAnyAsync(ClusterClientOptions options, string query, TimeSpan timeout)
    {
        SafeToStopReport? best = null;
        List<string> failures = [];
        foreach (var endpoint in options.Endpoints)
        {
            var (report, failure) = await AskAsync(options, endpoint, query, timeout).ConfigureAwait(false);
            if (report is { Members.Count: > 0 })
            {
                return (report, "");
            }

            best ??= report;
            failures.Add($"{endpoint.Text}: {failure}");
        }

        // Waiting does not help against servers that lack the feature.
        return failures.Count > 0 && failures.TrueForAll(static failure => failure.EndsWith(NotServed, StringComparison.Ordinal))
            ? throw new CtlException(
                CtlExit.Error,
                $"{NotServed} at these endpoints. Give the HTTP client URL of a member that runs ActorEtcd; "
                + "with etcd, use 'etcdctl endpoint health --cluster'")
            : (best, string.Join("; ", failures));
    }

    private static async Task<(SafeToStopReport? Report, string Failure)> AskAsync(
        ClusterClientOptions options, ClientEndpoint endpoint, string query, TimeSpan timeout)
    {
        using var handler = MemberHttp.HandlerOf(options.Tls, endpoint.Address, options.DialTimeout);
        using var http = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan, MaxResponseContentBufferSize = ResponseBytesMax };
        using var limit = new CancellationTokenSource(options.DialTimeout + timeout);
        try
        {
            using var response = await http.GetAsync(new Uri(MemberHttp.UrlOf(endpoint, options.Tls), SafeToStopReport.Path + query), limit.Token).ConfigureAwait(false);
            if (response.StatusCode == HttpStatusCode.NotFound)
            {
                return (null, NotServed);
            }

            byte[] body = await response.Content.ReadAsByteArrayAsync(limit.Token).ConfigureAwait(false);
            return (SafeToStopReport.Read(body), $"unexpected response with HTTP status {(int)response.StatusCode}; check the endpoint and its scheme");
        }
        catch (OperationCanceledException)
        {
            return (null, "timed out");
        }
        catch (Exception failure) when (failure is HttpRequestException or UriFormatException)
        {
            return (null, TlsFailure.KnownTextOf(failure) ?? failure.GetBaseException().Message);
        }
    }

    private static string StateOf(SafeToStopReport.Entry member)
        => !member.Ready ? member.Problem : member.Warning.Length > 0 ? $"ready but {member.Warning}" : "ready";

    private static void Print(CtlContext context, string format, SafeToStopReport report)
    {
        if (format == "json")
        {
            context.Out.WriteLine(report.ToJson());
            return;
        }

        if (report.Members.Count > 0)
        {
            var table = new CtlTable(
                ["id", "name", "role", "state"],
                [.. report.Members.Select(static member => new[] { member.Id, member.Name, member.IsLearner ? "learner" : "voter", StateOf(member) })]);
            context.Out.Write(format == "table" ? table.Draw(context.Version.DrawsBoxes) : table.Lines());
            context.Out.WriteLine($"Failure tolerance: {report.FailureTolerance} ({report.ReadyVoters} of {report.Voters} voters ready)");
        }

        if (report.Pair is { } pair)
        {
            context.Out.WriteLine(pair.ToString());
        }

        if (report.Safe)
        {
            context.Out.WriteLine($"Safe to stop: {report.Reason}");
        }
    }
}
