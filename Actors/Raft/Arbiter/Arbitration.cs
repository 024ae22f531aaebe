namespace ActorEtcd.Raft.Arbiter;

/// <summary>Handles the core's inputs for a pair with an arbiter, within the <see cref="PairRules"/>.</summary>
internal static class Arbitration
{
    /// <summary>Called once per heartbeat interval, and at once when the peer or the record may have changed.</summary>
    public static void Check(RaftState s, List<RaftEffect> fx)
    {
        var pair = s.Pair;
        if (!pair.IsConfigured && pair.Epoch.IsNone)
        {
            return;
        }

        pair.Peer.Check(s);
        if (pair.IsHolder && s.Leading is null && !s.IsWritingVote && Elections.MayCampaign(s))
        {
            Elections.Campaign(s, transfer: false, fx);
        }

        LeaveStalledDisk(s, fx);
        pair.Schedule.Check(s, fx);
        if (pair.IsConfigured)
        {
            pair.Evidence.Check(s, fx);
            pair.Calls.Check(s, fx);
        }
    }

    /// <summary>The message has passed the checks for lost data, on both sides.</summary>
    public static void OnMessage(RaftState s, PeerMessage message)
    {
        if (message.From == PairRules.PeerOf(s))
        {
            s.Pair.Peer.Heard(s.Now, message);
        }
    }

    public static void OnPeerDown(RaftState s, MemberId member, bool isStranger, List<RaftEffect> fx)
    {
        if (member == PairRules.PeerOf(s))
        {
            if (isStranger)
            {
                s.Pair.Peer.Refused();
            }

            s.Pair.Peer.Gone(s.Now);
            Check(s, fx);
        }
    }

    public static void OnResponse(RaftState s, ArbiterResponse response, List<RaftEffect> fx)
    {
        var pair = s.Pair;
        var call = pair.Calls.End(s, response);
        var isOlderThanSeen = call?.Name == pair.Epoch.Record
            && pair.Record is { } seen && response.Record?.Precedes(seen) == true;
        if (!pair.IsHolder && (isOlderThanSeen || response.Restores > pair.Restores))
        {
            pair.Doubted = new(pair.Named);
        }

        pair.Restores = Math.Max(pair.Restores, response.Restores);
        if (call is not null)
        {
            pair.Sighting = (call.Name, PairRules.IsRolledBack(s, response.Record) ? null : response.Record);
            if (!pair.IsHolder && PairRules.Grants(s, call, pair.Record))
            {
                BecomeHolder(s, fx);
            }

            // An arbiter that was restored from a backup has forgotten this member's claim, and can admit the peer too.
            // Both would then accept writes alone, so the member that sees the other's claim gives up its own.
            pair.IsHolder &= pair.Record?.Holder != PairRules.PeerOf(s);
        }

        Check(s, fx);
    }

    /// <summary>Null unless this member leads a pair and has a report.</summary>
    public static ArbiterReport? PeerReport(RaftState s) => s.Leading?.Find(PairRules.PeerOf(s))?.Report?.Arbiter;

    private static void BecomeHolder(RaftState s, List<RaftEffect> fx)
    {
        s.Pair.IsHolder = true;
        s.Pair.Schedule.Claimed(s.Now);
        if (s.Leading is not { } leading)
        {
            return;
        }

        if (s.Transfer is not null)
        {
            fx.Add(new RaftEffect.TransferFailed(Transferring.HolderStays));
            s.Transfer = null;
        }

        Committing.Count(s, leading, fx);
        Reads.Complete(s, leading, fx);
    }

    /// <summary>This leader's vote will hang too, so its successor goes on to claim the record.</summary>
    private static void LeaveStalledDisk(RaftState s, List<RaftEffect> fx)
    {
        var peer = s.Leading?.Find(PairRules.PeerOf(s));
        var canTakeOver = s.Pair is { IsHolder: false, Peer.HealthySince: not null }
            && PeerReport(s) == ArbiterReport.Ready && peer?.Match > s.Log.DurableIndex;
        if (canTakeOver && s.Transfer is null && s.Health.Disk.IsStalled(s.Now) && s.Now >= s.Leading!.GraceUntil)
        {
            fx.Add(new RaftEffect.LeaderMoving(peer!.Id, Health.MoveReason.Disk, s.Health.Disk.Sustained(s.Now)));
            Transferring.Begin(s, peer.Id, isChoice: false, fx);
        }
    }
}
