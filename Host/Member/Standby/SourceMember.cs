using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Actoretcdpb;
using ActorEtcd.Host.Protos.Etcdserverpb;
using Google.Protobuf;

namespace ActorEtcd.Host.Member.Standby;

/// <summary>
/// A connection to one member of the source that has just served a linearizable read. etcd serves lease lists, hashes and snapshots from
/// the member's local state, which is only current after such a read. Calls fail with <see cref="GrpcCallException"/>.
/// </summary>
internal sealed class SourceMember(ISourceConnection connection)
{
    public static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);

    /// <summary>The lowest key. As the end of a range it means all keys.</summary>
    public static readonly ByteString FirstKey = ByteString.CopyFrom(0);

    /// <summary>The header of the linearizable read.</summary>
    public ResponseHeader Header { get; private set; } = new();

    /// <summary>Runs the work once, or again with a new token if its own has expired. After a transient failure, the client moves to another endpoint.</summary>
    /// <exception cref="ClientRpcException">The source failed.</exception>
    public static async Task<T> AttemptAsync<T>(ISourceClient client, Func<SourceMember, Task<T>> work, CancellationToken cancellationToken)
    {
        try
        {
            return await client.AttemptAsync(ProbedAsync, cancellationToken).ConfigureAwait(false);
        }
        catch (ClientRpcException refusal) when (client.NeedsNewToken(refusal.Detail))
        {
            return await client.AttemptAsync(ProbedAsync, cancellationToken).ConfigureAwait(false);
        }

        async Task<T> ProbedAsync(ISourceConnection connection)
        {
            var source = new SourceMember(connection);
            source.Header = (await source.CallAsync(EtcdMethods.Range, Probe()).ConfigureAwait(false)).Header ?? new();
            return await work(source).ConfigureAwait(false);
        }
    }

    /// <summary>A read that costs the source next to nothing.</summary>
    public static RangeRequest Probe() => new() { Key = FirstKey, CountOnly = true };

    /// <summary>Whether a standby status was refused because the cluster has none: etcd lacks the RPC, and others never were a standby.</summary>
    public static bool DeniesStandby(StatusCode code, string detail)
        => code == StatusCode.Unimplemented || AuthStatusSupport.IsOfActorEtcd(detail);

    public static bool IsActiveStandby(StandbyStatusResponse status) => status.Phase is not ("promoted" or "detached");

    /// <summary>The next response of a watch, which never ends in order.</summary>
    public static async Task<WatchResponse> ReadAsync(ISourceStream<WatchResponse> watch)
        => await watch.TryReadAsync().ConfigureAwait(false) is (true, var response)
            ? response
            : throw new GrpcCallException(StatusCode.Unknown, "the server closed the stream");

    public Task<TResponse> CallAsync<TRequest, TResponse>(GrpcMethod<TRequest, TResponse> method, TRequest request, TimeSpan? timeout = null)
        => connection.CallAsync(method, request, timeout ?? CallTimeout);

    /// <returns>Null if it does not say, as behind a proxy that refuses the call.</returns>
    public async Task<bool?> IsStandbyAsync()
    {
        try
        {
            return IsActiveStandby(await CallAsync(StandbyMethods.Status, new()).ConfigureAwait(false));
        }
        catch (GrpcCallException refusal)
        {
            return DeniesStandby(refusal.Code, refusal.Detail) ? false : null;
        }
    }

    /// <summary>The same member, without the token.</summary>
    public SourceMember Anonymous() => new(connection.Anonymous()) { Header = Header };

    public Task<ISourceStream<SnapshotResponse>> SnapshotAsync() => connection.OpenAsync(EtcdMethods.Snapshot, new SnapshotRequest(), isDuplex: false, timeout: null);

    public Task<ISourceStream<WatchResponse>> WatchAsync(WatchCreateRequest request, TimeSpan? timeout = null)
        => connection.OpenAsync(EtcdMethods.Watch, new WatchRequest { CreateRequest = request }, isDuplex: true, timeout);
}
