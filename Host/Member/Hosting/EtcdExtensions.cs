using Akka;
using Akka.Actor;
using Akka.Streams.Dsl;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>Operations that are built on <see cref="IEtcd"/>, and so pass through a decorator or a fake.</summary>
public static class EtcdExtensions
{
    /// <summary>Starts building a transaction, which is sent through <see cref="IEtcd.CommitAsync"/>.</summary>
    public static EtcdTransaction Transaction(this IEtcd etcd) => new(etcd, [], [], []);

    /// <inheritdoc cref="Etcd.Watch(Bytes, IActorRef, bool, EtcdWatchOptions?)"/>
    public static IDisposable Watch(this IEtcd etcd, Bytes key, IActorRef subscriber, bool prefix, EtcdWatchOptions? options = null)
        => etcd.Watch(prefix ? EtcdRange.Prefix(key) : EtcdRange.Key(key), subscriber, options);

    /// <summary>The updates of <see cref="Etcd.ListAndWatchAsync"/> as an Akka.Streams source.</summary>
    /// <remarks>Each materialization starts with a listing of its own. Backpressure pauses the watch, and cancellation ends it.</remarks>
    public static Source<EtcdUpdate, NotUsed> ListAndWatchSource(this IEtcd etcd, EtcdRange range)
        => Source.From(() => etcd.ListAndWatchAsync(range));
}
