using System.Globalization;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Protos.Actoretcdpb;
using ActorEtcd.Host.Tools.CommandLine;
using ActorEtcd.Host.Tools.Output;

namespace ActorEtcd.Host.Tools.Ctl.Commands;

/// <summary><c>standby status</c>. It fails if there is a problem, so that scripts can wait for it.</summary>
internal static class StandbyStatusCommand
{
    public static async Task RunAsync(CtlContext context)
    {
        string format = context.Flags.Text("write-out");
        if (format is not ("simple" or "json" or "table"))
        {
            throw new CtlException(CtlExit.BadFeature, $"{format} not supported as output format; use simple, json or table");
        }

        if (context.Arguments.Count > 0)
        {
            throw CtlException.BadArguments("standby status takes no arguments; give the standby's members with --endpoints");
        }

        var options = ClientFlags.OptionsOf(context);
        StandbyStatusResponse status;
        try
        {
            status = await AskAsync(options, context.CommandTimeout).ConfigureAwait(false);
        }
        catch (ClientRpcException failure) when (Explain(failure.Code, failure.Detail) is { } explained)
        {
            throw explained;
        }

        await AddLeaderViewAsync(status, options, context.CommandTimeout).ConfigureAwait(false);
        context.Out.Write(format == "json" ? Json(status) : Text(status, format == "table", context.Version.DrawsBoxes));
        if (status.Problems.Count > 0)
        {
            throw new CtlException(CtlExit.Error, "");
        }
    }

    /// <summary>The error of the command for a refusal by the service; null for other failures.</summary>
    public static CtlException? Explain(StatusCode code, string detail) => code switch
    {
        StatusCode.Unimplemented => new(CtlExit.Error, "this server has no standby commands; give the endpoints of the cluster that was started with --standby-of"),
        StatusCode.FailedPrecondition or StatusCode.InvalidArgument or StatusCode.PermissionDenied or StatusCode.Unauthenticated => new(CtlExit.Error, detail),
        _ => null,
    };

    private static async Task<StandbyStatusResponse> AskAsync(ClusterClientOptions options, TimeSpan timeout)
    {
        await using var client = await ClusterClient.OpenAsync(options).ConfigureAwait(false);
        return await client.CallAsync(StandbyMethods.Status, new StandbyStatusRequest(), timeout, isRead: true).ConfigureAwait(false);
    }

    // Only the leader follows the source and compares hashes regularly.
    private static async Task AddLeaderViewAsync(StandbyStatusResponse status, ClusterClientOptions options, TimeSpan timeout)
    {
        if (status.LeaderUrls.Count == 0)
        {
            return;
        }

        try
        {
            var ofLeader = options with { Endpoints = [.. status.LeaderUrls.Select(ClientEndpoint.Parse)], Warn = static _ => { } };
            var leader = await AskAsync(ofLeader, timeout).ConfigureAwait(false);
            if (leader.Phase == status.Phase)
            {
                (status.HashOutcome, status.HashRevision) = (leader.HashOutcome, leader.HashRevision);
                status.Problems.AddRange([.. leader.Problems.Except(status.Problems)]);
            }
        }
        catch (Exception failure) when (failure is ClientRpcException or CtlException)
        {
            // The leader's URLs may not be reachable from here. The member's own view is still valid.
        }
    }

    private static string Json(StandbyStatusResponse status) => new JsonText().Begin()
        .Field("phase", status.Phase)
        .Array("source", status.Source, static (json, endpoint) => json.Raw(null, JsonText.Quoted(endpoint)))
        .Field("revision", status.Header.Revision, always: true)
        .Field("source_revision", status.SourceRevision, always: true)
        .Field("lag_revisions", status.LagRevisions, always: true)
        .Field("lag_milliseconds", status.LagMilliseconds, always: true)
        .Field("hash_outcome", status.HashOutcome, always: true)
        .Field("hash_revision", status.HashRevision, always: true)
        .Array("problems", status.Problems, static (json, problem) => json.Raw(null, JsonText.Quoted(problem)))
        .End() + "\n";

    private static string Text(StandbyStatusResponse status, bool isTable, bool drawsBoxes)
    {
        List<(string Name, string Value)> fields = [("Phase", status.Phase), ("Revision", status.Header.Revision.ToString(CultureInfo.InvariantCulture))];
        if (status.Source.Count > 0)
        {
            bool isKnown = status.SourceRevision > 0;
            fields.Add(("Source", string.Join(", ", status.Source)));
            fields.Add(("Source revision", isKnown ? status.SourceRevision.ToString(CultureInfo.InvariantCulture) : "unknown"));
            fields.Add(("Lag", isKnown ? $"{status.LagRevisions} revisions, {status.LagMilliseconds} ms" : "unknown"));
            fields.Add(("Hashes", status.HashOutcome.Length > 0 ? $"{status.HashOutcome} at revision {status.HashRevision}" : "no comparison known"));
        }

        string text = isTable
            ? new CtlTable([.. fields.Select(static field => field.Name)], [[.. fields.Select(static field => field.Value)]]).Draw(drawsBoxes)
            : string.Concat(fields.Select(static field => $"{field.Name}: {field.Value}\n"));
        return text + string.Concat(status.Problems.Select(static problem => $"Problem: {problem}\n"));
    }
}
