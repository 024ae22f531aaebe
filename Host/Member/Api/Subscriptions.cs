using System.Runtime.CompilerServices;
using ActorEtcd.Client;
using Akka.Actor;

namespace ActorEtcd.Host.Member.Api;

/// <summary>
/// The watches of actors. As in Akka's event stream, an actor has at most one for a topic, so it can subscribe at each
/// restart. Thread-safe.
/// </summary>
internal sealed class Subscriptions(ExtendedActorSystem system)
{
    /// <summary>For the stores that belong to no actor system.</summary>
    private static readonly ConditionalWeakTable<IEtcd, ConditionalWeakTable<ActorSystem, Subscriptions>> Others = [];

    private readonly Lock _gate = new();
    private readonly Dictionary<Topic, Handle> _current = [];

    /// <summary>
    /// Keeps a replaced watch's last message ahead of its successor's first. A full bounded mailbox blocks the sender,
    /// so each subscriber has a lock of its own, which is taken before the gate.
    /// </summary>
    private readonly ConditionalWeakTable<IActorRef, Lock> _sending = [];

    /// <summary>The same for all decorators of a store, because a restarted actor may get a new one.</summary>
    public static Subscriptions Of(IEtcd etcd, IActorRef subscriber) => etcd switch
    {
        ActorSystemEtcd own => own.Subscriptions,
        DelegatingEtcd decorator => Of(decorator.Inner, subscriber),
        _ => Others.GetOrAdd(etcd, static _ => []).GetOrAdd(
            ((IInternalActorRef)subscriber).Provider.Guardian.Underlying.System,
            static system => new((ExtendedActorSystem)system)),
    };

    /// <param name="events">The watch, which is enumerated only if the subscriber needs a new one.</param>
    /// <returns>The only handle that can now end the subscription.</returns>
    public IDisposable Add(
        IActorRef subscriber, EtcdRange range, EtcdWatchOptions options, IAsyncEnumerable<EtcdEvent> events)
    {
        // The caller may reuse its arrays.
        var topic = new Topic(subscriber, new(range.Start.ToArray(), range.End.ToArray()), options.WithPrevious);
        lock (_gate)
        {
            // Keeping the watch loses no change between the two calls.
            var forwarder = _current.GetValueOrDefault(topic)?.Forwarder;
            if (forwarder is null || options.FromRevision > 0)
            {
                forwarder?.Tell(PoisonPill.Instance);
                forwarder = system.SystemActorOf(Props.Create(() => new SubscriptionActor(this, topic, events)));
            }

            return _current[topic] = new Handle(this, topic, forwarder);
        }
    }

    /// <summary>Sends an event, unless the forwarder was replaced or disposed, which it learns only later.</summary>
    public void Deliver(Topic topic, IActorRef forwarder, EtcdEvent change)
    {
        lock (SendingTo(topic))
        {
            if (IsCurrent(topic, forwarder))
            {
                topic.Subscriber.Tell(change, forwarder);
            }
        }
    }

    /// <summary>Forgets a watch, so that the subscriber can react to the last message by watching again.</summary>
    public void End(Topic topic, IActorRef forwarder, EtcdWatchEnded last)
    {
        lock (SendingTo(topic))
        {
            if (Forget(topic, forwarder))
            {
                topic.Subscriber.Tell(last, forwarder);
            }
        }
    }

    /// <returns>False if the forwarder was already replaced or disposed.</returns>
    public bool Forget(Topic topic, IActorRef forwarder)
    {
        lock (_gate)
        {
            return IsCurrent(topic, forwarder) && _current.Remove(topic);
        }
    }

    private Lock SendingTo(Topic topic) => _sending.GetValue(topic.Subscriber, static _ => new Lock());

    private bool IsCurrent(Topic topic, IActorRef forwarder)
    {
        lock (_gate)
        {
            return forwarder.Equals(_current.GetValueOrDefault(topic)?.Forwarder);
        }
    }

    internal sealed record Topic(IActorRef Subscriber, EtcdRange Range, bool WithPrevious);

    private sealed class Handle(Subscriptions all, Topic topic, IActorRef forwarder) : IDisposable, IActorHandle
    {
        public IActorRef Forwarder => forwarder;

        public void Dispose()
        {
            lock (all._gate)
            {
                if (all._current.GetValueOrDefault(topic) == this)
                {
                    all._current.Remove(topic);
                    forwarder.Tell(PoisonPill.Instance);
                }
            }
        }
    }
}
