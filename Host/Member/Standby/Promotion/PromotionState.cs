using System.Collections.Immutable;
using ActorEtcd.Messages;

namespace ActorEtcd.Host.Member.Standby.Promotion;

/// <summary>What the standby's log says about its promotion.</summary>
/// <param name="Drained">The source's last revision, once the standby has it and the source may be stopped; otherwise 0.</param>
/// <param name="SourceUrls">The client URLs of the source's members, which a stopped source no longer reveals.</param>
internal sealed record PromotionState(StandbyPhase Phase, ulong Attempt, long Drained, ImmutableArray<string> SourceUrls)
{
    /// <summary>The attempts whose alarms the source may still have: the running one, those that it has replaced, and those that a divergence has ended.</summary>
    public ImmutableArray<ulong> Recorded { get; init; } = [];

    public bool IsDetached => Attempt == StandbyState.DetachAttempt;

    /// <summary>Says how an operator continues from here.</summary>
    public string Advice => Phase switch
    {
        _ when IsDetached => "The cluster is detached and cannot replace its source. If the source rejects writes, run 'etcdctl standby promote --abort'.",
        StandbyPhase.Promoted => "The standby is promoted. Keep the source stopped.",
        StandbyPhase.Promoting when Drained > 0 =>
            $"A promotion is unfinished: it fenced the source and drained it at revision {Drained}, and the standby rejects writes. "
            + "To finish, run 'etcdctl standby promote' again. To undo, start the source if it is stopped, and run 'etcdctl standby promote --abort'.",
        StandbyPhase.Promoting =>
            "A promotion is unfinished: the standby rejects writes, and the source may be fenced. Start the source if it is stopped. "
            + "Then run 'etcdctl standby promote' again, or undo with 'etcdctl standby promote --abort'. If the source is lost, add --force.",
        _ => "The standby is not promoted. If the source is down, start it; if it is lost, add --force. "
            + "If it rejects writes, run 'etcdctl standby promote --abort'.",
    };
}
