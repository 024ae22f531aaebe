using System.Collections.Immutable;
using ActorEtcd.Client;
using ActorEtcd.Host.Api.Backends;
using ActorEtcd.Host.Client.Retry;
using ActorEtcd.Host.Member.Api;
using ActorEtcd.Host.Member.Hosting.Downing;
using Akka;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;
using AkkaMember = Akka.Cluster.Member;

namespace ActorEtcd.Host.Member.Hosting.Formation;

/// <summary>
/// Joins or forms the Akka cluster, and stops this instance if it is in a second one.
/// <code>
/// Changed    update the copy of the entries; the first listing shows that the store serves, and starts the steps
/// Tick       look at this instance's node
/// Looked     take the next step
/// Finished   act on the step's outcome, and join
/// </code>
/// </summary>
internal sealed class FormationActor(FormationSettings settings) : UntypedActor, IWithTimers
{
    /// <summary>More than one, because the oldest may have left without all instances knowing it yet.</summary>
    private const int OldestCount = 3;

    private static readonly TimeSpan StepPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan DeletionTimeout = TimeSpan.FromSeconds(1);

    private readonly ILoggingAdapter _log = Logging.GetLogger(Context.System, "etcd");
    private readonly LogBackoff _warnings = new(TimeProvider.System);
    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly Etcd _etcd = Etcd.Get(Context.System);
    private readonly InstanceRecords _records = new(Etcd.Get(Context.System), settings.Prefix);
    private readonly FormationDecision _decision = new(
        isFirstSeed: settings.SeedNodes.FirstOrDefault() == Cluster.Get(Context.System).SelfAddress,
        patience: (int)Math.Ceiling(settings.Patience / StepPause));

    private bool _hasServed;
    private bool _mayJoin;
    private Address[] _contacts = [];

    public ITimerScheduler Timers { get; set; } = null!;

    private bool HasJoined => _cluster.State.Members.Any(IsSelf);

    protected override void PreStart()
    {
        // By this phase the singletons have stopped, and the node still runs.
        var shutdown = CoordinatedShutdown.Get(Context.System);
        shutdown.AddTask(CoordinatedShutdown.PhaseBeforeActorSystemTerminate, "etcd-delete-entry", async () =>
        {
            // The entry of a voter that has yielded tells the others not to count on it.
            if (shutdown.ShutdownReason is not CoordinatedShutdown.ClusterDowningReason)
            {
                Task deletion = _etcd.DeleteAsync(settings.Entry.Key).Observed();
                await deletion.WaitAsync(DeletionTimeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            return Done.Instance;
        });
        Self.Tell(new Follow());
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Signal when _cluster.IsTerminated:
                break;
            case Follow:
                _ = FollowAsync(Self);
                break;
            case Changed changed:
                _records.Apply(changed.Update);
                StartSteps();
                break;
            case NotFollowing ended:
                OnNotFollowing(ended.Failure);
                break;
            case Tick:
                _ = LookAsync(Self);
                break;
            case Looked looked:
                var now = Context.System.Scheduler.MonotonicClock;
                var step = _decision.Next(ViewOf(looked.Node), _records.Entries, now);
                _ = RunAsync(Self, step, step is null ? null : _records.TransactionOf(step));
                break;
            case Finished finished:
                OnFinished(finished.Step, finished.Succeeded, finished.Failure);
                break;
        }
    }

    /// <summary>The store has responded, but is full or read-only, or denies access.</summary>
    private static bool IsRefusal(Exception? failure) => failure is EtcdException && !BackendStore.IsTransient(failure);

    private static string NameOf(AkkaMember member) => DownedInstances.NameOf(member.UniqueAddress);

    private bool IsSelf(AkkaMember member) => member.UniqueAddress == _cluster.SelfUniqueAddress;

    private void StartSteps()
    {
        if (!_hasServed)
        {
            _hasServed = true;
            Self.Tell(new Tick());
        }
    }

    private void OnNotFollowing(Exception failure)
    {
        Warn(failure);
        Timers.StartSingleTimer(nameof(Follow), new Follow(), RetryPause);

        // A user that may not read these keys joins as Akka does.
        if (failure is EtcdException { Error: EtcdError.PermissionDenied })
        {
            StartSteps();
        }
    }

    private InstanceView ViewOf(EtcdNode? node)
    {
        var state = _cluster.State;
        List<AkkaMember> up = [.. state.Members.Where(static member => member.Status == MemberStatus.Up)];
        var entry = settings.Entry with
        {
            Stage = state.Members.FirstOrDefault(IsSelf)?.Status switch
            {
                null => InstanceStage.Waiting,
                MemberStatus.Joining or MemberStatus.WeaklyUp => InstanceStage.Joining,
                MemberStatus.Up => InstanceStage.Up,
                _ => InstanceStage.Stopping,
            },
            Oldest = [.. up.Order(AkkaMember.AgeOrdering).Take(OldestCount).Select(NameOf)],
            Size = up.Except(state.Unreachable).Count(),
            Seen = _records.Revision,
        };
        var view = new InstanceView(entry, [.. state.Members.Select(NameOf)]);
        ImmutableHashSet<MemberId> voters = [.. node?.Members.Voters.Select(static voter => voter.Id) ?? []];
        return node is null || !voters.Contains(node.Settings.Raft.Id) ? view : view with
        {
            Entry = entry with { Voter = node.Settings.Raft.Id },
            Voters = node.Pair.Current.IsProtected ? [] : voters,
            Peers = [.. node.Settings.Reachability.Current
                .Where(static peer => peer.Value.IsReachable).Select(static peer => peer.Key)],
        };
    }

    private void OnFinished(FormationStep? step, bool succeeded, Exception? failure)
    {
        if (failure is not null)
        {
            Warn(failure);
            if (!IsRefusal(failure))
            {
                _decision.OnOutage();
            }
        }

        switch (step)
        {
            case FormationStep.Claim when succeeded || IsRefusal(failure):
                _decision.OnClaimed();
                break;
            case FormationStep.Yield loss when succeeded:
                _log.Error("this instance downs itself, because {0} runs in another Akka cluster", loss.Winner.Name);
                _cluster.Down(_cluster.SelfAddress);
                return;
            case FormationStep.Write { Rival: { } rival, Entry.Stage: InstanceStage.Up }
                when _warnings.IsDue(rival.Name, nameof(InstanceStage.Up)):
                _log.Error(
                    "{0} runs in another Akka cluster; restart this instance, which stays only for the store's quorum",
                    rival.Name);
                break;
            case FormationStep.Write { Rival: { } holder, Entry.Stage: InstanceStage.Waiting }
                when _warnings.IsDue(holder.Name, nameof(InstanceStage.Waiting)):
                _log.Info("this instance forms no Akka cluster, but waits to join that of {0}", holder.Name);
                break;
            case FormationStep.Write { Rival: null, Silent: { } silent, Entry.Waited: > 3 and var waited }
                when _warnings.IsDue(nameof(FormationStep.Write.Silent), string.Empty):
                _log.Info(
                    "this instance forms an Akka cluster in {0:0} s, unless {1} responds; if that is gone, delete {2}",
                    (settings.Patience - (waited * StepPause)).TotalSeconds,
                    silent.Name,
                    silent.Key);
                break;
        }

        // A first seed node asks only the instances that have an entry.
        _mayJoin |= succeeded || IsRefusal(failure);
        Join();

        // All instances respond to each write of one that cannot join, which may go on for days.
        var isKeptWaiting = step is FormationStep.Write { Rival: not null, Entry.Stage: InstanceStage.Waiting };
        var pause = isKeptWaiting || (failure is not null && HasJoined) ? RetryPause : StepPause;
        Timers.StartSingleTimer(nameof(Tick), new Tick(), pause);
    }

    // Akka forms a cluster if this instance is first in the list and none of the others responds as a member.
    private void Join()
    {
        if (settings.SeedNodes.Length == 0 || !_mayJoin || HasJoined)
        {
            return;
        }

        var self = _cluster.SelfAddress;
        var listed = _decision.Responding.Select(static one => Address.TryParse(one.Address, out var at) ? at : null);
        var others = settings.SeedNodes.Union(listed.OfType<Address>()).Where(address => address != self);
        Address[] contacts = [.. _decision.HasClaimed ? others.Prepend(self) : others];
        if (contacts.Except(_contacts).Any() || contacts.Contains(self) != _contacts.Contains(self))
        {
            _cluster.JoinSeedNodes(_contacts = contacts);
        }
    }

    private void Warn(Exception failure)
    {
        if (!BackendStore.IsTransient(failure) && _warnings.IsDue(settings.Prefix, failure.Message))
        {
            _log.Warning(
                "WithEtcdClustering cannot prevent a second cluster until it can read and write {0}: {1}",
                settings.Prefix,
                failure.Message);
        }
    }

    // Ends with the actor system.
    private async Task FollowAsync(IActorRef self)
    {
        try
        {
            var entries = EtcdRange.Prefix(settings.Prefix);
            await foreach (var update in _etcd.ListAndWatchAsync(entries).ConfigureAwait(false))
            {
                self.Tell(new Changed(update));
            }
        }
        catch (Exception failure)
        {
            self.Tell(new NotFollowing(failure));
        }
    }

    private async Task LookAsync(IActorRef self)
    {
        try
        {
            self.Tell(new Looked(await _etcd.NodeIfEmbeddedAsync().ConfigureAwait(false)));
        }
        catch (Exception failure)
        {
            self.Tell(new Finished(Step: null, Succeeded: false, failure));
        }
    }

    private static async Task RunAsync(IActorRef self, FormationStep? step, EtcdTransaction? transaction)
    {
        try
        {
            var succeeded = transaction is null || (await transaction.CommitAsync().ConfigureAwait(false)).Succeeded;
            self.Tell(new Finished(step, succeeded, Failure: null));
        }
        catch (Exception failure)
        {
            self.Tell(new Finished(step, Succeeded: false, failure));
        }
    }

    private closed record Signal : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record Follow : Signal;

    private sealed record Changed(EtcdUpdate Update) : Signal;

    private sealed record NotFollowing(Exception Failure) : Signal;

    private sealed record Tick : Signal;

    private sealed record Looked(EtcdNode? Node) : Signal;

    private sealed record Finished(FormationStep? Step, bool Succeeded, Exception? Failure) : Signal;
}
