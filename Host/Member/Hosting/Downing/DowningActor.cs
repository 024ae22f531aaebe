using ActorEtcd.Client;
using ActorEtcd.Host.Client.Retry;
using ActorEtcd.Host.Member.Embedding;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using AkkaMember = Akka.Cluster.Member;

namespace ActorEtcd.Host.Member.Hosting.Downing;

/// <summary>
/// Resolves unreachability in the Akka cluster through the store.
/// <code>
/// Tick        while members are missing: probe the store, and down this instance if it stays silent
/// Changed     down the instances that are recorded as downed, and report if there is a roll call
/// Probed      the store has no record that this instance is downed
/// Review      warn of instances that have not registered
/// Called      this instance, as a leader of Akka's, has begun a roll call
/// Finished    a request has ended
/// Identity    another instance has this actor, or lacks it
/// </code>
/// </summary>
/// <remarks>
/// Another instance is downed only once the store has a record of it. It then stops before its work is taken over:
/// either it reads the record, or it cannot read the store and downs itself. An outsider, which has not registered, is
/// downed if it is unreachable. It may be a plain seed node, or run Akka's resolver with our lease, so whichever side
/// writes that lease's key first survives. An instance without the store downs only itself and outsiders.
/// An outsider's resolver can also keep the side without the store, so Akka's list does not show which side has won.
/// </remarks>
internal sealed partial class DowningActor(DownedInstances downed, QuorumDowningProvider provider)
    : UntypedActor, IWithTimers
{
    /// <summary>Other instances look for this name, so it must stay the same in every release.</summary>
    public const string Name = "etcd-downing";

    private static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(5);

    private readonly ILoggingAdapter _log = Logging.GetLogger(Context.System, "etcd");
    private readonly LogBackoff _warnings = new(TimeProvider.System);
    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly Etcd _etcd = Etcd.Get(Context.System);
    private readonly TimeSpan _stableAfter = Context.System.Settings.Config.GetTimeSpan(DowningReport.StableAfter);
    private readonly DowningRecords _records = new(downed);
    private readonly HashSet<Request> _running = [];

    /// <summary>The responses of the instances that the records do not show to take part in roll calls.</summary>
    private readonly Dictionary<string, bool> _hasThisActor = [];

    /// <summary>The number of consecutive reviews that found each of these instances unregistered.</summary>
    private Dictionary<string, int> _reviews = [];

    /// <summary>The instances that have not come back, each with the last time that Akka waited for it.</summary>
    private Dictionary<string, TimeSpan> _missing = [];
    private bool _isStopping;
    private TimeSpan? _unreachableSince;
    private TimeSpan _confirmedAt;

    private enum Request
    {
        Follow,
        Probe,
        Report,
        Call,
        Decide,
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    protected override void PreStart()
    {
        Timers.StartPeriodicTimer(nameof(Tick), new Tick(), TickInterval);
        Timers.StartPeriodicTimer(nameof(Review), new Review(), RetryPause);
        Start(Request.Follow, FollowAsync);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Tick:
                OnTick();
                break;
            case Follow:
                Start(Request.Follow, FollowAsync);
                break;
            case Changed changed:
                _records.Apply(changed.Update);
                _owesReport |= changed.Update.Events.Any(change => !change.IsDelete && change.Key == downed.CallKey);
                DownRecorded();
                ReportIfCalled();
                break;
            case Review:
                WarnOfOutsiders();
                break;
            case Probed probed when !IsWinningOutsider(probed.LeaseOwner):
                _confirmedAt = probed.BegunAt;
                break;
            case Called called:
                _call = called.Round == _round ? (called.Revision, null) : null;
                break;
            case Finished finished:
                OnFinished(finished.Request, finished.Failure);
                break;
            case ActorIdentity { MessageId: string instance } identity:
                // Akka also responds without a subject if it cannot deliver the question.
                _hasThisActor[instance] = identity.Subject is not null || _hasThisActor.GetValueOrDefault(instance);
                break;
        }
    }

    private static string NameOf(AkkaMember member) => DownedInstances.NameOf(member.UniqueAddress);

    private static bool IsActive(AkkaMember member)
        => member.Status is not (MemberStatus.Down or MemberStatus.Exiting or MemberStatus.Removed);

    private void OnTick()
    {
        var state = _cluster.State;
        var now = Now;
        UpdateMissing(state, now);
        _unreachableSince = _missing.Count > 0 ? _unreachableSince ?? now : null;
        ReportIfCalled();
        if (_unreachableSince is not { } since || _isStopping)
        {
            _hasThisActor.Clear();
            _indirectSince = null;
            ResetStability([]);
            return;
        }

        DownRecorded();
        Start(Request.Probe, self => ProbeAsync(self, now));

        // The others decide on a partition no earlier than after stable-after, and only after the last confirmation.
        // They then wait for the margin. The first deadline is that of Akka's resolver on a side without the lease.
        var grace = downed.LeaseTimeout;
        var silenceMax = provider.DownRemovalMargin / 2 > grace ? provider.DownRemovalMargin / 2 : grace;
        if (now > since + _stableAfter + grace && now > _confirmedAt + silenceMax)
        {
            StopWithoutStore(state);
            return;
        }

        AskForThisActor(state);
        Resolve(state);
    }

    // One that was downed without a record may run on, with the store. It is missing until the store has responded.
    private void UpdateMissing(ClusterEvent.CurrentClusterState state, TimeSpan now)
    {
        var listed = state.Members.Where(static one => one.Status != MemberStatus.Down).Select(NameOf).ToHashSet();
        _missing = _missing
            .Where(one => !listed.Contains(one.Key) && !_records.IsDowned(one.Key) && _confirmedAt <= one.Value)
            .ToDictionary();
        foreach (var member in state.Unreachable.Where(IsActive))
        {
            _missing[NameOf(member)] = now;
        }
    }

    private bool IgnoresRollCalls(AkkaMember member)
        => !_records.IsRegistered(NameOf(member)) && !_hasThisActor.GetValueOrDefault(NameOf(member));

    // Its resolver has then downed the instances that it cannot reach, and it writes no record of that.
    private bool IsWinningOutsider(string? leaseOwner)
        => _cluster.State.Unreachable.Any(member => IsOutsider(member) && member.Address.HostPort() == leaseOwner);

    private bool IsOutsider(AkkaMember member) => IsActive(member) && !_records.IsRegistered(NameOf(member));

    // An instance may join a moment before its registration arrives. Any outsider can lead once others are unreachable.
    private void WarnOfOutsiders()
    {
        var hasRecords = _records.IsRegistered(DownedInstances.NameOf(_cluster.SelfUniqueAddress));
        var outsiders = _cluster.State.Members.Where(member => hasRecords && IsOutsider(member)).ToList();
        _reviews = outsiders.Select(NameOf).ToDictionary(static one => one, one => _reviews.GetValueOrDefault(one) + 1);
        foreach (var outsider in outsiders.Where(member => _reviews[NameOf(member)] == 2))
        {
            _log.Warning(
                "{0} takes no part in downing, because it has not registered in the store, and as Akka's leader it can "
                + "down the store's quorum; call WithEtcdClustering there, or give it no actors and set {1}",
                outsider.Address,
                $"{DowningReport.Resolver} {{ stable-after = {Math.Ceiling(2 * _stableAfter.TotalSeconds)}s, "
                    + "down-all-when-unstable = off }");
        }
    }

    // ClusterMembershipActor downs this instance itself.
    private void DownRecorded()
    {
        foreach (var member in _cluster.State.Members.Where(member => IsActive(member)
            && member.UniqueAddress != _cluster.SelfUniqueAddress && _records.IsDowned(NameOf(member))))
        {
            _cluster.Down(member.Address);
        }
    }

    // A record may be missing only because this instance or that one cannot use the store. A role would tell too, but
    // the roles are the application's: setting them would hide those of a configuration that it appends later.
    private void AskForThisActor(ClusterEvent.CurrentClusterState state)
    {
        foreach (var member in state.Members.Where(IgnoresRollCalls))
        {
            Context.ActorSelection(new RootActorPath(member.Address) / "system" / Name)
                .Tell(new Identify(NameOf(member)));
        }
    }

    // An outsider relies on its side's leader to down it. But when this instance goes down, the next leader, which may
    // be an outsider, would only begin to wait for stable-after.
    private void StopWithoutStore(ClusterEvent.CurrentClusterState state)
    {
        _isStopping = true;
        _log.Warning("this instance downs itself, because it reaches neither all other instances nor the store, "
            + "or an instance that it does not reach holds the resolver's lease");
        var outsiders = state.Members.Except(state.Unreachable)
            .Where(member => IsActive(member) && IgnoresRollCalls(member) && _hasThisActor.ContainsKey(NameOf(member)))
            .Select(static member => member.Address).ToList();
        if (state.Leader == _cluster.SelfAddress || outsiders.Contains(state.Leader))
        {
            outsiders.ForEach(_cluster.Down);
        }

        _cluster.Down(_cluster.SelfAddress);
    }

    private void OnFinished(Request request, Exception? failure)
    {
        _running.Remove(request);
        _owesReport |= request == Request.Report && failure is not null;
        if (request == Request.Follow)
        {
            Timers.StartSingleTimer(nameof(Follow), new Follow(), RetryPause);
        }

        if (failure is not null && _warnings.IsDue($"{request}", failure.Message))
        {
            _log.Warning("the split brain resolver cannot use {0}, retrying: {1}", downed.Prefix, failure.Message);
        }
    }

    /// <summary>Runs at most one request of each kind at a time.</summary>
    private void Start(Request request, Func<IActorRef, Task> run)
    {
        if (_running.Add(request))
        {
            _ = RunAsync(Self);
        }

        async Task RunAsync(IActorRef self)
        {
            try
            {
                await run(self).ConfigureAwait(false);
                self.Tell(new Finished(request, Failure: null));
            }
            catch (Exception failure)
            {
                self.Tell(new Finished(request, failure));
            }
        }
    }

    // Ends with the actor system.
    private async Task FollowAsync(IActorRef self)
    {
        await foreach (var update in _etcd.ListAndWatchAsync(EtcdRange.Prefix(downed.Prefix)).ConfigureAwait(false))
        {
            self.Tell(new Changed(update));
        }
    }

    private async Task ProbeAsync(IActorRef self, TimeSpan now)
    {
        var (isDowned, leaseOwner) = await downed.ProbeAsync().ConfigureAwait(false);
        if (isDowned)
        {
            _cluster.Down(_cluster.SelfAddress);
        }
        else
        {
            self.Tell(new Probed(now, leaseOwner));
        }
    }

    private closed record Signal : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record Tick : Signal;

    private sealed record Follow : Signal;

    private sealed record Changed(EtcdUpdate Update) : Signal;

    private sealed record Review : Signal;

    private sealed record Probed(TimeSpan BegunAt, string? LeaseOwner) : Signal;

    private sealed record Called(long Round, long Revision) : Signal;

    private sealed record Finished(Request Request, Exception? Failure) : Signal;
}
