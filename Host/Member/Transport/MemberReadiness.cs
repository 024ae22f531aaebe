using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>A member's own report on whether the cluster can rely on it for a quorum, served at <see cref="Path"/> on peer URLs.</summary>
/// <param name="Id">The member that reports.</param>
/// <param name="Problem">Why it is not ready, as a phrase that follows its name; empty if it is ready.</param>
/// <param name="Peers">The members that it is connected to.</param>
/// <param name="Warning">A fault that does not keep it from being ready, as such a phrase.</param>
internal sealed record MemberReadiness(
    [property: JsonPropertyName("id")] ulong Id,
    [property: JsonPropertyName("problem")] string Problem,
    [property: JsonPropertyName("peers")] ImmutableArray<ulong> Peers,
    [property: JsonPropertyName("warning")] string Warning = "")
{
    public const string Path = "/readiness";

    // Findings recognize these phrases, also from members of other releases, so they must not change.
    public const string StalledDisk = "has a stalled disk";
    public const string SlowDisk = "has a slow disk";
    public const string JustStarted = "has just started";
    public const string FailsHandshake = "fails the TLS handshake";
    public const string Silent = "does not respond";
    public const string LacksMemory = "has too little memory for its store";

    [JsonPropertyName("pair")]
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public PairReadiness? Pair { get; init; }

    [JsonIgnore]
    public bool IsReady => Problem.Length == 0;

    public static MemberReadiness NotReady(MemberId id, string problem) => new(id.Value, problem, []);

    /// <exception cref="JsonException">The JSON is not a complete report.</exception>
    public static MemberReadiness Read(ReadOnlySpan<byte> json)
        => JsonSerializer.Deserialize(json, ReadinessJsonContext.Default.MemberReadiness) ?? throw new JsonException("no readiness report");

    public byte[] ToJson() => JsonSerializer.SerializeToUtf8Bytes(this, ReadinessJsonContext.Default.MemberReadiness);
}

[JsonSourceGenerationOptions(RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(MemberReadiness))]
internal sealed partial class ReadinessJsonContext : JsonSerializerContext;
