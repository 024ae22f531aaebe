using ActorEtcd.Apply;
using ActorEtcd.Host.Member.Import;
using ActorEtcd.Host.Tools.Recovery.Planning;
using ActorEtcd.Host.Tools.Restore;

namespace ActorEtcd.Host.Tools.Recovery.Sources;

/// <summary>Something to recover from. It is described cheaply at first, and exactly once it is replayed.</summary>
internal abstract class RecoverySource(SourceFacts facts)
{
    public SourceFacts Facts { get; set; } = facts;

    /// <summary>Builds the target's state, and adds what that shows to the facts.</summary>
    /// <param name="newStore">Gives an empty store, and discards the previous one.</param>
    /// <exception cref="NotRestorableException">The source does not have that state.</exception>
    public abstract Task<Applier> ReplayAsync(
        Func<StateImport> newStore, RestoreTarget target, CancellationToken cancellation);

    protected static NotRestorableException Lacks(string reason) => new(reason, lastRestorable: null);

    protected static string? RefusalOfTime(RestoreTarget target)
        => target.Time is null ? null : "only a continuous backup records times";
}
