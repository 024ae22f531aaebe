using ActorEtcd.Log;

namespace ActorEtcd.Host.Tools.Recovery.Planning;

/// <summary>
/// Chooses the source of a recovery, as a pure function. A complete source wins if it covers all others, apart from
/// those that a recovery has replaced or that have forked from a named directory. The rest is left to the operator.
/// </summary>
internal sealed class RecoveryPlanner
{
    private readonly RecoveryRequest _request;

    /// <summary>Each with only the commit index that it knows itself.</summary>
    private readonly IReadOnlyList<SourceFacts> _given;

    /// <summary>In the order of preference among sources that go equally far.</summary>
    private readonly SourceFacts[] _sources;

    /// <summary>Those that are not superseded at the requested state.</summary>
    private readonly SourceFacts[] _current;

    private RecoveryPlanner(IReadOnlyList<SourceFacts> sources, RecoveryRequest request)
    {
        (_request, _given) = (request, sources);
        var logs = sources.Select(WithCommitOfQuorum).ToList();
        _sources =
        [
            .. sources
                .Select(source => source with { Log = source.Log.WithCommitsOf(logs) })
                .OrderBy(static one => (!one.IsComplete, one.IsTorn, one.IsStandby, one.Kind, one.Member.Value)),
        ];

        // A replacement has no state from before it began, and a damaged one may lack what its original still has.
        var begun = _sources.Where(one => !_sources.Any(old => request.IsWithin(old) && one.Supersedes(old))).ToList();
        _current = [.. begun.Where(old => !begun.Exists(one => one.IsComplete && one.Supersedes(old)))];
    }

    public static RecoveryPlan Plan(IReadOnlyList<SourceFacts> sources, RecoveryRequest request)
    {
        var planner = new RecoveryPlanner(sources, request);
        return request.Choice is { } name ? planner.Follow(name) : planner.Choose();
    }

    private static bool IsQuorum(IEnumerable<MemberId> members, SourceFacts of)
        => RaftConfiguration.OfVoters(of.Voters).IsQuorum(members.Contains);

    // What a quorum has stored may have been acknowledged, even if no member had saved the commit index yet.
    private SourceLog WithCommitOfQuorum(SourceFacts source)
    {
        var holders = _given.Where(other => other.Log.SharedWith(source.Log) == source.Log.LastIndex);
        var isStored = IsQuorum(holders.Select(static holder => holder.Member), of: source);
        return isStored ? source.Log with { CommitIndex = source.Log.LastIndex } : source.Log;
    }

    private RecoveryPlan Follow(string name) => _sources.Single(source => source.Name == name) switch
    {
        { Unusable: { } reason } => Ask($"{name} cannot be used: {reason}", _sources),
        { IsComplete: false } damaged when !_request.AcceptsLoss => Ask($"{name} is damaged", [damaged]),
        var chosen => Take(chosen, "you chose it"),
    };

    private RecoveryPlan Choose()
    {
        // Taking the highest term or revision instead would prefer a busy staging copy to its original.
        var rivals = Array.FindAll(_current, one => !IsUnreadable(one) && !IsForkedTimeline(one) && !IsNeedless(one));
        if (Array.Find(rivals, one => rivals.All(other => Reaches(one, other))) is not { } furthest)
        {
            return Ask("the sources are not proved to have one history");
        }

        return SignOfCopy(furthest, rivals) is { } sign ? Ask(sign)
            : _request.IsEarlierState ? TakeEarlier(furthest, rivals)
            : TakeLatest(furthest);

        static bool IsUnreadable(SourceFacts source) => source is { HasLostEnd: true, Log.LastIndex: 0, Revision: < 2 };
    }

    // Of several sources with one log, only the furthest is replayed, and so has a state to compare. A standby has no
    // log, so it would pass for another history than the shorter ones, unless the furthest stands in for them.
    private bool Reaches(SourceFacts one, SourceFacts other)
    {
        return one.Covers(other) || (!SharesLog(one, other) && _current.Where(StandsIn).Any(one.Covers));

        bool StandsIn(SourceFacts via) => SharesLog(via, other) && via.Damage.IsEmpty && via.Covers(other);
    }

    private static bool SharesLog(SourceFacts one, SourceFacts other) => one.Log.SharedWith(other.Log) is not null;

    // A replay to an earlier state ends before its standby does, so the two would pass for different histories. The
    // standby adds nothing if it has the same keys at that revision, or cannot give that state at all.
    private bool IsNeedless(SourceFacts source) => _current.Any(one => _request.IsWithin(one) && source.Follows(one)
        && (one.HasKeysOf(source, _request.Revision ?? 0) ?? source.Unusable is not null));

    // A snapshot or a standby has no record of incidents. If only the furthest source were examined, a snapshot of a
    // staging copy could win although that copy's timeline gives it away. So the timelines on the way count too.
    private string? SignOfCopy(SourceFacts furthest, SourceFacts[] all) => (
        from later in all.Where(static one => one.Kind == SourceKind.Timeline).Prepend(furthest)
        where furthest.Log.Terms is null || Reaches(furthest, later)
        from earlier in all
        where Reaches(later, earlier) || (later.Log.Terms is null && later.Voters.SequenceEqual(earlier.Voters))
        let sign = !IsSameCluster(earlier, later) ? ", but may belong to a copy"
            : MayBeImageOf(earlier, later) ? " without a quorum's directories, which are old or were copied"
            : null
        where sign is not null
        select $"{later.Name} continues {earlier.Name}{sign}").FirstOrDefault();

    // A cluster commits nothing while a quorum is stopped. So if a source goes beyond the directories of a quorum,
    // either those are outdated, or it comes from a copy of their disks, whose writes would replace the cluster's. Such
    // a copy begins with a cold start, so a backup that shows none in between rules it out.
    private bool MayBeImageOf(SourceFacts earlier, SourceFacts later)
    {
        var (log, shared) = (later.Log, later.Log.SharedWith(earlier.Log));

        // Only a nonce proves that an equal term had the same leader: a restored copy counts its terms anew.
        var hasLaterLeader = log.LastTerm > earlier.Log.LastTerm
            ? log.CommitIndex > (shared ?? 0)
            : shared is null && log.LastTerm == earlier.Log.LastTerm && log.CommitIndex > earlier.Log.LastIndex;
        var wentOn = later.Follows(earlier) || (hasLaterLeader && !earlier.Follows(later));
        var hasSameState = later.Hash is not null
            && (later.Hash, later.Revision, later.Access) == (earlier.Hash, earlier.Revision, earlier.Access);
        return earlier.Kind == SourceKind.Directory && wentOn && !hasSameState && HasQuorumUpTo(earlier);
    }

    private bool IsForkedTimeline(SourceFacts source) => source.Kind == SourceKind.Timeline && _given
        .Where(named => named.Kind == SourceKind.Directory && _current.Any(one => one.Name == named.Name))
        .Any(named => named.Log.WithCommitsOf(WitnessesOf(named)).HasForkedFrom(source.Log));

    // A later leader may be a copy's, and commit a tail that the original replaced. The original would seem the fork.
    private IEnumerable<SourceLog> WitnessesOf(SourceFacts directory)
        => _given.Select(static source => source.Log).Where(log => log.LastTerm <= directory.Log.LastTerm);

    /// <summary>
    /// A copy of an idle cluster covers it too, and its writes would pass for the cluster's. So later leaders count
    /// only if they have the same members, and a directory knows them or they began at the same addresses.
    /// </summary>
    private bool IsSameCluster(SourceFacts earlier, SourceFacts later)
    {
        var hasSameVoters = earlier is not { Kind: SourceKind.Directory, Voters.IsEmpty: false }
            || later.Voters.IsEmpty || !SharesLog(later, earlier) || IsQuorum(later.Voters, of: earlier);
        var isNamed = later.Kind == SourceKind.Directory || later.Follows(earlier) || _sources.Any(source =>
            source.Kind == SourceKind.Directory && later.Log.SharedWith(source.Log) >= later.FirstIndex);
        var hasSameAddresses = earlier.Kind == SourceKind.Directory || earlier.IsStandby
            || (earlier.Kind, later.Kind) is (SourceKind.Snapshot, SourceKind.Timeline)
            || (!earlier.Addresses.IsEmpty && earlier.Addresses.All(later.Addresses.Contains));
        return (later.Log.LastTerm == earlier.Log.LastTerm && !earlier.Follows(later))
            || (hasSameVoters && (isNamed || (later.Incident is null && hasSameAddresses)));
    }

    /// <summary>Whether the source has the whole logs of a quorum, and so everything that was committed.</summary>
    private bool HasQuorumUpTo(SourceFacts source) => IsQuorum(WholeLogsIn(source), of: source);

    private IEnumerable<MemberId> WholeLogsIn(SourceFacts source) => _sources
        .Where(other => !other.HasLostEnd && !other.IsOutdated && source.Covers(other))
        .Select(static other => other.Member);

    // Falling back to a complete source would silently drop the writes that only the damaged one has.
    private RecoveryPlan TakeLatest(SourceFacts furthest)
    {
        var reach = _sources.Length == 1 ? "the only source" : "no source goes further in its history";
        return !furthest.IsComplete ? Ask($"{furthest.Name} goes furthest, but is damaged")
            : AskAboutLostEnd(furthest) ?? Take(furthest, furthest.IsTorn ? reach : $"it is complete, and {reach}");
    }

    // A directory that was fetched incompletely looks outdated, although its host may have the latest writes.
    private RecoveryPlan? AskAboutLostEnd(SourceFacts furthest)
    {
        var cutOff = _sources.FirstOrDefault(source => source.HasLostEnd && !IsForkedTimeline(source));
        var doubt = cutOff is { IsTorn: true }
            ? "ends in a torn write, and may have had later writes unless a crash has caused that"
            : "is damaged, and may have had later writes; try to fetch it again";
        var isMadeUpFor = !furthest.IsStandby && HasQuorumUpTo(furthest);
        return cutOff is null || isMadeUpFor ? null : Ask($"{cutOff.Name} {doubt}");
    }

    private RecoveryPlan TakeEarlier(SourceFacts furthest, SourceFacts[] history)
    {
        // A replaced tail gives a revision other writes than clients saw. A timeline has the times, and the changes of
        // users between two revisions.
        var chosen = history
            .Where(source => source.IsComplete && !history.Any(other => other.HasReplacedTailOf(source)))
            .MaxBy(static source => (source.Kind == SourceKind.Timeline, source.Log.LastIndex));
        if (chosen is null)
        {
            return Ask($"no complete source in the history of {furthest.Name} has that state");
        }

        // A backup that lagged looks like that of an idle cluster, but lacks writes from before the time.
        var question = !(chosen.Time < _request.Time) ? null
            : chosen.Covers(furthest) ? AskAboutLostEnd(furthest)
            : Ask($"{chosen.Name} ends before that time, and {furthest.Name} may have writes up to it", history);
        return question ?? Take(chosen, $"it has that state of the history of {furthest.Name}");
    }

    // If a replaced cluster went on in a damaged source, a superseded one may be all that is left of that history.
    private RecoveryPlan Ask(string reason) => Ask(reason, Array.FindAll(_sources, source =>
        _current.Any(one => one.Name == source.Name || (!one.IsComplete && !one.IsOtherClusterThan(source)))));

    private RecoveryPlan Ask(string reason, SourceFacts[] among)
    {
        SourceFacts[] candidates = [.. among.Where(one => one.Unusable is null && !IsRedundant(one))];
        var best = Recommendation.Among(candidates.Where(one => !IsForkedTimeline(one)), among);
        var mayBeCopy = best is not null && SignOfCopy(best, among) is not null;
        return new(null, reason) { Candidates = [.. candidates], Recommended = mayBeCopy ? null : best };

        bool IsRedundant(SourceFacts source) => among.Any(other => other.IsComplete
            && other.Log.LastTerm == source.Log.LastTerm && other.IsStandby == source.IsStandby
            && other.Covers(source)
            && (!source.Covers(other) || Array.IndexOf(among, other) < Array.IndexOf(among, source)));
    }

    private RecoveryPlan Take(SourceFacts chosen, string reason)
    {
        var endsBeforeTime = chosen.Time < _request.Time;
        var later = _request.IsEarlierState && !endsBeforeTime
                ? "every change after the requested state, including revocations of access"
            : !_request.IsEarlierState && chosen is { IsComplete: true, IsStandby: false } && HasQuorumUpTo(chosen)
                ? "no acknowledged write, unless the members ran after their directories were copied"
            : $"any change after the end of {chosen.Name}, including revocations of access";
        var others = _sources.Where(other => other.Name != chosen.Name).Select(other => LossOf(other, chosen));
        var seen = WholeLogsIn(chosen).Append(chosen.Member);
        var unseen = chosen.HasArbiter && !_request.IsEarlierState ? chosen.Voters.Except(seen) : [];
        var alone = unseen.Select(member => $"whatever member {member} wrote alone after that: this pair has an "
            + $"arbiter, so {chosen.Name} may be far behind. Use that member's directory too, if it still exists");
        var newer = _sources.Where(static one => one.IsOutdated).Select(static one => "whatever only the newer data "
            + $"of member {one.Member} has: {one.Name} is an older copy. Use the newer directory, if it still exists");
        return new(chosen, reason)
        {
            Losses = [later, .. alone, .. newer, .. chosen.Damage, .. others.OfType<string>()],
        };
    }

    private string? LossOf(SourceFacts other, SourceFacts chosen)
    {
        if (chosen.Log.SharedWith(other.Log) is not { } shared)
        {
            return chosen.Supersedes(other) ? $"whatever an earlier recovery gave up when it replaced {other.Name}"
                : Reaches(chosen, other) ? $"no key or user of {other.Name}, which was compared without its log"
                : $"whatever only {other.Name} has: it has no history that can be compared";
        }

        var entries = $"log entries {shared + 1} to {other.Log.LastIndex} of {other.Name}";
        return shared == other.Log.LastIndex ? null
            : chosen.Covers(other) ? $"{entries}, which a later leader replaced and no source knows as committed"
            : other.Covers(chosen) ? entries
            : $"{entries}, which are another history: that of a copy, or one that a rollback abandoned";
    }
}
