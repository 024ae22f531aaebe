namespace ActorEtcd.Host.Member.Hosting.Formation;

/// <summary>
/// Decides for one instance whether it may form an Akka cluster, and whether it must yield to another. Single owner.
/// </summary>
/// <remarks>
/// An instance responds to each write of a stranger by writing its own entry again. An entry alone proves nothing,
/// since it survives a crash and a restore. So only responses make an instance stop, and only silence during many
/// writes of its own, which show that the store works, lets it form a cluster beside the entries of another.
/// An entry also lags its instance, so one that says "waiting" counts only if it is newer than any cluster can be.
/// </remarks>
/// <param name="isFirstSeed">Akka lets no other instance form a cluster.</param>
/// <param name="patience">The number of steps after which a silent instance counts as gone.</param>
internal sealed class FormationDecision(bool isFirstSeed, int patience)
{
    /// <summary>Time for both clusters to respond, and for an instance that was downed to learn that.</summary>
    private const int ResponsesToYield = 3;

    /// <summary>However long its predecessors have waited, an instance gives the others this many steps.</summary>
    private const int StepsAfterRestart = 5;

    /// <summary>Time for an instance that has joined to say so, even if its first attempt fails.</summary>
    private const int StepsToConfirm = 10;

    /// <summary>Responses count only while they follow each other within this time.</summary>
    public static readonly TimeSpan ResponseGapMax = TimeSpan.FromSeconds(10);

    private Dictionary<string, Observed> _observed = [];

    /// <summary>The other instances at the last step; null if that is unknown.</summary>
    private HashSet<string>? _names;

    /// <summary>Up to this revision, an instance that has since lost its entry may have let others join.</summary>
    private long _joinableUntil;

    /// <summary>The steps since an instance that may run singletons was last heard, or since the start.</summary>
    private int _quietSteps;

    public bool HasClaimed { get; private set; }

    /// <summary>Only these are safe to join: a dead instance's address may be another deployment's now.</summary>
    public IEnumerable<InstanceEntry> Responding
        => _observed.Values.Where(one => one.Responses > 0 && IsContact(one.Entry)).Select(static one => one.Entry);

    /// <summary>The instances that belong in the same cluster as this one, at the last step.</summary>
    private IEnumerable<InstanceEntry> Related => _observed.Values.Select(static one => one.Entry);

    /// <summary>Call it about once a second, and only once the previous step has ended.</summary>
    public FormationStep? Next(InstanceView self, IEnumerable<InstanceEntry> entries, TimeSpan now)
    {
        List<InstanceEntry> related = [.. entries.Where(entry => entry.Seeds.Overlaps(self.Entry.Seeds))];
        var waiters = related.FindAll(one => one.Waited > 0 && one.Name != self.Entry.Name);
        _observed = related.ToDictionary(static entry => entry.Key, entry => Observe(entry, self, waiters, now));
        var own = Related.FirstOrDefault(entry => entry.Name == self.Entry.Name);
        List<Observed> strangers = [.. _observed.Values
            .Where(one => one.Entry.Key != self.Entry.Key && !self.Members.Contains(one.Entry.Name))];
        if (isFirstSeed && self.Members.IsEmpty && TryToForm(self.Entry, strangers) is { } forming)
        {
            return forming;
        }

        var isForming = HasClaimed && IsPending(self.Entry);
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

        // One that cannot get in would exchange responses for good. But silence would cost it its entry.
        var askers = IsPending(self.Entry) ? waiters : strangers.Select(static one => one.Entry);
        var isFallingSilent = IsPending(self.Entry) && _observed[own.Key].Responses == 0;
        if (isFallingSilent || askers.Any(one => one.ModRevision > own.ModRevision))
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
    public void OnOutage() => (_observed, _names, _quietSteps) = ([], null, 0);

    private static bool IsPending(InstanceEntry entry) => entry.Stage is InstanceStage.Waiting or InstanceStage.Joining;

    private bool IsGone(Observed instance) => instance.SilentSteps >= patience;

    // An instance that runs nothing may never get further, so it holds the first seed node back for a limited time.
    private bool HoldsBack(InstanceEntry entry) => entry.Stage switch
    {
        InstanceStage.Waiting => !HasClaimed && _quietSteps < StepsToConfirm && entry.Seen <= _joinableUntil,
        InstanceStage.Joining => !HasClaimed && _quietSteps < patience,
        _ => true,
    };

    private bool IsContact(InstanceEntry entry)
    {
        if (entry.Stage != InstanceStage.Joining)
        {
            return entry.Stage != InstanceStage.Waiting;
        }

        // It may be unknown to a running cluster, or wait for a dead member, and so would any that it lets join.
        // But a cluster that was never up may only lack members, which a second one would take from it.
        var hasBetterContact = _observed.Values.Any(static one => one.Responses > 0 && !IsPending(one.Entry));
        var isAnySilent = _observed.Values
            .Any(static one => one is { Responses: 0, Entry.Stage: not InstanceStage.Waiting });
        var wasNeverUp = entry.Oldest.IsEmpty;
        return !hasBetterContact && (wasNeverUp || !isAnySilent);
    }

    // The last voter of a clean stop has no quorum to delete its entry, and may return at another address.
    private bool HasSuccessor(InstanceEntry entry) => !entry.Voter.IsNone
        && Related.Any(other => other.Voter == entry.Voter && other.ModRevision > entry.ModRevision);

    private FormationStep? TryToForm(InstanceEntry self, List<Observed> strangers)
    {
        var present = strangers.FindAll(one => !HasSuccessor(one.Entry));
        HashSet<string> names = [.. present.Select(static one => one.Entry.Name)];
        var hasNoneLeft = _names is not null && _names.IsSubsetOf(names);
        (_names, _joinableUntil) = (names, hasNoneLeft ? _joinableUntil : self.Seen);

        var heard = present.FindAll(static one => one.SilentSteps == 0 && !IsPending(one.Entry));
        _quietSteps = heard.Count > 0 ? 0 : _quietSteps + 1;

        var holders = present.FindAll(one => HoldsBack(one.Entry) && !IsGone(one));
        if (holders.Count == 0)
        {
            return HasClaimed ? null : new FormationStep.Claim(self with { Stage = InstanceStage.Forming });
        }

        HasClaimed = false;
        var responding = heard.Find(static one => one.Responses > 0);
        var latest = holders.MinBy(static one => one.SilentSteps)!;
        var silent = IsPending(latest.Entry) ? null : latest.Entry;
        return new FormationStep.Write(self with { Waited = latest.SilentSteps + 1 }, responding?.Entry, silent);
    }

    private Observed Observe(InstanceEntry entry, InstanceView self, List<InstanceEntry> waiters, TimeSpan now)
    {
        if (_observed.GetValueOrDefault(entry.Key) is not { } before || before.Entry.Name != entry.Name)
        {
            // Otherwise a start-up probe that is shorter than the patience would restart the first seed node for good.
            var waited = waiters.Where(one => one.ModRevision >= entry.ModRevision)
                .Select(one => Math.Min(one.Waited, patience - StepsAfterRestart)).Append(0).Max();
            return new Observed(entry, HeardAt: now, Responses: 0, AsRival: 0, SilentSteps: waited);
        }

        var responses = now - before.HeardAt <= ResponseGapMax ? before.Responses : 0;
        var isRival = self.Entry.Stage == InstanceStage.Up && !self.Members.Contains(entry.Name);
        var asRival = isRival ? Math.Min(before.AsRival, responses) : 0;
        return entry.ModRevision <= before.Entry.ModRevision
            ? new Observed(entry, before.HeardAt, responses, asRival, before.SilentSteps + 1)
            : new Observed(entry, HeardAt: now, responses + 1, isRival ? asRival + 1 : 0, SilentSteps: 0);
    }

    private InstanceEntry? WinnerAmong(List<Observed> strangers, InstanceView self, InstanceEntry own)
    {
        List<InstanceEntry> running = [.. _observed.Values
            .Where(static one => one is { Entry.Stage: InstanceStage.Up, Responses: > 0 })
            .Select(static one => one.Entry)];
        var ours = RankOf([.. running.Where(one => self.Members.Contains(one.Name)).Union([own])]);
        return strangers
            .Where(static one => one is { SilentSteps: 0, AsRival: >= ResponsesToYield })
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

    /// <param name="AsRival">Its responses while this instance was up, and it was no fellow member.</param>
    private sealed record Observed(InstanceEntry Entry, TimeSpan HeardAt, int Responses, int AsRival, int SilentSteps);
}
