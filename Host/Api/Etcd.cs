using ActorEtcd.Concurrency;
using ActorEtcd.Host.Api;
using ActorEtcd.Host.Api.Backends;

#pragma warning disable IDE0130 // The namespace is part of a released name.
namespace ActorEtcd.Client;

/// <summary>
/// A store: a <see cref="RemoteEtcd"/>, or with the package ActorEtcd that of <c>Etcd.Get(system)</c>. It is
/// thread-safe, and requests wait until the store is ready. Keys and values are bytes; strings are encoded as UTF-8.
/// Failed requests throw <see cref="EtcdException"/>.
/// </summary>
public abstract partial class Etcd : ILiveHandle
{
    private readonly string _name;
    private BackendStore? _directStore;

    /// <param name="name">Tells the stores of a process apart in metrics and spans.</param>
    private protected Etcd(string name, IStoreFaults? faults) => (_name, Faults) = (name, faults);

    /// <summary>Whether the store can serve requests, and the reason if not.</summary>
    /// <remarks>A remote cluster is probed every two seconds, and less often while the client is idle.</remarks>
    public EtcdHealth Health => Backend.Health;

    internal IStoreSpace Space => Backend;

    /// <summary>How long a request to a remote cluster may take; null for an embedded node.</summary>
    internal TimeSpan? RemoteTimeout => (Backend as RemoteBackend)?.RequestTimeout;

    /// <summary>Null outside the test kit.</summary>
    internal IStoreFaults? Faults { get; }

    internal abstract IEtcdBackend Backend { get; }

    /// <summary>Cancelled when the store has stopped for good.</summary>
    private protected CancellationToken Terminated => _terminated.Token;

    /// <summary>Sends each request once, apart from the retries that the back end knows to be safe.</summary>
    private BackendStore DirectStore => _directStore ?? LazyInitializer.EnsureInitialized(
        ref _directStore, () => new BackendStore(Backend, new StoreTelemetry(_name, Backend), Faults));

    /// <summary>
    /// Restarts the node, whether it has failed or not, and waits until it serves, which takes a quorum. The data directory is
    /// inspected as at any start. Requests in flight may fail; new ones wait, and watches resume.
    /// </summary>
    /// <exception cref="NodeFailedException">The node failed to start.</exception>
    /// <exception cref="InvalidOperationException">
    /// The cluster is remote; or the node never started or a write to its log has failed, and the application must be restarted.
    /// </exception>
    public Task RestartAsync() => Backend is IEmbeddedBackend embedded ? embedded.RestartAsync() : Task.FromException(NotEmbedded(nameof(RestartAsync)));

    /// <inheritdoc cref="RestartAsync()"/>
    /// <param name="cancellationToken">Cancels the wait. A restart that has begun goes on.</param>
    public Task RestartAsync(CancellationToken cancellationToken) => cancellationToken.IsCancellationRequested
        ? Task.FromCanceled(cancellationToken)
        : RestartAsync().Observed().WaitAsync(cancellationToken);

    /// <summary>Waits until the embedded node has failed, which it may have already.</summary>
    /// <returns>The reason.</returns>
    /// <exception cref="InvalidOperationException">The cluster is remote.</exception>
    /// <exception cref="EtcdException"><see cref="EtcdError.Stopped"/>: the actor system has terminated.</exception>
    public Task<string> WaitForNodeFailureAsync(CancellationToken cancellationToken = default)
        => Backend is IEmbeddedBackend embedded
            ? embedded.FailureAsync().WaitAsync(cancellationToken)
            : Task.FromException<string>(NotEmbedded(nameof(WaitForNodeFailureAsync)));

    /// <summary>The health for background checks, which should not keep an idle client probing.</summary>
    internal static EtcdHealth KnownHealthOf(IEtcd etcd)
        => etcd is Etcd { Backend: RemoteBackend remote } ? remote.KnownHealth : etcd.Health;

    /// <summary>Completes when that health may have changed: at once, unless the cluster is remote.</summary>
    internal static Task NextHealthOf(IEtcd etcd)
        => etcd is Etcd { Backend: RemoteBackend remote } ? remote.NextProbe : Task.CompletedTask;

    /// <summary>Lists a range at the members of a remote cluster that may have no quorum; null if that fails.</summary>
    internal async Task<EtcdUpdate?> ListStaleAsync(EtcdRange range) => Backend is RemoteBackend remote
        && await remote.ReadStaleAsync(new() { Key = range.Start, RangeEnd = range.End }).ConfigureAwait(false)
            is { } read
        ? new(read.Revision, IsListing: true, [.. EntriesOf(read).Select(static entry => new EtcdEvent(false, entry))])
        : null;

    internal static InvalidOperationException NotEmbedded(string member)
        => new($"Etcd.{member} needs an embedded node, but the cluster is remote; use the other members of Etcd");

    private protected void Terminate() => _terminated.Cancel();

    private protected virtual EtcdHeldKey HandleOf(Session session, Claim claim) => new(session, claim);

    private protected virtual EtcdKeptLease HandleOf(Session session) => new(session);
}
