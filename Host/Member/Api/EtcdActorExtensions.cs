using ActorEtcd.Host.Member.Api;
using ActorEtcd.Host.Member.Hosting.Downing;
using Akka;
using Akka.Actor;
using Akka.Configuration;
using Akka.Streams.Dsl;

#pragma warning disable IDE0130 // Applications import one namespace.
namespace ActorEtcd.Client;

/// <summary>What the store offers to applications with Akka.NET.</summary>
public static class EtcdActorExtensions
{
    extension(Etcd etcd)
    {
        /// <summary>
        /// Completes when the embedded node is ready. Faults with <see cref="NodeFailedException"/> if the node has
        /// failed, and with <see cref="InvalidOperationException"/> if the cluster is remote.
        /// </summary>
        public Task<EtcdNode> Node => etcd.Backend is EmbeddedBackend embedded
            ? embedded.Node
            : Task.FromException<EtcdNode>(Etcd.NotEmbedded("Node"));

        /// <summary>Null without <c>WithEtcdClustering</c>.</summary>
        internal DownedInstances? Downed => (etcd as ActorSystemEtcd)?.Downed;

        /// <summary>Returns the store of an actor system, and starts it at the first call.</summary>
        /// <exception cref="ConfigurationException">
        /// Neither or both of <c>akka.etcd.data-directory</c> and <c>akka.etcd.endpoints</c> are set, or a setting of
        /// the client is invalid.
        /// </exception>
        public static Etcd Get(ActorSystem system)
        {
            var store = ActorSystemEtcd.Of(system);
            _ = store.Backend;
            return store;
        }

        /// <summary>The back end for a node that its host starts in this actor system, such as a server's.</summary>
        internal static EmbeddedBackend HostedIn(ActorSystem system) => ActorSystemEtcd.Of(system).Embed();

        /// <summary>Like <c>Node</c>, but null if the cluster is remote.</summary>
        internal async Task<EtcdNode?> NodeIfEmbeddedAsync()
            => etcd.Backend is EmbeddedBackend embedded ? await embedded.Node.ConfigureAwait(false) : null;
    }

    /// <summary>Sends each change to an actor as an <see cref="EtcdEvent"/>, with the guarantees of <see cref="Etcd.WatchAsync"/>.</summary>
    /// <remarks>
    /// If the watch fails, for example after a compaction, the last message is an <see cref="EtcdWatchEnded"/>.
    /// A further call for the same actor, range and <see cref="EtcdWatchOptions.WithPrevious"/>, as after a restart,
    /// takes over the watch. With a start revision, it continues from there.
    /// </remarks>
    /// <param name="key">The key or prefix.</param>
    /// <param name="subscriber">The actor that receives the events. The watch ends when it stops.</param>
    /// <param name="prefix">Whether to watch all keys that start with <paramref name="key"/>.</param>
    /// <param name="options">The start revision, and whether events include the previous value.</param>
    /// <returns>The subscription. Disposing it ends the watch, unless a later call has taken that over.</returns>
    public static IDisposable Watch(
        this IEtcd etcd, Bytes key, IActorRef subscriber, bool prefix = false, EtcdWatchOptions? options = null)
        => etcd.Watch(prefix ? EtcdRange.Prefix(key) : EtcdRange.Key(key), subscriber, options);

    /// <inheritdoc cref="Watch(IEtcd, Bytes, IActorRef, bool, EtcdWatchOptions?)"/>
    public static IDisposable Watch(
        this IEtcd etcd, EtcdRange range, IActorRef subscriber, EtcdWatchOptions? options = null)
        => Subscriptions.Of(etcd, subscriber)
            .Add(subscriber, range, options ?? EtcdWatchOptions.Default, etcd.WatchAsync(range, options));

    /// <summary>The updates of <see cref="Etcd.ListAndWatchAsync"/> as an Akka.Streams source.</summary>
    /// <remarks>Each materialization starts with a listing of its own. Backpressure pauses the watch, and cancellation ends it.</remarks>
    public static Source<EtcdUpdate, NotUsed> ListAndWatchSource(this IEtcd etcd, EtcdRange range)
        => Source.From(() => etcd.ListAndWatchAsync(range));
}
