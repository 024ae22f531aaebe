using ActorEtcd.Log;

namespace ActorEtcd.Host.Tools.Recovery.Planning;

/// <summary>
/// Chooses the source of a recovery, as a pure function. The data directories decide which history is meant, and the
/// complete source that goes furthest in it wins. Whatever could be a copy's or could be newer is left to the operator.
/// </summary>
internal sealed class RecoveryPlanner
{
    private readonly RecoveryRequest _request;

    /// <summary>Each with only the commit index that it knows itself.</summary>
    private readonly IReadOnlyList<SourceFacts> _given;

    /// <summary>In the order of preference among sources that go equally far.</summary>
    private readonly SourceFacts[] _sources;

    private RecoveryPlanner(IReadOnlyList<SourceFacts> sources, RecoveryRequest request)
    {
        (_request, _given) = (request, sources);
        var logs = sources.Select(static source => source.Log);
        _sources =
        [
            .. sources
                .Select(source => source with { Log = source.Log.WithCommitsOf(logs) })
                .OrderBy(static source => (!source.IsComplete, source.IsTorn, source.Kind, source.Member.Value)),
        ];
    }

    public static RecoveryPlan Plan(IReadOnlyList<SourceFacts> sources, RecoveryRequest request)
    {
        var planner = new RecoveryPlanner(sources, request);
        return request.Choice is { } name ? planner.Follow(name) : planner.Choose();
    }

    // A copy of a machine's memory repeats the nonce, but the archive shows its fork.
    private static bool Covers(SourceFacts one, SourceFacts other)
    {
        var areBranches = one.ArchiveDirectory is not null && one.ArchiveDirectory == other.ArchiveDirectory;
        return one.Name == other.Name || (!areBranches && one.Log.Covers(other.Log));
    }

    private static SourceFacts? FurthestOf(SourceFacts[] sources)
        => sources.FirstOrDefault(one => sources.All(other => Covers(one, other)));

    private static bool IsQuorum(IEnumerable<MemberId> members, SourceFacts of)
        => RaftConfiguration.OfVoters(of.Voters).IsQuorum(members.Contains);

    private RecoveryPlan Follow(string name) => _sources.Single(source => source.Name == name) switch
    {
        { Unusable: { } reason } => Ask($"{name} cannot be used: {reason}", _sources),
        { IsComplete: false } damaged when !_request.AcceptsLoss => Ask($"{name} is damaged", [damaged]),
        var chosen => Take(chosen, "you chose it"),
    };

    private RecoveryPlan Choose()
    {
        var anchors = Anchors();
        var isDecided = anchors is [{ Kind: SourceKind.Directory }, ..] or [_];
        if (!isDecided || FurthestOf(anchors) is not { } anchor)
        {
            var reason = isDecided
                ? "the data directories are not proved to have one history"
                : "no data directory shows which history is meant";
            return Ask(reason, _sources);
        }

        SourceFacts[] history = [.. _sources.Where(source => Covers(anchor, source) || Covers(source, anchor))];
        if (FurthestOf(history) is not { } furthest)
        {
            return Ask($"the backup forks after the end of {anchor.Name}, so a branch may be a copy's", _sources);
        }

        SourceFacts[] rivals = [.. _sources.Except(history).Where(other => MayBeNewer(other, anchor, furthest))];
        var doubt = anchors.Select(earlier => SignOfCopy(earlier, furthest, history))
            .Concat(rivals.Select(rival => $"{rival.Name} cannot be compared with {furthest.Name}, and may be newer"))
            .FirstOrDefault(static found => found is not null);
        return doubt is not null ? Ask(doubt, _sources)
            : _request.IsEarlierState ? TakeEarlier(furthest, anchor, history)
            : TakeLatest(furthest, anchor);
    }

    /// <summary>The sources that say best which history is meant: directories, or else timelines.</summary>
    private SourceFacts[] Anchors() =>
    [
        .. _sources
            .Where(source => !IsContinued(source))
            .GroupBy(source => (HasNoLog: source.Log.LastIndex == 0, IsOfStandby(source), source.Kind))
            .MinBy(static group => group.Key)!,
    ];

    // If the leader changes during the first upload, each leader begins a timeline.
    private bool IsContinued(SourceFacts timeline) => !timeline.Addresses.IsEmpty && _sources.Any(later =>
        later.Origin is null
        && later.Log.LastIndex > timeline.Log.LastIndex
        && Covers(later, timeline)
        && timeline.Addresses.All(later.Addresses.Contains));

    private bool IsOfStandby(SourceFacts source) => _sources
        .Where(other => other.Keys is not null && other.Log.ClusterId == source.Log.ClusterId)
        .MaxBy(static other => other.Log.LastIndex) is { IsStandby: true };

    // Changes of users and leases make no revision, so an equal one may be newer too.
    private bool MayBeNewer(SourceFacts other, SourceFacts anchor, SourceFacts furthest)
    {
        var isRelated = anchor.Log.SharedWith(other.Log) is not null;
        return isRelated ? !RulesOut(anchor, other) : other.Revision >= furthest.CommittedRevision;
    }

    // A later leader may be a copy's, which can commit a tail that the original replaced. Its commits prove no fork.
    private bool RulesOut(SourceFacts anchor, SourceFacts other)
    {
        var witnesses = _given.Select(static source => source.Log).Where(log => log.LastTerm <= anchor.Log.LastTerm);
        return _given.First(source => source.Name == anchor.Name).Log.WithCommitsOf(witnesses).HasForkedFrom(other.Log);
    }

    /// <summary>Why the leaders after the end of a directory may not be those of its own cluster.</summary>
    private string? SignOfCopy(SourceFacts earlier, SourceFacts later, SourceFacts[] history)
    {
        if (later.Log.LastTerm == earlier.Log.LastTerm || earlier.Voters.IsEmpty)
        {
            return null;
        }

        var hasOtherVoters = !later.Voters.IsEmpty && !IsQuorum(later.Voters, of: earlier);
        var wasCommitted = later.Log.CommitIndex > later.Log.SharedWith(earlier.Log);
        var hasPredecessor = later.Origin is not null
            || history.Count(source => source.Kind == SourceKind.Timeline && !IsContinued(source)) > 1;
        var isNewTimeline = hasPredecessor
            && history.All(source => source.Kind != SourceKind.Directory
                || later.FirstIndex > later.Log.SharedWith(source.Log));
        var sign = hasOtherVoters ? "with other members, as a forced copy would"
            : wasCommitted && HasQuorumUpTo(earlier) ? "without a quorum's directories, which are old or were copied"
            : isNewTimeline ? "in a new timeline, as a copy of the cluster would"
            : null;
        return sign is null ? null : $"{later.Name} continues {earlier.Name} {sign}";
    }

    /// <summary>Whether the source has the whole logs of a quorum, and so everything that was committed.</summary>
    private bool HasQuorumUpTo(SourceFacts source) => IsQuorum(WholeLogsIn(source), of: source);

    private IEnumerable<MemberId> WholeLogsIn(SourceFacts source) =>
        _sources.Where(other => !other.HasLostEnd && Covers(source, other)).Select(static other => other.Member);

    private RecoveryPlan TakeLatest(SourceFacts furthest, SourceFacts anchor)
    {
        if (!furthest.IsComplete)
        {
            return Ask($"{furthest.Name} goes furthest, but is damaged", _sources);
        }

        var reach = $"no source goes further in the history of {anchor.Name}";
        var reason = furthest.IsTorn ? reach
            : _sources.Length == 1 ? "it is complete, and the only source"
            : $"it is complete, and {reach}";
        return AskAboutLostEnd(furthest, anchor) ?? Take(furthest, reason);
    }

    // Often the copy is incomplete, and the original is not.
    private RecoveryPlan? AskAboutLostEnd(SourceFacts furthest, SourceFacts anchor)
    {
        var cutOff = _sources.FirstOrDefault(source => source.HasLostEnd && !RulesOut(anchor, source));
        if (cutOff is null || HasQuorumUpTo(furthest))
        {
            return null;
        }

        var doubt = cutOff.IsTorn
            ? "ends in a torn write, and may have had later writes unless a crash has caused that"
            : "is damaged, and may have had later writes; try to fetch it again";
        return Ask($"{cutOff.Name} {doubt}", _sources);
    }

    // A timeline has the times, and the changes of users between two revisions.
    private RecoveryPlan TakeEarlier(SourceFacts furthest, SourceFacts anchor, SourceFacts[] history)
    {
        var chosen = history
            .Where(source => source.IsComplete && !HasReplacedTail(source, furthest))
            .MaxBy(static source => (source.Kind == SourceKind.Timeline, source.Log.LastIndex));
        if (chosen?.Time < _request.Time && !Covers(chosen!, furthest))
        {
            return Ask($"{chosen!.Name} ends before that time, and {furthest.Name} may have writes up to it", history);
        }

        if (chosen?.Time < _request.Time && AskAboutLostEnd(furthest, anchor) is { } question)
        {
            return question;
        }

        return chosen is null
            ? Ask($"no complete source in the history of {furthest.Name} has that state", _sources)
            : Take(chosen, $"it has that state of the history of {furthest.Name}");
    }

    private static bool HasReplacedTail(SourceFacts source, SourceFacts by)
        => source.Name != by.Name && by.Log.SharedWith(source.Log) < source.Log.LastIndex;

    private static RecoveryPlan Ask(string reason, SourceFacts[] among)
    {
        return new(null, reason) { Candidates = [.. among.Where(one => one.Unusable is null && !IsRedundant(one))] };

        bool IsRedundant(SourceFacts source) => among.Any(other => other.IsComplete
            && other.Log.LastTerm == source.Log.LastTerm
            && Covers(other, source)
            && (!Covers(source, other) || Array.IndexOf(among, other) < Array.IndexOf(among, source)));
    }

    private RecoveryPlan Take(SourceFacts chosen, string reason)
    {
        var endsBeforeTime = chosen.Time < _request.Time;
        var later = _request.IsEarlierState && !endsBeforeTime
                ? "every change after the requested state, including revocations of access"
            : !_request.IsEarlierState && chosen.IsComplete && HasQuorumUpTo(chosen)
                ? "no acknowledged write, unless the members ran after their directories were copied"
            : $"any change after the end of {chosen.Name}, including revocations of access";
        var others = _sources.Where(other => other.Name != chosen.Name).Select(other => LossOf(other, chosen));
        var seen = WholeLogsIn(chosen).Append(chosen.Member);
        var unseen = chosen.HasArbiter && !_request.IsEarlierState ? chosen.Voters.Except(seen) : [];
        var alone = unseen.Select(member => $"whatever member {member} wrote alone after that: this pair has an "
            + $"arbiter, so {chosen.Name} may be far behind. Use that member's directory too, if it still exists");
        return new(chosen, reason) { Losses = [later, .. alone, .. chosen.Damage, .. others.OfType<string>()] };
    }

    private static string? LossOf(SourceFacts other, SourceFacts chosen)
    {
        if (chosen.Log.SharedWith(other.Log) is not { } shared)
        {
            return $"whatever only {other.Name} has: it has no history that can be compared";
        }

        var entries = $"log entries {shared + 1} to {other.Log.LastIndex} of {other.Name}";
        return shared == other.Log.LastIndex ? null
            : Covers(chosen, other) ? $"{entries}, which a later leader replaced and no source knows as committed"
            : Covers(other, chosen) ? entries
            : $"{entries}, which are another history: that of a copy, or one that a rollback abandoned";
    }
}
