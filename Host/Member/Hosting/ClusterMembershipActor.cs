using ActorEtcd.Client;
using ActorEtcd.Host.Member.Api;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;

namespace ActorEtcd.Host.Member.Hosting;

/// <summary>
/// Makes an instance's membership in the Akka cluster follow its store.
/// <code>
/// Serving          the store has responded to a linearizable read: join the seed nodes, and register
/// FindCluster      as the first seed node, join the instances that are up, and form a cluster only if there is none
/// Register         tell the others, through the store, that this instance reads their records
/// Downed           the resolver of another instance has downed this one
/// MemberDowned     record it
/// EtcdNodeFailed   hand over shards and singletons, and shut down
/// </code>
/// </summary>
internal sealed class ClusterMembershipActor(DownedInstances downed, Address[] seeds, bool leavesWhenNodeFails)
    : UntypedActor, IWithTimers
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RegisterInterval = TimeSpan.FromHours(6);

    /// <summary>After a crash of all instances, the first seed node waits for this long.</summary>
    private static readonly TimeSpan UpTimeToLive = TimeSpan.FromSeconds(10);

    private readonly ILoggingAdapter _log = Logging.GetLogger(Context.System, "etcd");
    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly Etcd _etcd = Etcd.Get(Context.System);
    private bool _hasServed;
    private Address[] _contacts = [];

    public ITimerScheduler Timers { get; set; } = null!;

    /// <summary>Other deployments may share the store or a copy of it, but not the first seed node.</summary>
    private string UpPrefix => $"{downed.UpPrefix}{seeds[0].HostPort()}/";

    private bool HasJoined => _cluster.State.Members.Any(member => member.UniqueAddress == _cluster.SelfUniqueAddress);

    protected override void PreStart()
    {
        _cluster.Subscribe(Self, ClusterEvent.InitialStateAsEvents, typeof(ClusterEvent.MemberDowned));
        Context.System.EventStream.Subscribe(Self, typeof(EtcdNodeFailed));
        if (_etcd.Node.Exception?.InnerException is NodeFailedException failure)
        {
            Self.Tell(new EtcdNodeFailed(failure.Message));
        }

        if (seeds.Length > 0)
        {
            var (system, self) = (Context.System, _cluster.SelfAddress);
            var up = new SelfRegistration(_etcd, UpKeyOf(self), $"{self}", UpTimeToLive, TimeProvider.System);
            _cluster.RegisterOnMemberUp(() => up.Start(system));
        }

        Self.Tell(new Follow());
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Follow:
                _ = FollowAsync(Self);
                break;
            case Serving when !_hasServed:
                _hasServed = true;
                Self.Tell(new Register());
                if (seeds.FirstOrDefault() == _cluster.SelfAddress)
                {
                    Self.Tell(new FindCluster());
                }
                else if (seeds.Length > 0)
                {
                    _cluster.JoinSeedNodes(seeds);
                }

                break;
            case FindCluster when !HasJoined:
                _ = FindClusterAsync(Self);
                break;
            case Found found when !HasJoined:
                Join(found.Instances);
                break;
            case FindLater:
                Timers.StartSingleTimer(nameof(FindCluster), new FindCluster(), RetryPause);
                break;
            case Register:
                _ = RegisterAsync(Self);
                break;
            case RegisterLater later:
                Timers.StartSingleTimer(nameof(Register), new Register(), later.Pause);
                break;
            case Downed:
                _log.Warning("the split brain resolver of another instance has downed this one");
                _cluster.Down(_cluster.SelfAddress);
                break;
            case Refused refused:
                _log.Warning("WithEtcdClustering needs to read {0}, retrying: {1}", downed.OwnKey, refused.Reason);
                Timers.StartSingleTimer(nameof(Follow), new Follow(), RetryPause);
                break;
            case ClusterEvent.MemberDowned other:
                _ = downed.RecordAsync(other.Member.UniqueAddress);
                break;
            case EtcdNodeFailed when leavesWhenNodeFails:
                _log.Error("this instance leaves the Akka cluster and shuts down, because its node has failed");
                _ = CoordinatedShutdown.Get(Context.System).Run(CoordinatedShutdown.ClusterLeavingReason.Instance);
                break;
        }
    }

    private string UpKeyOf(Address instance) => $"{UpPrefix}{instance.HostPort()}";

    // Akka's first seed node forms a cluster of its own unless another seed node responds within seconds.
    private void Join(Address[] instances)
    {
        if (instances.Length == 0)
        {
            _cluster.JoinSeedNodes(seeds);
            return;
        }

        if (!instances.SequenceEqual(_contacts))
        {
            _cluster.JoinSeedNodes(_contacts = instances);
        }

        Self.Tell(new FindLater());
    }

    private async Task FindClusterAsync(IActorRef self)
    {
        try
        {
            var up = await _etcd.RangeAsync(EtcdRange.Prefix(UpPrefix)).ConfigureAwait(false);
            var addresses = up.Select(static entry => Address.Parse(entry.ToString()));
            self.Tell(new Found([.. addresses.Where(address => address != _cluster.SelfAddress)]));
        }
        catch (EtcdException refusal) when (refusal.Error == EtcdError.PermissionDenied)
        {
            // Release 0.6.0 needed only single keys, and joined without this one.
            _log.Warning("WithEtcdClustering cannot read {0}, so it may form a second cluster", UpPrefix);
            self.Tell(new Found([]));
        }
        catch (Exception failure)
        {
            _log.Warning("WithEtcdClustering needs to read {0}, retrying: {1}", UpPrefix, failure.Message);
            self.Tell(new FindLater());
        }
    }

    // Ends with the actor system.
    private async Task FollowAsync(IActorRef self)
    {
        try
        {
            await foreach (var update in _etcd.ListAndWatchAsync(downed.OwnKey).ConfigureAwait(false))
            {
                self.Tell(update.Events.IsEmpty ? new Serving() : new Downed());
            }
        }
        catch (Exception failure)
        {
            self.Tell(new Refused(failure.Message));
        }
    }

    private async Task RegisterAsync(IActorRef self)
    {
        try
        {
            await downed.RegisterAsReaderAsync().ConfigureAwait(false);
            self.Tell(new RegisterLater(RegisterInterval));
        }
        catch (Exception failure) when (BackendStore.IsTransient(failure) || DownedInstances.IsLackOfSpace(failure))
        {
            self.Tell(new RegisterLater(RetryPause));
        }
        catch (Exception refusal)
        {
            _log.Warning("WithEtcdClustering needs to write {0}: {1}", downed.OwnReaderKey, refusal.Message);
            self.Tell(new RegisterLater(RegisterInterval));
        }
    }

    private abstract record Signal : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record Follow : Signal;

    private sealed record FindCluster : Signal;

    private sealed record FindLater : Signal;

    private sealed record Found(Address[] Instances) : Signal;

    private sealed record Register : Signal;

    private sealed record RegisterLater(TimeSpan Pause) : Signal;

    private sealed record Serving : Signal;

    private sealed record Downed : Signal;

    private sealed record Refused(string Reason) : Signal;
}
