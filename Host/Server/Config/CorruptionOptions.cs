using ActorEtcd.Host.Config;

namespace ActorEtcd.Host.Server.Config;

/// <summary>The settings of divergence checks between members.</summary>
/// <param name="CheckAtStart">Whether a member compares itself with the others before it serves.</param>
/// <param name="ChecksCompactions">Whether hashes of compacted data are compared.</param>
/// <param name="CompactionCheckTime">Time between two such comparisons.</param>
internal sealed record CorruptionOptions(bool CheckAtStart, bool ChecksCompactions, TimeSpan CompactionCheckTime)
{
    public static readonly CorruptionOptions Default = new(false, false, TimeSpan.FromMinutes(1));

    /// <exception cref="ConfigException">An interval is invalid.</exception>
    public static CorruptionOptions Read(FlagValues flags, FeatureGates gates) => new(
        gates.IsEnabled(FeatureGates.InitialCorruptCheck),
        gates.IsEnabled(FeatureGates.CompactHashCheck),
        flags.Interval("compact-hash-check-time") is { Ticks: > 0 } time
            ? time
            : throw new ConfigException($"--compact-hash-check-time must be >0 (set to {flags.Text("compact-hash-check-time")})"));
}
