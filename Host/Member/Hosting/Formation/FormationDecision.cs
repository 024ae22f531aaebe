namespace ActorEtcd.Host.Member.Hosting.Formation;

/// <summary>
/// Decides for one instance whether it may form an Akka cluster, and whether it must yield to another. Single owner.
/// </summary>
/// <remarks>
/// An instance responds to each write of a stranger by writing its own entry again. An entry alone proves nothing,
/// since it survives a crash and a restore. So only responses make an instance stop, and only silence during many
/// writes of its own, which show that the store works, lets it form a cluster beside the entries of another.
/// </remarks>
/// <param name="isFirstSeed">Akka lets no other instance form a cluster.</param>
/// <param name="patience">The number of steps after which a silent instance counts as gone.</param>
internal sealed class FormationDecision(bool isFirstSeed, int patience)
{
    /// <summary>Time for both clusters to respond, and for an instance that was downed to learn that.</summary>
    private const int ResponsesToYield = 3;

    /// <summary>However long its predecessors have waited, an instance gives the others this many steps.</summary>
    private const int StepsAfterRestart = 5;

    /// <summary>Responses count only while they follow each other within this time.</summary>
    public static readonly TimeSpan ResponseGapMax = TimeSpan.FromSeconds(10);

    private Dictionary<string, Observed> _observed = [];

    /// <summary>The revision at which this instance's predecessor last wrote that it was in a cluster.</summary>
    private long _predecessorRevision;

    public bool HasClaimed { get; private set; }

    /// <summary>Only these are safe to join: a dead instance's address may be another deployment's now.</summary>
    public IEnumerable<InstanceEntry> Responding
        => _observed.Values.Where(static one => one.Responses > 0).Select(static one => one.Entry);

    /// <summary>The instances that belong in the same cluster as this one, at the last step.</summary>
    private IEnumerable<InstanceEntry> Related => _observed.Values.Select(static one => one.Entry);

    /// <summary>Call it about once a second, and only once the previous step has ended.</summary>
    public FormationStep? Next(InstanceView self, IEnumerable<InstanceEntry> entries, TimeSpan now)
    {
        List<InstanceEntry> related = [.. entries.Where(entry => entry.Seeds.Overlaps(self.Entry.Seeds))];
        var waiters = related.FindAll(one => one.Waited > 0 && one.Name != self.Entry.Name);
        _observed = related.ToDictionary(static entry => entry.Key, entry => Observe(entry, waiters, now));
        var own = Related.FirstOrDefault(entry => entry.Name == self.Entry.Name);
        List<Observed> strangers = [.. _observed.Values
            .Where(one => one.Entry.Key != self.Entry.Key && !self.Members.Contains(one.Entry.Name))];
        if (isFirstSeed && self.Members.IsEmpty && TryToForm(self.Entry, strangers) is { } forming)
        {
            return forming;
        }

        var isForming = HasClaimed && self.Entry.Stage == InstanceStage.Waiting;
        var current = isForming ? self.Entry with { Stage = InstanceStage.Forming } : self.Entry;
        if (own?.Stage != current.Stage)
        {
            return new FormationStep.Write(current);
        }

        if (current.Stage == InstanceStage.Up && WinnerAmong(strangers, self, own) is { } winner)
        {
            return IsNeededForQuorum(self)
                ? new FormationStep.Write(current, winner)
                : new FormationStep.Yield(current with { Stage = InstanceStage.Stopping }, winner);
        }

        if (current.Stage != InstanceStage.Waiting && strangers.Exists(one => one.Entry.ModRevision > own.ModRevision))
        {
            return new FormationStep.Write(current);
        }

        // If that instance still runs, it writes its entry again.
        return current.Stage == InstanceStage.Up && strangers.Find(IsGone) is { } gone
            ? new FormationStep.Delete(gone.Entry)
            : null;
    }

    /// <summary>The claim was written or refused: a full store must not keep the application down.</summary>
    public void OnClaimed() => HasClaimed = true;

    /// <summary>The store has not responded, so the others may have had no chance to.</summary>
    public void OnOutage() => _observed = [];

    private bool IsGone(Observed instance) => instance.SilentSteps >= patience;

    // An entry lags its instance by a step, so one that waited for the predecessor may have joined it since.
    private bool MayBeInCluster(Observed instance) => instance.Entry.Stage != InstanceStage.Waiting
        || (instance.Entry.ModRevision < _predecessorRevision && instance.SilentSteps < StepsAfterRestart);

    // The last voter of a clean stop has no quorum to delete its entry, and may return at another address.
    private bool HasSuccessor(InstanceEntry entry) => !entry.Voter.IsNone
        && Related.Any(other => other.Voter == entry.Voter && other.ModRevision > entry.ModRevision);

    private FormationStep? TryToForm(InstanceEntry self, List<Observed> strangers)
    {
        var predecessor = Related.FirstOrDefault(entry => entry.Key == self.Key && entry.Name != self.Name);
        if (predecessor is { Stage: not InstanceStage.Waiting })
        {
            _predecessorRevision = predecessor.ModRevision;
        }

        var holders = strangers.FindAll(one => MayBeInCluster(one) && !IsGone(one) && !HasSuccessor(one.Entry));
        if (holders.Count == 0)
        {
            return HasClaimed ? null : new FormationStep.Claim(self with { Stage = InstanceStage.Forming });
        }

        HasClaimed = false;
        var responding = holders.Find(static one => one is { SilentSteps: 0, Responses: > 0 });
        var latest = holders.MinBy(static one => one.SilentSteps)!;
        return new FormationStep.Write(self with { Waited = latest.SilentSteps }, responding?.Entry, latest.Entry);
    }

    private Observed Observe(InstanceEntry entry, List<InstanceEntry> waiters, TimeSpan now)
    {
        if (_observed.GetValueOrDefault(entry.Key) is not { } before || before.Entry.Name != entry.Name)
        {
            // Otherwise a start-up probe that is shorter than the patience would restart the first seed node for good.
            var waited = waiters.Where(one => one.ModRevision > entry.ModRevision)
                .Select(one => Math.Min(one.Waited, patience - StepsAfterRestart)).Append(0).Max();
            return new Observed(entry, HeardAt: now, Responses: 0, SilentSteps: waited);
        }

        var responses = now - before.HeardAt <= ResponseGapMax ? before.Responses : 0;
        return entry.ModRevision <= before.Entry.ModRevision
            ? before with { Entry = entry, Responses = responses, SilentSteps = before.SilentSteps + 1 }
            : new Observed(entry, HeardAt: now, responses + 1, SilentSteps: 0);
    }

    private InstanceEntry? WinnerAmong(List<Observed> strangers, InstanceView self, InstanceEntry own)
    {
        List<InstanceEntry> running = [.. _observed.Values
            .Where(static one => one is { Entry.Stage: InstanceStage.Up, Responses: > 0 })
            .Select(static one => one.Entry)];
        var ours = RankOf([.. running.Where(one => self.Members.Contains(one.Name)).Union([own])]);
        return strangers
            .Where(static one => one is { SilentSteps: 0, Responses: >= ResponsesToYield })
            .Select(static one => one.Entry)
            .Where(rival => rival.Stage == InstanceStage.Up && !rival.Oldest.Overlaps(self.Members))
            .FirstOrDefault(rival =>
                RankOf(running.FindAll(one => one == rival || one.Oldest.Overlaps(rival.Oldest))).CompareTo(ours) > 0);
    }

    // Both clusters rank from the same entries, and an instance that yields only lowers the rank of its own.
    private static (int Voters, int Size, long Seniority) RankOf(List<InstanceEntry> cluster) => (
        cluster.Count(static one => !one.Voter.IsNone),
        cluster.Max(static one => one.Size),
        -cluster.Min(static one => one.CreateRevision));

    private bool IsNeededForQuorum(InstanceView self)
    {
        var leaving = Related.Where(static one => one.Stage == InstanceStage.Stopping).Select(static one => one.Voter);
        var remaining = self.Voters.Intersect(self.Peers).Except(leaving).Remove(self.Entry.Voter);
        return !self.Voters.IsEmpty && remaining.Count <= self.Voters.Count / 2;
    }

    private sealed record Observed(InstanceEntry Entry, TimeSpan HeardAt, int Responses, int SilentSteps);
}
