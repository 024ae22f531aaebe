using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Client.Text;
using ActorEtcd.Host.Protos.Actoretcdpb;
using ActorEtcd.Host.Protos.Etcdserverpb;
using ActorEtcd.Host.Tools.CommandLine;
using ActorEtcd.Wire;
using Google.Protobuf;

namespace ActorEtcd.Host.Tools.Ctl.Commands;

/// <summary>The <c>top</c> command: usage by prefix and by client.</summary>
internal sealed class TopCommand(CtlContext context, ClusterClientOptions options) : IAsyncDisposable
{
    public const string Description =
        "Shows live bytes, history bytes, keys, requests and watchers by prefix, and the load of each user and address.\n"
        + "Give a prefix to drill down. Load is summed over the endpoints; --cluster includes all members.\n"
        + "On a terminal the view refreshes until interrupted. Requires the root role. etcd does not support this command.";

    // Long lines are clipped while the frame is drawn, so that its height is its number of lines.
    private const string BeginFrame = "\e[?7l\e[H\e[J";
    private const string EndFrame = "\e[?7h";

    public static readonly CtlFlag[] Flags =
    [
        EndpointCommands.Cluster,
        CtlFlag.Text("sort", "size", $"Sort by {string.Join(", ", UsageRows.Orders)}; size is live plus history.") with { Choices = UsageRows.Orders },
        CtlFlag.Number("limit", "Rows of each table; the rest is summed as (other). 0 for all.", "20"),
        new("interval", CtlFlagKind.Duration, "2s", "Time between refreshes on a terminal."),
        CtlFlag.Switch("once", "Print once, even on a terminal."),
    ];

    private static readonly TimeSpan IntervalMin = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan IntervalMax = TimeSpan.FromHours(24);

    private readonly ClusterClient?[] _clients = new ClusterClient?[options.Endpoints.Count];

    private string Format => context.Flags.Text("write-out");

    private string Order => context.Flags.Text("sort");

    private int Limit => context.Flags.Number("limit") is > 0 and < int.MaxValue and var limit ? (int)limit : int.MaxValue;

    public static async Task RunAsync(CtlContext context)
    {
        Check(context);
        var options = ClientFlags.OptionsOf(context);
        if (context.Flags.Switch("cluster"))
        {
            options = options with { Endpoints = await MemberEndpointsAsync(options, context.CommandTimeout).ConfigureAwait(false) };
        }

        // Failures are reported with the tables, and a warning would garble the refreshing view.
        await using var top = new TopCommand(context, options with { Warn = static _ => { } });
        await top.ShowAsync().ConfigureAwait(false);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var client in _clients.OfType<ClusterClient>())
        {
            await client.DisposeAsync().ConfigureAwait(false);
        }
    }

    private static void Check(CtlContext context)
    {
        var flags = context.Flags;
        if (flags.Text("write-out") is not ("simple" or "json" or "table"))
        {
            throw new CtlException(CtlExit.BadFeature, $"{flags.Text("write-out")} not supported as output format; use simple, json or table");
        }

        string? problem = context.Arguments.Count > 1 ? "top takes at most one prefix"
            : !UsageRows.Orders.Contains(flags.Text("sort")) ? $"--sort must be one of {string.Join(", ", UsageRows.Orders)}"
            : flags.Number("limit") < 0 ? "--limit must not be negative; use 0 for all rows"
            : flags.Duration("interval") < IntervalMin || flags.Duration("interval") > IntervalMax ? "--interval must be between 1s and 24h"
            : null;
        if (problem is not null)
        {
            throw CtlException.BadArguments(problem);
        }
    }

    // Not linearizable, because an overloaded cluster may have no leader.
    private static async Task<IReadOnlyList<ClientEndpoint>> MemberEndpointsAsync(ClusterClientOptions options, TimeSpan timeout)
    {
        await using var client = await ClusterClient.OpenAsync(options).ConfigureAwait(false);
        var list = await client.CallAsync(EtcdMethods.MemberList, new MemberListRequest(), timeout, isRead: true).ConfigureAwait(false);
        return [.. list.Members.SelectMany(static member => member.ClientURLs).Select(ClientEndpoint.Parse)];
    }

    private static IEnumerable<string> FailuresOf(UsageReport report)
        => report.Failures.Select(static failure => $"Failed to get the usage of endpoint {failure.Source} ({failure.Error.Message})");

    private async Task ShowAsync()
    {
        var report = await CollectAsync().ConfigureAwait(false);
        bool refreshes = Format != "json" && !context.Flags.Switch("once") && context.Console.Variable("TERM") != "dumb";
        if (report.Responses.Count > 0 && refreshes && context.Console.TerminalRows() is not null)
        {
            await RefreshAsync(report).ConfigureAwait(false);
            return;
        }

        if (report.Responses.Count > 0)
        {
            Print(report);
        }

        foreach (string failure in FailuresOf(report))
        {
            context.Error(failure);
        }

        if (report.Responses.Count == 0 || report.Failures.Count > 0)
        {
            throw new CtlException(CtlExit.Error, report.Failures.Count > 0 ? "" : "no member has a client URL; give --endpoints without --cluster");
        }
    }

    private async Task RefreshAsync(UsageReport report)
    {
        var interrupted = context.Console.Interrupted;
        try
        {
            while (true)
            {
                context.Out.WriteControl(BeginFrame);
                context.Out.Write(Frame(report));
                context.Out.WriteControl(EndFrame);
                context.Out.Flush();
                await Task.Delay(context.Flags.Duration("interval"), interrupted).ConfigureAwait(false);
                report = await CollectAsync().WaitAsync(interrupted).ConfigureAwait(false);
            }
        }
        catch (OperationCanceledException) when (interrupted.IsCancellationRequested)
        {
            // The usual way to quit. The last frame stays on the screen.
        }
    }

    // Without --limit, the tables shrink until the frame fits the terminal.
    private string Frame(UsageReport report)
    {
        string failures = string.Concat(FailuresOf(report).Select(static failure => failure + "\n"));
        int rows = context.Console.TerminalRows() is > 0 and int known && !context.Flags.IsGiven("limit") ? known : int.MaxValue;
        for (int limit = Limit; ; limit--)
        {
            string frame = report.Responses.Count == 0 ? failures : failures + Text(report, limit);
            if (limit == 1 || frame.AsSpan().Count('\n') < rows)
            {
                return frame;
            }
        }
    }

    private void Print(UsageReport report)
    {
        if (Format != "json")
        {
            context.Out.Write(Text(report, Limit));
            return;
        }

        context.Out.Write(JsonObjects.Encode(json => report.WriteJson(json, Order, Limit)).Span);
        context.Out.Write("\n");
    }

    private string Text(UsageReport report, int limit)
        => TopText.Of(report, Order, limit, table => Format == "table" ? table.Draw(context.Version.DrawsBoxes) : TopText.Columns(table));

    private Task<UsageReport> CollectAsync() => UsageReport.CollectAsync(
        context.Arguments is [var prefix] ? LosslessUtf8.ToByteString(prefix) : ByteString.Empty,
        [.. options.Endpoints.Select((endpoint, index) => (endpoint.Text, (Func<UsageRequest, Task<UsageResponse>>)(request => CallAsync(index, request))))]);

    private async Task<UsageResponse> CallAsync(int index, UsageRequest request)
    {
        var client = _clients[index] ??=
            await ClusterClient.OpenAtAsync(options, options.Endpoints[index]).ConfigureAwait(false);
        return await client.CallAsync(UsageReport.Method, request, context.CommandTimeout, isRead: true).ConfigureAwait(false);
    }
}
