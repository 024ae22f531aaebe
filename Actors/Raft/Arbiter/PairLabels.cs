using System.Text.Json;

namespace ActorEtcd.Raft.Arbiter;

/// <summary>The words for a pair's state in metrics and reports, which makes the enums' names a contract.</summary>
internal static class PairLabels
{
    public static string Label(this Protection state) => JsonNamingPolicy.SnakeCaseLower.ConvertName($"{state}");

    public static string Label(this PairReason reason) => JsonNamingPolicy.SnakeCaseLower.ConvertName($"{reason}");
}
