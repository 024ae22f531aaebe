using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Protos.Etcdserverpb;
using Akka.Actor;

namespace ActorEtcd.Host.Tools.GrpcProxy;

/// <summary>
/// Routes watches to one actor per request and credentials, created for the first watch and stopped after the last. Clients with
/// different credentials share nothing, so the cluster checks each one's rights for as long as it watches.
/// <code>
/// JoinWatch, LeaveWatch      adds or removes the watch and forwards the message, in order
/// RejoinWatch, AskProgress   forwarded; ignored if the range actor has stopped
/// Terminated                 removes a failed range actor and fails its watches; the next watch creates a new one
/// </code>
/// </summary>
internal sealed class ProxyWatchHubActor : UntypedActor
{
    private readonly Func<Props> _range;
    private readonly Dictionary<Sharing, Entry> _ranges = [];

    public ProxyWatchHubActor(Func<Props> range)
    {
        _range = range;
    }

    public static Props Props(Func<Props> range) => Akka.Actor.Props.Create(() => new ProxyWatchHubActor(range));

    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(static _ => Directive.Stop);

    // The range actors stop too, but not all of them know all their watches.
    protected override void PreRestart(Exception reason, object message)
    {
        (message as JoinWatch)?.Watcher.Outbox.Fail(EtcdErrors.Stopped);
        foreach (var entry in _ranges.Values)
        {
            entry.Fail();
        }

        base.PreRestart(reason, message);
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case JoinWatch join: Join(join); break;
            case RejoinWatch rejoin: Find(rejoin.Watcher)?.Actor.Tell(rejoin); break;
            case LeaveWatch leave: Leave(leave); break;
            case AskProgress ask: Find(ask.Watcher)?.Actor.Tell(ask); break;
            case Terminated terminated: Forget(terminated.ActorRef); break;
            default: Unhandled(message); break;
        }
    }

    private static Sharing KeyOf(ProxyWatcher watcher)
        => new(watcher.Upstream, watcher.Context.Identity, watcher.Context.RequiresLeader);

    private Entry? Find(ProxyWatcher watcher) => _ranges.GetValueOrDefault(KeyOf(watcher));

    private void Join(JoinWatch join)
    {
        if (Find(join.Watcher) is not { } entry)
        {
            entry = new Entry(Context.ActorOf(_range()));
            Context.Watch(entry.Actor);
            _ranges.Add(KeyOf(join.Watcher), entry);
        }

        entry.Watchers.Add(join.Watcher);
        entry.Actor.Tell(join);
    }

    private void Leave(LeaveWatch leave)
    {
        if (Find(leave.Watcher) is not { } entry || !entry.Watchers.Remove(leave.Watcher))
        {
            return;
        }

        entry.Actor.Tell(leave);
        if (entry.Watchers.Count == 0)
        {
            _ranges.Remove(KeyOf(leave.Watcher));
            Context.Unwatch(entry.Actor);
            entry.Actor.Tell(PoisonPill.Instance);
        }
    }

    private void Forget(IActorRef ended)
    {
        foreach (var (keys, entry) in _ranges.Where(range => range.Value.Actor.Equals(ended)).ToArray())
        {
            _ranges.Remove(keys);

            // The actor never saw those that joined after its failure.
            entry.Fail();
        }
    }

    /// <param name="RequiresLeader">Only such an upstream watch leaves an isolated member.</param>
    private readonly record struct Sharing(WatchCreateRequest Request, string Identity, bool RequiresLeader);

    private sealed class Entry(IActorRef actor)
    {
        public IActorRef Actor => actor;

        public HashSet<ProxyWatcher> Watchers { get; } = [];

        public void Fail()
        {
            foreach (var watcher in Watchers)
            {
                watcher.Outbox.Fail(EtcdErrors.Stopped);
            }
        }
    }
}
