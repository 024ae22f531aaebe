using System.Collections.Immutable;

namespace ActorEtcd.Host.Tools.Recovery.Planning;

/// <summary>What the operator has asked for.</summary>
/// <param name="Choice">The name of the source to use; null to let the planner choose.</param>
/// <param name="IsEarlierState">Whether a revision or a time is wanted instead of the latest state.</param>
/// <param name="Time">That time.</param>
internal sealed record RecoveryRequest(
    string? Choice = null, bool AcceptsLoss = false, bool IsEarlierState = false, DateTimeOffset? Time = null)
{
    public long? Revision { get; init; }

    /// <summary>Whether an earlier state is wanted, and the source does not end before it.</summary>
    public bool IsWithin(SourceFacts source) => source.IsComplete
        && ((source.Kind == SourceKind.Timeline && source.Time >= Time) || source.Revision >= Revision);
}

/// <summary>The source to recover from, or the reason why the operator has to choose one.</summary>
internal sealed record RecoveryPlan(SourceFacts? Chosen, string Reason)
{
    /// <summary>Without a chosen source, those that are worth choosing.</summary>
    public ImmutableArray<SourceFacts> Candidates { get; init; } = [];

    /// <summary>The complete candidate that seems to go furthest; null if it may be a copy.</summary>
    public SourceFacts? Recommended { get; init; }

    /// <summary>What the chosen source lacks or may lack.</summary>
    public ImmutableArray<string> Losses { get; init; } = [];
}
