using ActorEtcd.Apply;
using ActorEtcd.Host.Member.Import;
using ActorEtcd.Host.Tools.Recovery.Planning;
using ActorEtcd.Host.Tools.Restore;
using ActorEtcd.Members;

namespace ActorEtcd.Host.Tools.Recovery.Sources;

/// <summary>Something to recover from. It is described cheaply at first, and exactly once it is replayed.</summary>
internal abstract class RecoverySource(SourceFacts facts)
{
    public SourceFacts Facts { get; set; } = facts;

    /// <summary>Those of its replayed state.</summary>
    public MemberTable? Members { get; set; }

    /// <summary>Builds the target's state, and adds what that shows to the facts.</summary>
    /// <param name="newStore">Gives an empty store, and discards the previous one.</param>
    /// <exception cref="NotRestorableException">The source does not have that state.</exception>
    public abstract Task<Applier> ReplayAsync(
        Func<StateImport> newStore, RestoreTarget target, CancellationToken cancellation);

    // It leaves out old revisions: a recovery compacts them, and members converted from etcd can differ in them.
    protected static ulong HashOf(Applier state)
    {
        var view = state.Store.View;
        var liveKeys = view.HashKvOfSource(view.Revision, compactRevision: view.Revision, bumpedRevision: 0);
        return StateHash.Mix(state.StateDigest, liveKeys);
    }

    protected static NotRestorableException Lacks(string reason) => new(reason, lastRestorable: null);

    protected static string? RefusalOfTime(RestoreTarget target)
        => target.Time is null ? null : "only a continuous backup records times";
}
