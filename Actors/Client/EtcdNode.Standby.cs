using ActorEtcd.Apply;
using ActorEtcd.Lease;
using ActorEtcd.Messages;

namespace ActorEtcd.Client;

/// <summary>What a standby refuses before the log does, and the commands that make it follow its source.</summary>
public sealed partial class EtcdNode
{
    private volatile bool _expectsStandby;

    /// <summary>As applied by this member. Null unless the cluster is or was a standby.</summary>
    internal StandbyState? Standby => View.Standby;

    /// <summary>Treats the cluster as a loading standby for as long as no command has made it one. Set before clients connect.</summary>
    internal bool ExpectsStandby
    {
        get => _expectsStandby;
        set => _expectsStandby = value;
    }

    /// <summary>The phase that decides what this member serves; null for an ordinary cluster.</summary>
    internal StandbyPhase? ServingPhase => StandbyGuard.ServingPhase(View, _expectsStandby);

    internal bool IsActiveStandby => ServingPhase is not (null or StandbyPhase.Promoted);

    /// <summary>The cluster id that clients see. A promotion keeps the source's, because some clients treat a change as a loss of all data.</summary>
    internal ulong ReportedClusterId => Standby?.ReportedClusterId(Members.ClusterId) ?? Members.ClusterId;

    /// <summary>The term that clients see. It is never below the source's, because some clients ignore members of a lower term.</summary>
    internal long ReportedTerm => Standby is { } standby ? Math.Max(Status.Term + standby.TermOffset, standby.SourceTerm) : Status.Term;

    /// <summary>Submits a standby command. The quota does not apply, because the source has accepted the data; a full disk does.</summary>
    /// <exception cref="EtcdException"><see cref="EtcdError.StandbyConflict"/>, or the error of any write.</exception>
    internal ValueTask<OpResult> StandbyAsync(StandbyRequest request)
    {
        var space = Settings.Apply.Space;
        Refuse(request is StandbyRequest.Append or StandbyRequest.Stage && (space.IsFull || space.IsQuorumFull) ? EtcdError.NoSpace : EtcdError.None);
        return SubmitAsync(request);
    }

    /// <summary>Call it before reading the auth state: a complete copy is published after the users that protect it.</summary>
    /// <exception cref="EtcdException">The first copy is incomplete, so every key and lease would appear to be missing.</exception>
    internal void RefuseWhileLoading() => Refuse(ServingPhase == StandbyPhase.Loading ? EtcdError.StandbyLoading : EtcdError.None);

    // The users are copied first. Until then any client would count as root, and a member that it added would receive the whole copy.
    // The flags say nothing about the source: only a complete copy shows that it has no auth.
    internal void RefuseWithoutSourceUsers()
        => Refuse(ServingPhase == StandbyPhase.Loading && !Auth.IsEnabled ? EtcdError.StandbyLoading : EtcdError.None);

    // A client may have been told of the promotion by a member that applies faster.
    internal async ValueTask RequirePromotedAsync()
    {
        await LinearizeAsync().ConfigureAwait(false);
        Refuse(IsActiveStandby ? EtcdError.Standby : EtcdError.None);
    }

    private async ValueTask<LeaseTtl> RenewIfPromotedAsync(LeaseId id, Caller? caller)
    {
        await RequirePromotedAsync().ConfigureAwait(false);
        return await RenewAsync(id, caller).ConfigureAwait(false);
    }
}
