namespace ActorEtcd.Raft;

/// <summary>
/// Leadership transfer: the leader pauses proposals, lets the target catch up and has it campaign. The attempt is aborted after an
/// election timeout.
/// </summary>
internal static class Transferring
{
    public const string HolderStays = "this member continues alone until its peer is readmitted";

    /// <param name="isChoice">An operator has named the target.</param>
    public static void Begin(RaftState s, MemberId wanted, bool isChoice, List<RaftEffect> fx)
    {
        if (s.Leading is null)
        {
            fx.Add(new RaftEffect.TransferFailed("this member is not the leader"));
            return;
        }

        var target = wanted.IsNone ? s.Transfer?.Target ?? s.Leading.Placement.Successor(s, s.Leading, mustBeLongest: false) : wanted;
        if (target == s.Id)
        {
            fx.Add(new RaftEffect.TransferSucceeded(s.Id));
            return;
        }

        if (target.IsNone || !s.Configuration.IsVoter(target))
        {
            fx.Add(new RaftEffect.TransferFailed(
                target.IsNone ? "no other voter responds" : $"member {target} is not a voter"));
            return;
        }

        if (s.Pair.IsHolder)
        {
            fx.Add(new RaftEffect.TransferFailed(HolderStays));
            return;
        }

        if (s.Transfer is not null && s.Transfer.Target != target)
        {
            fx.Add(new RaftEffect.TransferFailed($"a leadership transfer to member {s.Transfer.Target} is in progress"));
            return;
        }

        s.Transfer ??= new Transfer(target, s.Now + s.Settings.ElectionTimeout, TimeoutSent: false, isChoice);
        OnProgress(s, s.Leading.Find(target)!, fx);
    }

    public static void OnProgress(RaftState s, Progress progress, List<RaftEffect> fx)
    {
        if (s.Transfer is not { TimeoutSent: false } transfer
            || transfer.Target != progress.Id
            || progress.Match != s.Log.LastIndex)
        {
            return;
        }

        s.Transfer = transfer with { TimeoutSent = true };
        fx.Add(new RaftEffect.Send(new PeerMessage.TimeoutNow(s.Id, progress.Id, s.Term, transfer.IsChoice)));
    }

    public static void FailIfOverdue(RaftState s, List<RaftEffect> fx)
    {
        if (s.Transfer is not null && s.Now >= s.Transfer.Deadline)
        {
            fx.Add(new RaftEffect.TransferFailed($"member {s.Transfer.Target} did not take over in time"));
            s.Transfer = null;
        }
    }

    /// <summary>Completes the transfer once a leader is known, successfully if it is the target.</summary>
    public static void Resolve(RaftState s, List<RaftEffect> fx)
    {
        if (s.Transfer is null || s.Leader.IsNone)
        {
            return;
        }

        fx.Add(s.Leader == s.Transfer.Target
            ? new RaftEffect.TransferSucceeded(s.Leader)
            : new RaftEffect.TransferFailed($"member {s.Leader} leads instead"));
        s.Transfer = null;
    }
}

/// <summary>A leadership transfer in progress.</summary>
internal sealed record Transfer(MemberId Target, TimeSpan Deadline, bool TimeoutSent, bool IsChoice);
