using ActorEtcd.Client;
using ActorEtcd.Host.Api.Backends;
using ActorEtcd.Host.Member.Hosting.Downing;
using Akka.Actor;
using Akka.Cluster;
using Akka.Event;

namespace ActorEtcd.Host.Member.Hosting.Clustering;

/// <summary>
/// Makes an instance's membership in the Akka cluster follow its store.
/// <code>
/// Serving          the store has responded to a linearizable read: register
/// Register         tell the others, through the store, that this instance reads their records
/// Downed           the resolver of another instance has downed this one
/// EtcdNodeFailed   hand over shards and singletons, and shut down
/// </code>
/// </summary>
internal sealed class ClusterMembershipActor(DownedInstances downed, bool leavesWhenNodeFails)
    : UntypedActor, IWithTimers
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RegisterInterval = TimeSpan.FromHours(6);

    private readonly ILoggingAdapter _log = Logging.GetLogger(Context.System, "etcd");
    private readonly Cluster _cluster = Cluster.Get(Context.System);
    private readonly Etcd _etcd = Etcd.Get(Context.System);
    private bool _hasServed;

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(EtcdNodeFailed));
        if (_etcd.Node.Exception?.InnerException is NodeFailedException failure)
        {
            Self.Tell(new EtcdNodeFailed(failure.Message));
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
            case EtcdNodeFailed when leavesWhenNodeFails:
                _log.Error("this instance leaves the Akka cluster and shuts down, because its node has failed");
                _ = CoordinatedShutdown.Get(Context.System).Run(CoordinatedShutdown.ClusterLeavingReason.Instance);
                break;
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

    private closed record Signal : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record Follow : Signal;

    private sealed record Register : Signal;

    private sealed record RegisterLater(TimeSpan Pause) : Signal;

    private sealed record Serving : Signal;

    private sealed record Downed : Signal;

    private sealed record Refused(string Reason) : Signal;
}
