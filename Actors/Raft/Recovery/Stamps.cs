namespace ActorEtcd.Raft.Recovery;

/// <summary>
/// Every message carries the sender's <see cref="Incarnation"/> and the one that it remembers of the receiver.
/// <see cref="PeerDecider"/> judges them.
/// </summary>
internal static class Stamps
{
    /// <summary>The message as it is sent.</summary>
    public static PeerMessage Stamp(RaftState s, PeerMessage message) => s.Incarnations is { } known && HistoryCheck.MatchedTerm(s, message) is var matched
        ? message with
        {
            Stamp = new IncarnationStamp(
                s.Recovery is null ? known.Durable.Own : null,
                known.Table.IncarnationOf(message.To))
            {
                Lineage = known.Durable.Lineage,
                Matched = matched,
                Log = matched is null ? LogSummary.Of(s.Log) : null,
            },
        }
        : message;

    /// <summary>Remembers what a believed sender says about both members.</summary>
    public static void Record(RaftState s, IncarnationState known, PeerMessage message, List<RaftEffect> fx)
    {
        var peer = message.From;
        if (message.Stamp is not { } stamp)
        {
            return;
        }

        known.SeenBy[peer] = stamp.Receiver;
        if (stamp.Sender is not { } launch)
        {
            return;
        }

        if (known.Table.IncarnationOf(peer) != launch)
        {
            known.Update(known.Table with { Peers = known.Table.Peers.SetItem(peer, launch) }, fx);
            known.AdvancedAt[peer] = s.Now;
        }

        // A launch gets a new number only once a peer has accepted its old one. Otherwise an old copy of the directory
        // could restart a few times while it is cut off, count past the launch that its peers remember, and be taken
        // for current although it lacks acknowledged entries.
        if (!known.IsRenewed && s.Recovery is null && stamp.Receiver == known.Table.Own)
        {
            known.Renew(known.Table.Own.Recoveries, fx);
        }
    }

    public static void OnSaved(RaftState s, IncarnationTable table, List<RaftEffect> fx)
    {
        var known = s.Incarnations!;
        var hasStatusChanged = known.Durable.Status != table.Status;
        var isRenewed = known.Durable.Own != table.Own;
        known.Saved(table, fx);
        if (hasStatusChanged && table.Status == IncarnationStatus.Forked)
        {
            fx.Add(new RaftEffect.StopForConflict(known.ConflictWith, IsForked: true));
        }
        else if (hasStatusChanged && table.Status == IncarnationStatus.Recovering)
        {
            LogRecovery.Ask(s, fx);
        }
        else if (isRenewed)
        {
            Probing.Send(s, fx);
        }
    }

    /// <summary>Whether the member has run on another directory since this one, which it did not begin empty.</summary>
    public static bool IsFormerDirectory(RaftState s) => s.Incarnations is { Table.Own: { Starts: > 0 } own } known
        && known.SeenBy.Values.Any(
            launch => launch is { } seen && seen.DirectoryId != own.DirectoryId && !known.Table.Continues(seen));
}
