using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorEtcd.Host.Client.EtcdClient;

/// <summary>The body of every response at <see cref="Path"/>.</summary>
/// <param name="Member">The hexadecimal id of the member in question; empty if it could not be identified.</param>
/// <param name="FailureTolerance">How many more voters can fail now, before that member stops.</param>
/// <param name="Members">Empty if the member that was asked cannot tell the state of the cluster.</param>
internal sealed record SafeToStopReport(
    bool Safe,
    string Member,
    string Reason,
    int FailureTolerance,
    int Voters,
    int ReadyVoters,
    IReadOnlyList<SafeToStopReport.Entry> Members)
{
    public const string Path = "/safe-to-stop";

    /// <summary>The query parameter with the id or name of the member in question.</summary>
    public const string MemberParameter = "member";

    /// <summary>Null unless the cluster is a pair with an arbiter.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PairEntry? Pair { get; init; }

    /// <returns>Null if the bytes are not a report.</returns>
    public static SafeToStopReport? Read(ReadOnlySpan<byte> json)
    {
        try
        {
            return JsonSerializer.Deserialize(json, SafeToStopJsonContext.Default.SafeToStopReport);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public string ToJson() => JsonSerializer.Serialize(this, SafeToStopJsonContext.Default.SafeToStopReport);

    /// <param name="Problem">Why the member is not ready; empty if it is.</param>
    /// <param name="Warning">A fault that does not keep it from being ready.</param>
    internal sealed record Entry(string Id, string Name, bool IsLearner, bool Ready, string Problem, string Warning = "");

    /// <param name="State">protected, alone or unprotected.</param>
    internal sealed record PairEntry(string State, string Reason)
    {
        public override string ToString() => $"Pair: {State} ({Reason})";
    }
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(SafeToStopReport))]
internal sealed partial class SafeToStopJsonContext : JsonSerializerContext;
