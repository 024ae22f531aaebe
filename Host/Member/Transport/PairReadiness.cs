using System.Text.Json.Serialization;

namespace ActorEtcd.Host.Member.Transport;

/// <summary>The part of a <see cref="MemberReadiness"/> that only a member of a pair with an arbiter sends.</summary>
/// <param name="IsHolder">Whether it continues alone.</param>
/// <param name="CanSparePeer">Whether it would go on without its peer, by a record that it has just read.</param>
/// <param name="Reason">Its view of the pair, as a sentence.</param>
internal sealed record PairReadiness(
    [property: JsonPropertyName("isHolder")] bool IsHolder,
    [property: JsonPropertyName("canSparePeer")] bool CanSparePeer,
    [property: JsonPropertyName("reason")] string Reason);
