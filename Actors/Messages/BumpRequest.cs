namespace ActorEtcd.Messages;

/// <summary>
/// Raises the revision and marks it compacted, because writes may have been lost. A forced start logs it. A standby
/// refuses it like any other write, since its revisions are those of its source.
/// </summary>
internal sealed record BumpRequest(long Amount) : RaftCommand
{
    /// <summary>The feature level that introduced it.</summary>
    public const int Level = 7;

    /// <summary>A constant, so that members which are restored separately are equal.</summary>
    public const long DefaultAmount = 1_000_000_000;

    /// <summary>No standby lags this far, so it takes a compaction that is further ahead for a bump.</summary>
    public const long NoticedAbove = DefaultAmount / 2;

    public const long AmountMax = long.MaxValue / 4;

    /// <summary><see cref="DefaultAmount"/> as the default of a flag.</summary>
    public static readonly string DefaultText = FormattableString.Invariant($"{DefaultAmount}");
}
