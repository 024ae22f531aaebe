using System.Collections.Concurrent;
using System.Collections.Immutable;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Protos.Etcdserverpb;

namespace ActorEtcd.Host.Client.EtcdClient;

/// <summary>
/// Runs watches over one stream. A broken stream is reopened, on another endpoint if necessary, and each watch resumes after its last
/// event, with none lost or repeated.
/// </summary>
/// <remarks>
/// The server chooses the ids, because etcd's gRPC proxy ignores a client's choice. That proxy also confirms watches in
/// any order, so only one awaits its confirmation at a time.
/// </remarks>
internal sealed class WatchSession : IDisposable
{
    private readonly SemaphoreSlim _writing = new(1);
    private readonly ConcurrentQueue<Watch> _unconfirmed = [];

    /// <summary>The watches of the current stream by their ids. Only the reader uses it.</summary>
    private readonly Dictionary<long, Watch> _confirmed = [];
    private volatile ImmutableList<Watch> _watches = [];
    private DuplexCall<WatchRequest, WatchResponse>? _call;

    /// <summary>How many of the watches have had their turn on the current stream.</summary>
    private int _requested;
    private int _ended;
    private int _progressRequests;
    private Task? _running;

    /// <summary>More than one may mix the watches up, so they must then share a handler and never resume.</summary>
    public int UnconfirmedMax { get; init; } = 1;

    /// <summary>Called whenever the server has confirmed or refused a watch.</summary>
    public Action? Confirmed { get; init; }

    /// <summary>Whether the response is a progress notification.</summary>
    public static bool IsProgress(WatchResponse response)
        => response is { Events.Count: 0, Canceled: false, Created: false, CompactRevision: 0, Header.Revision: not 0 };

    /// <summary>The revision at which a watch resumes after a whole response.</summary>
    /// <remarks>Progress of the whole stream does not count, because etcd may send it ahead of events.</remarks>
    public static long NextAfter(WatchResponse response, long next) => response switch
    {
        { Events: [.., var last] } => Math.Max(next, last.Kv.ModRevision + 1),
        { WatchId: >= 0 } when IsProgress(response) => Math.Max(next, response.Header.Revision + 1),
        _ => next,
    };

    /// <summary>Why the server cancelled a watch.</summary>
    public static string ReasonOf(WatchResponse response)
    {
        if (response.CompactRevision != 0)
        {
            return "etcdserver: mvcc: required revision has been compacted";
        }

        return response.CancelReason.Length > 0
            ? new ClientRpcException(StatusCode.FailedPrecondition, response.CancelReason).Message
            : "etcdserver: mvcc: required revision is a future revision";
    }

    /// <summary>Starts a watch. Its responses after the first are passed to <paramref name="handle"/> in order.</summary>
    public Task AddAsync(WatchCreateRequest request, Func<WatchResponse, Task> handle)
        => ChangeAsync(() => _watches = _watches.Add(new Watch(request, handle)));

    /// <summary>Asks for a progress notification, once the watches that were added before it exist.</summary>
    public Task RequestProgressAsync() => ChangeAsync(() => _progressRequests += _watches.IsEmpty ? 0 : 1);

    public void Dispose() => _writing.Dispose();

    /// <summary>Starts the session in the background. Call it once.</summary>
    public void Start(ClusterClient client, CancellationToken cancel, Action<Exception> onFailure)
    {
        _running ??= RunAsync(client, cancel).ContinueWith(
            run => onFailure(run.Exception!.InnerException!),
            cancel,
            TaskContinuationOptions.OnlyOnFaulted,
            TaskScheduler.Default);
    }

    /// <summary>Runs until no watch is left or <paramref name="cancel"/> is cancelled.</summary>
    public async Task RunAsync(ClusterClient client, CancellationToken cancel)
    {
        try
        {
            await ClusterClient.RetryAsync(() => client.AttemptAsync(StreamAsync, isIdempotent: true, cancel), cancel).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (cancel.IsCancellationRequested)
        {
            // The caller ended the watches.
        }

        async Task<bool> StreamAsync(GrpcChannel channel, IReadOnlyList<KeyValuePair<string, string>>? metadata)
        {
            using var leave = CancellationTokenSource.CreateLinkedTokenSource(cancel, client.AbandonmentOf(channel));
            try
            {
                await RunOnAsync(channel, leave.Token, metadata, client.NeedsNewToken).ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (leave.IsCancellationRequested)
            {
                // The same as a cancellation between two responses.
            }

            return leave.IsCancellationRequested && !cancel.IsCancellationRequested
                ? throw new GrpcCallException(StatusCode.Unavailable, "the client has moved to another endpoint")
                : true;
        }
    }

    /// <summary>Like <see cref="RunAsync"/>, on one stream. After a failure, a further call resumes.</summary>
    /// <param name="needsNewToken">Whether a watch that was cancelled for this reason can resume after a login.</param>
    /// <exception cref="GrpcCallException">The stream broke.</exception>
    public async Task RunOnAsync(
        GrpcChannel channel,
        CancellationToken cancel,
        IReadOnlyList<KeyValuePair<string, string>>? metadata = null,
        Predicate<string>? needsNewToken = null)
    {
        cancel.ThrowIfCancellationRequested();
        var call = channel.Duplex(EtcdMethods.Watch, null, CancellationToken.None, metadata);
        await using var closing = call.ConfigureAwait(false);

        // Each wait for a lock ends its watch by cancellation, for which an exception would be too costly.
        using var stopping = cancel.UnsafeRegister(_ => call.End(), state: null);
        try
        {
            await ChangeAsync(() => Begin(call)).ConfigureAwait(false);
            await ReadAsync(call, needsNewToken, cancel).ConfigureAwait(false);
        }
        finally
        {
            _call = null;
        }
    }

    /// <summary>Changes the session, and sends the requests that are then due.</summary>
    private async Task ChangeAsync(Action change)
    {
        await _writing.WaitAsync().ConfigureAwait(false);
        try
        {
            change();
            while (_call is { } call && _unconfirmed.Count < UnconfirmedMax && TakeRequest() is { } request)
            {
                await call.WriteAsync(request).ConfigureAwait(false);
            }
        }
        catch (GrpcCallException)
        {
            // The reader sees the failure and recreates all watches.
        }
        finally
        {
            _writing.Release();
        }
    }

    private WatchRequest? TakeRequest()
    {
        while (_requested < _watches.Count)
        {
            if (_watches[_requested++] is { IsOver: false } next)
            {
                _unconfirmed.Enqueue(next);
                return new WatchRequest { CreateRequest = next.Request() };
            }
        }

        if (_progressRequests == 0)
        {
            return null;
        }

        _progressRequests--;
        return new WatchRequest { ProgressRequest = new WatchProgressRequest() };
    }

    private void Begin(DuplexCall<WatchRequest, WatchResponse> call)
    {
        _watches.ForEach(static watch => watch.Id = null);
        _unconfirmed.Clear();
        _confirmed.Clear();
        (_call, _requested) = (call, 0);
    }

    private async Task ReadAsync(
        DuplexCall<WatchRequest, WatchResponse> call, Predicate<string>? needsNewToken, CancellationToken cancel)
    {
        while (_ended < _watches.Count)
        {
            var (isOpen, response) = await call.TryReadAsync(CancellationToken.None).ConfigureAwait(false);
            if (cancel.IsCancellationRequested)
            {
                return;
            }

            if (!isOpen)
            {
                throw new GrpcCallException(StatusCode.Unknown, "the server closed the stream");
            }

            if (response.Canceled && needsNewToken?.Invoke(response.CancelReason) == true)
            {
                // The token belongs to the stream, so all watches resume on a new one.
                throw new GrpcCallException(StatusCode.Unauthenticated, response.CancelReason);
            }

            if (response.Created && _unconfirmed.TryPeek(out var created))
            {
                (created.Id, _confirmed[response.WatchId]) = (response.WatchId, created);
                await DeliverAsync(created, response).ConfigureAwait(false);
                await ChangeAsync(() => _unconfirmed.TryDequeue(out _)).ConfigureAwait(false);
                Confirmed?.Invoke();
            }
            else if (response.WatchId < 0)
            {
                await DeliverToAllAsync(response).ConfigureAwait(false);
            }
            else if (_confirmed.GetValueOrDefault(response.WatchId) is { IsOver: false } watch)
            {
                await DeliverAsync(watch, response).ConfigureAwait(false);
            }
        }
    }

    private async Task DeliverToAllAsync(WatchResponse response)
    {
        foreach (var watch in _watches.Where(watch => watch.IsMeantBy(response)))
        {
            await DeliverAsync(watch, response).ConfigureAwait(false);
        }
    }

    private Task DeliverAsync(Watch watch, WatchResponse response)
    {
        _ended += response.Canceled ? 1 : 0;
        return watch.HandleAsync(response);
    }

    /// <summary>One watch, and the revision at which it resumes.</summary>
    internal sealed class Watch(WatchCreateRequest request, Func<WatchResponse, Task> handle)
    {
        private long _next = request.StartRevision;
        private WatchResponse? _fragments;

        /// <summary>Null until the current stream has confirmed the watch.</summary>
        public long? Id { get; set; }

        public bool IsOver { get; private set; }

        /// <summary>A response without an id is for all watches that the server knew when it was sent.</summary>
        public bool IsMeantBy(WatchResponse response)
            => !IsOver && Id is { } id && (id == response.WatchId || response.WatchId < 0);

        public WatchCreateRequest Request()
        {
            _fragments = null;
            return new WatchCreateRequest(request) { StartRevision = _next };
        }

        public async Task HandleAsync(WatchResponse response)
        {
            if (response.Canceled)
            {
                // The fragments so far may hold only part of a revision.
                IsOver = true;
                _fragments = null;
            }
            else if (response.Created)
            {
                // Records the start revision, so that no event is lost if the stream breaks immediately.
                _next = _next == 0 ? response.Header.Revision + 1 : _next;
                return;
            }

            if (response.Fragment || _fragments != null)
            {
                _fragments ??= new WatchResponse { Header = response.Header, WatchId = response.WatchId };
                _fragments.Events.Add(response.Events);
                if (response.Fragment)
                {
                    return;
                }

                (response, _fragments) = (_fragments, null);
            }

            _next = NextAfter(response, _next);
            await handle(response).ConfigureAwait(false);
        }
    }
}
