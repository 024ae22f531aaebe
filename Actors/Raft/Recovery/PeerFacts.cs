namespace ActorEtcd.Raft.Recovery;

/// <summary>What a member knows about a message's sender and itself; see <see cref="PeerDecider"/>.</summary>
internal readonly record struct PeerFacts
{
    /// <summary>The message is one that only a leader sends.</summary>
    public bool Leads { get; init; }

    public bool Campaigns { get; init; }

    /// <summary>The sender is in this member's configuration.</summary>
    public bool IsListed { get; init; }

    /// <inheritdoc cref="UnlistedPeers.IsForeign"/>
    public bool IsForeign { get; init; }

    /// <summary>An earlier verdict was to dismiss the sender.</summary>
    public bool WasDismissed { get; init; }

    /// <summary>This member remembers a launch of the sender.</summary>
    public bool HasMet { get; init; }

    /// <summary>The sender names its launch. One that recovers its log claims nothing.</summary>
    public bool NamesIncarnation { get; init; }

    /// <summary>That launch does not continue the one remembered here: the sender has lost data.</summary>
    public bool IsStale { get; init; }

    /// <summary>The sender remembers a launch of this member that this directory does not continue.</summary>
    public bool KnowsLostIncarnation { get; init; }

    /// <summary>The launch that the sender remembers was in this data directory.</summary>
    public bool KnowsThisDirectory { get; init; }

    /// <summary>See <see cref="HistoryCheck"/>.</summary>
    public bool HasOtherHistory { get; init; }

    /// <inheritdoc cref="LogSummary.SharesLeaderWith"/>
    public bool SharesLeader { get; init; }

    /// <summary>The sender has left out its log's summary, because it has matched this member's log before.</summary>
    public bool OmitsSummary { get; init; }

    /// <inheritdoc cref="HistoryCheck.IsMatchOutdated"/>
    public bool IsMatchOutdated { get; init; }

    public bool IsOurLeader { get; init; }

    public bool WeHaveLeader { get; init; }

    /// <summary>An earlier verdict was to stop.</summary>
    public bool WeAreStopping { get; init; }

    public bool WeAreRecovering { get; init; }

    public bool WeAreVoter { get; init; }

    public bool WeAreSoleVoter { get; init; }

    public bool WeAreEmpty { get; init; }

    /// <summary>An unlisted sender cannot be a newer member; see <see cref="UnlistedPeers.Track"/>.</summary>
    public bool WeKnowAllMembers { get; init; }

    /// <summary>A committed membership change is not applied yet, and may remove the sender.</summary>
    public bool WeAwaitChange { get; init; }

    /// <summary>A dismissal lapses if the sender is listed after all, or if this member has lost data.</summary>
    public bool IsDismissed => WasDismissed && !IsListed && !WeAreRecovering;

    public bool MayBeIntact => NamesIncarnation && !IsStale && !WasDismissed;

    public bool ShowsOurLoss => NamesIncarnation && KnowsLostIncarnation && !WeAreRecovering;

    /// <summary>This log is an earlier state of the one that was lost, even if that was in another directory.</summary>
    public bool WeAreOlderCopy => KnowsThisDirectory || (SharesLeader && !HasOtherHistory);

    public bool WeWereRecreated => !HasMet && !KnowsThisDirectory;

    public bool WeFollowAnother => WeHaveLeader && !IsOurLeader;

    /// <param name="contradictsLog">The message's entries have shown another history, which its stamp did not.</param>
    public static PeerFacts Of(RaftState s, IncarnationState known, PeerMessage message, bool contradictsLog = false)
    {
        var (peer, stamp, table) = (message.From, message.Stamp, known.Table);
        var latest = table.IncarnationOf(peer);
        var hasOtherHistory = contradictsLog || (stamp is not null && HistoryCheck.IsOther(s.Log, stamp));
        var knowsLostIncarnation = stamp?.Receiver is { } seen && !table.Continues(seen);
        var isListed = s.Configuration.Contains(peer);
        return new PeerFacts
        {
            Leads = Terms.IsOfLeader(message),
            Campaigns = message is PeerMessage.RequestPreVote or PeerMessage.RequestVote,
            IsListed = isListed,
            IsForeign = !isListed && stamp is not null && UnlistedPeers.IsForeign(s),
            WasDismissed = latest is null && table.HasDismissed(peer),
            HasMet = latest is not null,
            NamesIncarnation = stamp?.Sender is not null,
            IsStale = stamp?.Sender is { } launch && latest is { } earlier && stamp.Lineage.Excludes(launch, earlier),
            KnowsLostIncarnation = knowsLostIncarnation,
            KnowsThisDirectory = stamp?.Receiver?.DirectoryId == table.Own.DirectoryId,
            HasOtherHistory = hasOtherHistory,
            OmitsSummary = stamp?.Matched is not null,
            IsMatchOutdated = HistoryCheck.IsMatchOutdated(s, message),
            IsOurLeader = s.Leader == peer,
            WeHaveLeader = !s.Leader.IsNone,
            WeAreStopping = !known.ConflictWith.IsNone,
            WeAreRecovering = s.Recovery is not null,
            WeAreVoter = s.Configuration.IsVoter(s.Id),
            WeAreSoleVoter = s.Configuration.IsSoleVoter(s.Id),
            WeAreEmpty = s.Log.IsEmpty,
            WeKnowAllMembers = known.HasCurrentMembers || s.Settings.IsForced,

            // These scan the log, and matter only in a conflict.
            SharesLeader = knowsLostIncarnation && stamp!.Log?.SharesLeaderWith(s.Log.Terms) == true,
            WeAwaitChange = (hasOtherHistory || knowsLostIncarnation) && Membership.HasUnappliedChange(s),
        };
    }
}
