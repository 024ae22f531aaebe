namespace ActorEtcd.Raft;

/// <summary>
/// Raft assumes that a member never forgets a vote or an acknowledged entry. An operator breaks that assumption by starting a member
/// from an empty volume or from an older copy of its directory. So every message carries the sender's <see cref="Incarnation"/> and
/// the one that it remembers of the receiver, and both are checked before any other rule sees the message:
/// <code>
/// the sender's does not follow the one remembered here     the message is dropped
/// the sender has another history                           the same; see <see cref="HistoryCheck"/>
/// this member's does not follow the one remembered there   log recovery, if its log is empty or an older state of the same log;
///                                                          otherwise the member stops; but see <see cref="UnlistedPeers"/>
/// the one remembered there is this member's own            it takes a new one, once in each run
/// </code>
/// An incarnation advances only after a peer has accepted it, so an older copy cannot count its way past the run that it lacks by
/// restarting out of reach. The check is made for each message, because a connection outlives a restart of an embedded node.
/// </summary>
internal static class IncarnationCheck
{
    /// <summary>The message as it is sent.</summary>
    public static PeerMessage Stamp(RaftState s, PeerMessage message) => s.Incarnations is { } known && HistoryCheck.MatchedTerm(s, message) is var matched
        ? message with
        {
            Stamp = new IncarnationStamp(
                s.Recovery is null ? known.Durable.Own : null,
                known.Table.Peers.TryGetValue(message.To, out var peer) && peer != UnlistedPeers.Dismissed ? peer : null)
            {
                Lineage = known.Durable.Lineage,
                Matched = matched,
                Log = matched is null ? LogSummary.Of(s.Log) : null,
            },
        }
        : message;

    /// <summary>Whether the message may be handled.</summary>
    public static bool Admit(RaftState s, PeerMessage message, List<RaftEffect> fx)
    {
        if (s.Incarnations is not { } known)
        {
            return true;
        }

        if (!known.ConflictWith.IsNone)
        {
            return false;
        }

        if (UnlistedPeers.IsDismissed(s, known, message.From))
        {
            fx.Add(new RaftEffect.UnlistedPeerIgnored(message.From) { Leads = Terms.IsOfLeader(message) });
            return false;
        }

        if (message.Stamp is not { } stamp)
        {
            s.StartupGuard?.ExpectNoReport(message.From);
            return true;
        }

        if (HistoryCheck.IsOther(s.Log, stamp))
        {
            OnOtherHistory(s, known, message, stamp, fx);
            return false;
        }

        if (HistoryCheck.IsMatchOutdated(s, message))
        {
            Probing.Ask(s, message.From, fx);
            return false;
        }

        if (stamp.Sender is { } sender && !AdmitSender(s, known, message, sender, fx))
        {
            return false;
        }

        known.SeenBy[message.From] = stamp.Receiver;
        if (s.Recovery is not null || stamp.Sender is null || stamp.Receiver is not { } seen)
        {
            return true;
        }

        if (known.Table.Continues(seen))
        {
            if (!known.IsRenewed && seen == known.Table.Own)
            {
                known.Renew(seen.Recoveries, fx);
            }

            return true;
        }

        // A peer that was paused sends no summary, although it may have another history by now. Its response to a probe has one.
        if (stamp.Matched is not null && seen.DirectoryId == known.Table.Own.DirectoryId && s.Configuration.Contains(message.From))
        {
            Probing.Ask(s, message.From, fx);
        }
        else
        {
            OnContradicted(s, known, message.From, seen, fx);
        }

        return false;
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

    /// <summary>Stops this member, with its log unchanged, because the peer has another history.</summary>
    public static void Stop(RaftState s, MemberId peer, bool isForked, List<RaftEffect> fx)
    {
        var known = s.Incarnations!;
        known.ConflictWith = peer;
        Elections.BecomeFollower(s, MemberId.None, fx);
        if (isForked)
        {
            // After a restart a sole voter would accept writes until a peer connects again.
            known.Update(known.Table with { Status = IncarnationStatus.Forked }, fx);
        }
        else
        {
            fx.Add(new RaftEffect.StopForConflict(peer, IsForked: false));
        }
    }

    /// <summary>The peers that have seen a run of this member which its directory does not continue.</summary>
    public static IEnumerable<MemberId> InformedPeersOf(RaftState s) => s.Incarnations is { } known
        ? known.SeenBy.Where(peer => peer.Value is { } seen && !known.Table.Continues(seen)).Select(static peer => peer.Key)
        : [];

    private static bool AdmitSender(RaftState s, IncarnationState known, PeerMessage message, Incarnation sender, List<RaftEffect> fx)
    {
        var isKnown = known.Table.Peers.TryGetValue(message.From, out var latest) && latest != UnlistedPeers.Dismissed;
        if (isKnown && message.Stamp!.Lineage.Excludes(sender, latest))
        {
            // Neither of two members that reject each other can tell which has the wanted history, so both only report it.
            var isMutual = s.Recovery is null && message.Stamp?.Receiver is { } seen && !known.Table.Continues(seen);

            // Just after the peer has taken its next incarnation, an earlier message may have been overtaken on another connection.
            var mayBeOvertaken = known.AdvancedAt.TryGetValue(message.From, out var advanced) && s.Now - advanced <= s.Settings.ElectionTimeout;
            if (message is PeerMessage.Probe probe && (isMutual || !probe.IsResponse) && !mayBeOvertaken)
            {
                fx.Add(new RaftEffect.PeerRejected(message.From, sender, isMutual));
            }

            // The sender probes until its incarnation is recorded, and the stamp of the response shows it the mismatch.
            if (message is PeerMessage.Probe { IsResponse: false })
            {
                Probing.Respond(s, message.From, fx);
            }

            return false;
        }

        if (isKnown && sender != latest)
        {
            known.AdvancedAt[message.From] = s.Now;
        }

        if (!isKnown || sender != latest)
        {
            known.Update(known.Table with { Peers = known.Table.Peers.SetItem(message.From, sender) }, fx);
        }

        return true;
    }

    /// <summary>Two histories count their runs independently, so nothing that the peer says is recorded, and it starts no recovery.</summary>
    private static void OnOtherHistory(RaftState s, IncarnationState known, PeerMessage message, IncarnationStamp stamp, List<RaftEffect> fx)
    {
        var (peer, own) = (message.From, known.Table.Own);
        var hasMet = known.Table.Peers.TryGetValue(peer, out var latest);
        var mayBeIntact = stamp.Sender is { } sender && (!hasMet || !stamp.Lineage.Excludes(sender, latest));

        // A recreated directory would go on serving without the cluster's keys and users, and a sole voter beside its quorum.
        if (mayBeIntact && s.Recovery is null && stamp.Receiver is { } seen && !known.Table.Continues(seen)
            && ((!hasMet && seen.DirectoryId != own.DirectoryId) || s.Configuration.IsSoleVoter(s.Id)))
        {
            OnContradicted(s, known, peer, seen, fx);
        }
        else if (mayBeIntact && Terms.IsOfLeader(message) && (s.Leader.IsNone || s.Leader == peer))
        {
            HistoryCheck.OnOtherLeader(s, peer, fx);
        }
        else
        {
            s.Leading?.Find(peer)?.LostLog(s.Log.LastIndex);
            fx.Add(s.Configuration.Contains(peer)
                ? new RaftEffect.PeerRejected(peer, stamp.Sender, IsMutual: true)
                : new RaftEffect.UnlistedPeerIgnored(peer) { Leads = Terms.IsOfLeader(message) });
            if (message is not PeerMessage.Probe { IsResponse: true })
            {
                Probing.Respond(s, peer, fx);
            }
        }
    }

    private static void OnContradicted(RaftState s, IncarnationState known, MemberId peer, Incarnation seen, List<RaftEffect> fx)
    {
        // The peer may have been removed by an entry that is still being replayed, as after --force-new-cluster. If not, it sends again.
        if (Membership.HasUnappliedChange(s) || UnlistedPeers.TryDismiss(s, known, peer, fx))
        {
            return;
        }

        var isSameDirectory = seen.DirectoryId == known.Table.Own.DirectoryId;
        var isForked = s.Configuration.IsSoleVoter(s.Id);
        if (!isForked && (isSameDirectory || s.Log.IsEmpty))
        {
            var cause = isSameDirectory ? "is an older copy" : "was emptied";
            LogRecovery.Begin(s, $"the data directory {cause}: member {peer} has seen this member run with newer data", fx);
            return;
        }

        // Index and term identify an entry only within one history. A log from a restored snapshot, or one that this member has
        // extended after the loss, can match the leader's and still differ from it. Only the operator knows which history is wanted.
        Stop(s, peer, isForked, fx);
    }
}
