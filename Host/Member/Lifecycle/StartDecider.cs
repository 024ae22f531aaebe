using System.Net;
using ActorEtcd.Host.Member.Transport;
using ActorEtcd.Members;
using ActorEtcd.Problems;

namespace ActorEtcd.Host.Member.Lifecycle;

/// <summary>Decides how a member starts: a pure function of its settings, its data directory and its peers' responses.</summary>
internal sealed class StartDecider
{
    private readonly StartupSettings _settings;
    private readonly DirectoryState _state;
    private readonly Func<string, IPAddress[]> _resolve;

    /// <summary>
    /// Responses from this member's cluster. Peers with a leader come first, and then the newest member lists.
    /// </summary>
    private readonly PeerMemberList[] _peers;

    private readonly PeerMemberList[] _responses;

    /// <summary>The responses that can show the directory to be outdated, even if the force flag was left on.</summary>
    private readonly PeerMemberList[] _witnesses;

    private StartDecider(StartupSettings settings, DirectoryState state, PeerMemberList[] responses, Func<string, IPAddress[]> resolve)
    {
        _settings = settings;
        _state = state;
        _resolve = resolve;
        _witnesses = IsNewlyForced ? [] : [.. responses.Where(peer => peer.ClusterId == state.ClusterId)];

        // A forced member takes neither data nor an identity from the peers that it is about to remove.
        _responses = settings.ForceNewCluster ? [] : responses;
        var peers = _responses.Where(peer => peer.ClusterId == (state.ClusterId ?? peer.ClusterId)).ToArray();

        // Without the removed ids, a list from before a removal would pass for the newer one.
        var showsAge = !peers.Any(static peer => peer.OmitsRemoved);
        _peers = [.. peers.OrderByDescending(peer => (peer.HasLeader, showsAge ? peer.Table.Generation : default))];
    }

    private bool KnowsItIsRemoved => _state.Known?.IsRemoved(_state.Self) == true;

    // A supervisor restarts a member with unchanged flags, which decides nothing.
    private bool IsNewlyForced => _settings.ForceNewCluster && _state.MemberIdsWhenForced == 0;

    private OtherClusterCheck OtherClusters => new([.. _responses.Where(ListsThisMember)]);

    /// <summary>
    /// Whether responses can affect the decision. The restart of one of several voters waits for none.
    /// </summary>
    public static bool NeedsPeers(StartupSettings settings, DirectoryState state) => state.Condition switch
    {
        DirectoryCondition.Empty => !settings.ForceNewCluster,
        DirectoryCondition.Foreign => false,
        DirectoryCondition.Intact =>
            settings.ForceNewCluster || settings.IsJoining || state.HasLostLog || state.ServesAlone
                || state.HasNeverServed,
        _ => true,
    };

    /// <param name="settings">The member's settings.</param>
    /// <param name="state">Its data directory.</param>
    /// <param name="responses">One for each peer URL that responded.</param>
    /// <param name="resolve">The addresses of a host name; without it, URLs are compared as text.</param>
    /// <param name="evidence">What else the start has found.</param>
    public static StartDecision Decide(
        StartupSettings settings,
        DirectoryState state,
        IEnumerable<PeerMemberList> responses,
        Func<string, IPAddress[]>? resolve = null,
        StartEvidence evidence = default)
    {
        PeerMemberList[] peers = NeedsPeers(settings, state) ? [.. responses] : [];
        resolve ??= static _ => [];
        if (settings.ForceNewCluster
            && state.Condition != DirectoryCondition.Foreign
            && ForcedStartCheck.Refusal(settings, state, peers, new(settings, state, resolve)) is { } refusal)
        {
            return refusal;
        }

        var decision = new StartDecider(settings, state, peers, resolve).Decide();
        return FirstHistoryCheck.Refusal(settings, state, decision, peers, evidence) ?? decision;
    }

    private StartDecision Decide() => _state.Condition switch
    {
        _ when _state.ClusterId is null && OtherClusters.BeforeJoin() is { } refusal => refusal,
        DirectoryCondition.Empty => _settings.IsJoining ? Join() : Bootstrap(),
        DirectoryCondition.Remnants when _settings.IsJoining => Join(),
        DirectoryCondition.Remnants => FindSelf(_peers) is { } listing ? Enter(listing) : NothingLeft(),
        DirectoryCondition.Foreign => Refusals.Foreign(_settings, _state.Fault),
        _ when IsAnotherMembersDirectory() => Refusals.OtherMember(_settings, _state),
        _ when FindReplacement() is { } listing => Enter(listing, $"member {_state.Self} was removed, and its peer URLs now belong to member {listing.Member.Id}"),
        _ when KnowsItIsRemoved => new StartDecision.Removed(),
        _ when _state.IsForked && !IsNewlyForced =>
            new StartDecision.Refuse(HistoryProblems.Forked()) { IsOutdated = true },
        _ when _state.HasNeverServed && OtherClusters.BeforeFirstLaunch(_settings, _state) is { } refusal => refusal,
        _ when SoleVoterCheck.Refusal(_settings, _state, _witnesses) is { } refusal => refusal,
        DirectoryCondition.Intact => Restart(),
        DirectoryCondition.Repairable when _peers.Length > 0 => Restart(),
        _ => RecoverFromCorruption(),
    };

    private StartDecision.Refuse NothingLeft()
        => new(CorruptionProblems.NothingLeft(_settings.DataDirectory, _state.Fault));

    private StartDecision Bootstrap()
    {
        var (self, founders) = InitialCluster.MembersOf(_settings.InitialCluster, _settings.Name, _settings.InitialClusterToken);
        var listing = RanBefore(self) ? Find(self) : FindSelf(_peers.Where(peer => peer.ClusterId == founders.ClusterId));
        if (listing is null || (listing.Member.Id == self && !RanBefore(self)))
        {
            return OtherClusters.BeforeBootstrap(founders.ClusterId) ?? new StartDecision.Bootstrap(self, founders);
        }

        return _settings.ExitIfBootstrapped
            ? Refusals.Of(JoinProblems.AlreadyBootstrapped(listing.Member.Id))
            : Enter(listing);
    }

    private StartDecision Join()
    {
        if (_peers.Length == 0)
        {
            return Refusals.Of(JoinProblems.NoPeer());
        }

        // A wiped member restarts with the flags of its first start, which may predate later membership changes.
        var listing = FindSelf(_peers);
        var isReturning = listing?.Member.Name == _settings.Name;
        if (_settings.MatchAllMembers && !isReturning && _peers.All(peer => Mismatch(peer) is not null))
        {
            return Refusals.InvalidInitialCluster(_peers[0], Mismatch(_peers[0])!);
        }

        if (listing is null)
        {
            return Refusals.Of(JoinProblems.NotAdded(_settings.Name, string.Join(',', _settings.PeerUrls)));
        }

        return MinorOf(listing.Peer.Version) > MinorOf(_settings.Version)
            ? Refusals.Of(JoinProblems.Incompatible(listing.Peer.Version))
            : Enter(listing);
    }

    private StartDecision Enter(Listing listing, string? quarantine = null)
    {
        // With a quarantine, the marker belongs to the removed member.
        var id = listing.Member.Id;
        var needsRecovery = RanBefore(id) || (_state.HasLostLog && quarantine is null);
        return !needsRecovery ? new StartDecision.Join(id, listing.Table, quarantine)
            : FormerVoterCheck.Refusal(id, _peers) is { } refusal ? refusal
            : listing.Table.Voters.Any(voter => voter.Id != id) ? new StartDecision.Recover(id, listing.Table, quarantine)
            : Refusals.Of(JoinProblems.NoOtherVoter(id, listing.Peer.Url));
    }

    private StartDecision Restart()
    {
        if (_state.HasLostLog && _settings.ForceNewCluster && (!_state.HasEntries || _state.Known?.Find(_state.Self) is null))
        {
            return Refusals.Of(ForcedStartProblems.DuringRecovery(Refusals.PathsOf(_settings)));
        }

        if (_settings.ForceNewCluster && _state.LogLacksSelf)
        {
            return Refusals.Of(ForcedStartProblems.BeforeCatchUp(Refusals.PathsOf(_settings)));
        }

        // Log recovery replays the cluster's history, so an interrupted one may have left an old member list on disk.
        return new StartDecision.Restart(_state.HasLostLog && Find(_state.Self) is { Peer.HasLeader: true } listing ? listing.Table : null);
    }

    private StartDecision RecoverFromCorruption()
    {
        // The files may have come from another member, so the settings must confirm the identity that they claim.
        var listing = _state.Name == _settings.Name ? Find(_state.Self) : FindSelf(_peers);
        if (listing is not null && !_state.Self.IsNone && listing.Member.Id != _state.Self)
        {
            return Refusals.OtherMember(_settings, _state);
        }

        if (listing is not null && HasQuorumWithout(listing))
        {
            return new StartDecision.Recover(listing.Member.Id, listing.Table, _state.Fault);
        }

        var hasPeers = _peers.Length > 0 || (_state.Known?.Members.Count ?? _settings.InitialCluster.Count) > 1;

        var newest = listing is null || ListsFormerMember(listing.Peer) ? _state.Known : listing.Table;

        // One peer suffices to repair a segment, so the number of voters does not matter then.
        var table = _state.Condition == DirectoryCondition.Repairable ? null : newest;
        var voters = table?.Find(listing?.Member.Id ?? _state.Self) is { IsLearner: false } ? table.Voters.Count() : 0;
        var hasArbiter = _peers.Any(static peer => peer.HasArbiter);
        var awaitsQuorum = hasPeers && !_settings.ForceNewCluster;
        var othersElectNoLeader = listing is not null
            && listing.Table.Voters.All(voter => voter.Id == listing.Member.Id || RunsWithoutLeader(voter));
        return Refusals.NoQuorum(_settings, _state, awaitsQuorum, voters, hasArbiter, othersElectNoLeader);
    }

    private bool ListsFormerMember(PeerMemberList peer) =>
        _state.Known is { } known && peer.Members.Any(member => known.IsRemoved(member.Id));

    private bool RunsWithoutLeader(ActorEtcd.Members.Member voter) =>
        _peers.Any(peer => voter.PeerUrls.Contains(peer.Url) && peer is { HasLeader: false, IsRecovering: false });

    // Starting would put two processes behind one member id.
    private bool IsAnotherMembersDirectory() =>
        !_settings.ForceNewCluster
        && _state.Name is { } name && name != _settings.Name
        && _state.Known is { } known && !KnowsItIsRemoved
        && known.Members.Values.Any(member => member.Id != _state.Self && (member.Name == _settings.Name || member.Name.Length == 0) && HasOwnUrls(member));

    /// <summary>The member that was added with this one's peer URLs after this one was removed.</summary>
    private Listing? FindReplacement()
    {
        if (!_settings.IsJoining || _state.Self.IsNone)
        {
            return null;
        }

        var bestInformed = _peers.Where(peer => peer.HasLeader == _peers[0].HasLeader).ToArray();
        if (!KnowsItIsRemoved && bestInformed.Any(peer => peer.Members.Any(member => member.Id == _state.Self)))
        {
            return null;
        }

        // A lagging peer may still list this member's predecessor, so one peer's word is not enough for an id that already ran.
        return FindSelf(bestInformed) is { } listing && (KnowsItIsRemoved || !RanBefore(listing.Member.Id) || HasQuorumWithout(listing)) ? listing : null;
    }

    private Listing? Find(MemberId id) => ListingsOf(_peers).FirstOrDefault(listing => listing.Member.Id == id);

    // If the peers disagree, a member was just replaced, and the id that never ran is the newer one.
    private Listing? FindSelf(IEnumerable<PeerMemberList> peers) => ListingsOf(peers)
        .Where(listing => _state.Known?.IsRemoved(listing.Member.Id) != true && HasOwnUrls(listing.Member))
        .OrderByDescending(static listing => listing.Peer.HasLeader)
        .ThenBy(listing => RanBefore(listing.Member.Id))
        .FirstOrDefault();

    private bool ListsThisMember(PeerMemberList peer) =>
        peer.Members.Any(HasOwnUrls) || new OwnAddresses(_settings, _state, _resolve).AreListedBy(peer);

    private bool HasOwnUrls(ActorEtcd.Members.Member member) =>
        PeerUrls.AreSame(_settings.InitialCluster.GetValueOrDefault(_settings.Name, _settings.PeerUrls), member.PeerUrls, _resolve)
        || (member.Name == _settings.Name && PeerUrls.AreSame(_settings.PeerUrls, member.PeerUrls, _resolve));

    private bool RanBefore(MemberId id) => ListingsOf(_peers).Any(listing => listing.Member.Id == id && listing.Member.Name.Length > 0);

    private bool HasQuorumWithout(Listing listing)
    {
        var voters = listing.Table.Voters.ToArray();
        var healthy = _peers.Where(peer => peer.HasLeader && peer.ClusterId == listing.Peer.ClusterId).ToArray();
        return voters.HasQuorum(voter => ResponsesOf(voter).Any())
            || voters.SelectMany(ResponsesOf).Any(static peer => peer.IsHolder);

        IEnumerable<PeerMemberList> ResponsesOf(ActorEtcd.Members.Member voter) =>
            healthy.Where(peer => voter.Id != listing.Member.Id && voter.PeerUrls.Contains(peer.Url));
    }

    // etcd: membership.ValidateClusterAndAssignIDs.
    private string? Mismatch(PeerMemberList peer) => peer.Members.Length != _settings.InitialCluster.Count
        ? "member count is unequal"
        : peer.Members
            .Where(member => !_settings.InitialCluster.Values.Any(urls => PeerUrls.AreSame(urls, member.PeerUrls, _resolve)))
            .Select(static member => $"PeerURLs: no match found for existing member ({member.Id}, [{string.Join(' ', member.PeerUrls)}])")
            .FirstOrDefault();

    private static IEnumerable<Listing> ListingsOf(IEnumerable<PeerMemberList> peers) =>
        peers.SelectMany(static peer => peer.Members.Select(member => new Listing(peer, member)));

    private static Version MinorOf(string version) =>
        Version.TryParse(version, out var parsed) ? new Version(parsed.Major, parsed.Minor) : new Version(0, 0);

    /// <summary>A member as one peer lists it.</summary>
    private sealed record Listing(PeerMemberList Peer, ActorEtcd.Members.Member Member)
    {
        public MemberTable Table => Peer.Table;
    }
}
