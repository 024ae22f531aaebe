using ActorEtcd.Apply;
using ActorEtcd.Host.Member.Standby;
using ActorEtcd.Host.Member.Standby.Promotion;
using ActorEtcd.Host.Tools.Output;
using ActorEtcd.Host.Tools.Recovery.Planning;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Problems;

namespace ActorEtcd.Host.Tools.Recovery;

/// <summary>What <c>recover</c> prints. In the text, only commands are indented by four spaces.</summary>
/// <param name="State">That of the chosen source.</param>
/// <param name="Revision">The revision at which the new cluster begins.</param>
internal sealed record RecoveryReport(SourceFacts[] Sources, RecoveryPlan Plan, Applier? State, long Revision)
{
    private static readonly string[] Headings =
        ["source", "kind", "host", "written", "cluster id", "term", "index", "revision", "keys", "status"];

    /// <summary>Null until the result is written.</summary>
    public ulong? ClusterId { get; init; }

    public RecoveryStep[] Steps { get; init; } = [];

    public string PlanText() => new CtlTable(Headings, [.. Sources.Select(RowOf)]).Draw(withBoxes: false)
        + Lines(Sources.SelectMany(NotesOf, static (source, note) => $"{source.Name}: {note}"))
        + Lines(Plan.Chosen is null ? CandidateLines() : ChoiceLines(Plan.Chosen, State!));

    public string ResultText() => Lines(Steps
        .SelectMany(static (step, at) => step.Lines
            .Select(static command => $"    {command}")
            .Prepend($"{at + 1}. {step.Text}")
            .Prepend(""))
        .Prepend($"Recovered as cluster {ClusterId:x} at revision {Revision}."));

    public string Json()
    {
        var json = new JsonText().Begin()
            .Array("sources", Sources, WriteSource)
            .Field("chosen", Plan.Chosen?.Name ?? "")
            .Field("reason", Plan.Reason)
            .Field("candidates", Plan.Candidates.Select(static source => source.Name))
            .Field("recommended", Plan.Recommended?.Name ?? "")
            .Field("losses", Plan.Losses);
        if (State is not null)
        {
            json.Field("keys", State.Store.View.KeyCount, always: true)
                .Field("authEnabled", State.Auth.IsEnabled, always: true)
                .Field("warnings", WarningsOf(State))
                .Field("sourceRevision", State.Store.Revision)
                .Field("revision", Revision);
        }

        return json.Field("written", ClusterId is not null, always: true)
            .Field("clusterId", $"{ClusterId:x}")
            .Field("commands", Steps.SelectMany(static step => step.Commands))
            .End() + "\n";
    }

    // Names come from files and archives, and must not pass for a line of ours.
    private static string Printable(string text)
        => string.Concat(text.Select(static sign => char.IsControl(sign) ? '?' : sign));

    private static string Lines(IEnumerable<string> lines)
        => string.Concat(lines.Select(static line => Printable(line) + "\n"));

    private static IEnumerable<string> NotesOf(SourceFacts source)
        => source.Damage.Concat([source.Unusable, source.Incident, OriginOf(source)]).OfType<string>();

    private static string? OriginOf(SourceFacts source) => source.Origin switch
    {
        { IsCopy: true } => "it was recovered as a copy",
        { Replaced: [var last, ..] } => $"it has replaced cluster {last.ClusterId:x}",
        _ => null,
    };

    private static string KindOf(SourceFacts source) => (source.IsStandby ? "standby " : "") + source.Kind switch
    {
        SourceKind.Directory => "directory",
        SourceKind.Timeline => "timeline",
        _ => "snapshot",
    };

    private static string StatusOf(SourceFacts source) => source switch
    {
        { Unusable: not null } => "unusable",
        { IsComplete: false } => "damaged",
        { IsOutdated: true } => "outdated",
        { IsReplayed: false } => "not replayed",
        { IsTorn: true } => "torn",
        _ => "complete",
    };

    private static bool IsRevisionBound(SourceFacts source) => source is { Kind: SourceKind.Directory, Keys: null };

    private static string TimeOf(SourceFacts source)
        => source.Time is { } time ? TimeText.Of(DateTimeOffset.FromUnixTimeSeconds(time.ToUnixTimeSeconds())) : "";

    private static string ClusterOf(SourceFacts source) => source.Log.ClusterId == 0 ? "" : $"{source.Log.ClusterId:x}";

    private static string[] RowOf(SourceFacts source) =>
    [
        Printable(source.Name), KindOf(source), Printable(source.Host), TimeOf(source), ClusterOf(source),
        $"{source.Log.LastTerm:#}", $"{source.Log.LastIndex:#}",
        $"{(IsRevisionBound(source) ? "<= " : "")}{source.Revision:#}", $"{source.Keys}", StatusOf(source),
    ];

    private static void WriteSource(JsonText json, SourceFacts source) => json.Begin()
        .Field("name", source.Name)
        .Field("kind", KindOf(source))
        .Field("host", source.Host)
        .Field("time", TimeOf(source))
        .Field("clusterId", ClusterOf(source))
        .Field("term", source.Log.LastTerm)
        .Field("index", source.Log.LastIndex)
        .Field(IsRevisionBound(source) ? "revisionAtMost" : "revision", source.Revision)
        .Field("keys", source.Keys ?? 0, always: source.Keys is not null)
        .Field("status", StatusOf(source))
        .Field("notes", NotesOf(source))
        .End();

    private IEnumerable<string> WarningsOf(Applier state)
    {
        if (Plan.Chosen is { Kind: SourceKind.Snapshot } or { IsStandby: true })
        {
            yield return Plan.Chosen.IsStandby
                ? "a standby has no v2 keys, and its users and quotas can lag: repeat recent revocations"
                : "a snapshot has no v2 keys";
        }

        if (InterimUsers.LackRootPassword(state.Auth))
        {
            yield return "the source enabled auth, but the standby never got root's password, so none logs in. Use "
                + "a certificate of root, or start the members with an ETCD_AUTH_FILE that gives root a password";
        }

        // A snapshot does not mark the placeholders, which the replay of a standby's other sources reports.
        if (Plan.Chosen is { Kind: SourceKind.Snapshot, IsStandby: true }
            && state.Leases.Records.Any(static lease => lease.TtlSeconds == StandbyLeases.PlaceholderTtlSeconds))
        {
            yield return "leases whose TTL the standby had not copied yet get one hour. "
                + "If a holder has gone, free its keys with 'etcdctl lease revoke'";
        }

        if (!state.Alarms.IsEmpty)
        {
            yield return state.Alarms.Any(Fence.IsFence)
                ? "a standby had fenced this cluster, which therefore rejects writes. A promoted standby has newer "
                    + "data: run 'etcdctl alarm disarm --fence' only if none is promoted or promoting"
                : "an alarm was active, so the cluster can reject writes until you run 'etcdctl alarm disarm'";
        }
    }

    private IEnumerable<string> CandidateLines() => Plan.Candidates
        .Select(static source => $"  --choose {ShellWord.Of(source.Name)}{(source.IsComplete ? "" : " --accept-loss")}")
        .Prepend(Plan.Candidates.IsEmpty ? "No source can be used." : "The candidates are:")
        .Prepend(Plan.Recommended is { } best
            ? $"Recommended: {best.Name}, which seems to go furthest of the complete ones. That is no proof."
            : null)
        .Prepend("")
        .OfType<string>();

    private string[] ChoiceLines(SourceFacts chosen, Applier state) =>
    [
        "",
        $"Chosen: {chosen.Name}, because {Plan.Reason}.",
        $"It gives {state.Store.View.KeyCount} keys at revision {state.Store.Revision}, "
            + (state.Auth.IsEnabled ? "with authentication." : "WITHOUT authentication: every client has full access."),
        $"The revision is raised to {Revision}, and marked as compacted.",
        "Lost:",
        .. Plan.Losses.Select(static loss => $"- {loss}"),
        .. WarningsOf(state).Select(static warning => $"Warning: {warning}."),
        "",
    ];
}
