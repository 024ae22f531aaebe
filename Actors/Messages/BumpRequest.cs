namespace ActorEtcd.Messages;

/// <summary>
/// Raises the revision and marks it compacted, because writes may have been lost. A forced start logs it. A standby
/// refuses it like any other write, since its revisions are those of its source.
/// </summary>
/// <param name="Amount">What is added to the revision.</param>
/// <param name="RaisesV2">Whether the index of the v2 store rises too.</param>
internal sealed record BumpRequest(long Amount, bool RaisesV2 = false) : RaftCommand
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
