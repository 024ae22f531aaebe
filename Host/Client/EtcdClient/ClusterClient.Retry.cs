using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using Google.Protobuf;

namespace ActorEtcd.Host.Client.EtcdClient;

/// <summary>Calls of long-running programs, which survive outages, elections and expired tokens. The client must not be blocking.</summary>
internal sealed partial class ClusterClient
{
    /// <summary>A shorter attempt at the end of a timeout would only turn a certain outcome into an unknown one.</summary>
    private static readonly TimeSpan AttemptTimeoutMin = TimeSpan.FromSeconds(1);

    private readonly Lock _tokenGate = new();

    /// <summary>Calls in progress that cannot be repeated. Their connection stays open for them after a failover.</summary>
    private readonly ConcurrentDictionary<Task, GrpcChannel> _writes = new();
    private readonly ConditionalWeakTable<GrpcChannel, CancellationTokenSource> _abandoned = [];
    private Task _authenticating = Task.CompletedTask;
    private volatile bool _needsToken;
    private volatile bool _isUnreachable;

    /// <summary>Creates a client that connects and authenticates at its first attempt, so the cluster need not be running yet.</summary>
    public static ClusterClient Create(ClusterClientOptions options) => new(options) { _needsToken = options.User != null };

    /// <summary>Repeats an attempt while it fails transiently.</summary>
    public static async Task<T> RetryAsync<T>(Func<Task<T>> attempt, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                return await attempt().ConfigureAwait(false);
            }
            catch (ClientRpcException failure) when (failure.IsTransient)
            {
                await Task.Delay(ReconnectPause, cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>A unary call that is repeated while it fails transiently.</summary>
    /// <param name="isIdempotent">False: a call whose outcome is unknown fails instead.</param>
    /// <param name="timeout">The timeout of each attempt.</param>
    public Task<TResponse> RetryAsync<TRequest, TResponse>(
        GrpcMethod<TRequest, TResponse> method, TRequest request, bool isIdempotent, TimeSpan? timeout, CancellationToken cancellationToken)
        where TRequest : IMessage<TRequest>
    {
        CheckSize(request.CalculateSize());
        return RetryAsync(
            () => AttemptAsync(
                (channel, metadata) => channel.UnaryAsync(method, request, timeout, cancellationToken, metadata).AsTask(), isIdempotent, cancellationToken),
            cancellationToken);
    }

    /// <summary>A unary call that is repeated while it fails transiently, until the timeout.</summary>
    /// <param name="isIdempotent">False: a call whose outcome is unknown fails instead.</param>
    /// <exception cref="ClientRpcException">
    /// The call failed. If the failure is transient, the time ran out, and a call that is not idempotent has had no effect.
    /// </exception>
    public async Task<TResponse> RetryWithinAsync<TRequest, TResponse>(
        GrpcMethod<TRequest, TResponse> method, TRequest request, bool isIdempotent, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var deadline = Deadline.After(timeout);

        // The timer ends only the waits between attempts. An attempt has a deadline of its own, so that its outcome is classified.
        // Most calls never wait, and need no timer.
        CancellationTokenSource? waiting = null;
        try
        {
            while (true)
            {
                try
                {
                    var isPrepared = waiting is null && !_needsToken && !_isUnreachable;
                    var channel = isPrepared && _channel is { TakesCalls: true } open
                        ? open
                        : await PrepareAsync(Waiting()).ConfigureAwait(false);
                    return await AttemptOnAsync(channel, Send, isIdempotent, cancellationToken).ConfigureAwait(false);
                }
                catch (ClientRpcException failure) when (failure.IsTransient)
                {
                    await Task.Delay(ReconnectPause, Waiting()).ConfigureAwait(false);
                }
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ClientRpcException(StatusCode.Unavailable, _lastFailure) { IsTransient = true };
        }
        finally
        {
            waiting?.Dispose();
        }

        CancellationToken Waiting()
        {
            if (waiting is null)
            {
                waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
                waiting.CancelAfter(deadline.Left!.Value);
            }

            return waiting.Token;
        }

        Task<TResponse> Send(GrpcChannel channel, IReadOnlyList<KeyValuePair<string, string>>? metadata)
        {
            var limit = deadline.Left > AttemptTimeoutMin ? deadline.Left : AttemptTimeoutMin;
            return channel.UnaryAsync(method, request, limit, cancellationToken, metadata).AsTask();
        }
    }

    /// <summary>Makes one attempt, at a member that has a leader. After a transient failure, the next uses another endpoint or token.</summary>
    /// <exception cref="ClientRpcException">The attempt failed.</exception>
    public async Task<T> AttemptAsync<T>(
        Func<GrpcChannel, IReadOnlyList<KeyValuePair<string, string>>?, Task<T>> call, bool isIdempotent, CancellationToken cancellationToken)
        => await AttemptOnAsync(await PrepareAsync(cancellationToken).ConfigureAwait(false), call, isIdempotent, cancellationToken).ConfigureAwait(false);

    /// <summary>Whether authenticating again fixes the error: the token expired, permissions changed, or auth has been enabled.</summary>
    public bool NeedsNewToken(string error) => _options.User != null && IsAboutToken(error);

    public static bool IsAboutToken(string error) => error.EndsWith(InvalidToken, StringComparison.Ordinal)
        || error.EndsWith(AuthRevisionOld, StringComparison.Ordinal)
        || error.EndsWith("etcdserver: user name is empty", StringComparison.Ordinal);

    /// <summary>Cancelled when the client has failed over, and keeps the connection only for its writes. Streams should leave it.</summary>
    public CancellationToken AbandonmentOf(GrpcChannel channel) => _abandoned.GetOrAdd(channel, static _ => new()).Token;

    // The request had no effect, and the next one gets the new revision, from a certificate or a login. A given token keeps its own.
    private bool LostToAuthChange(string error) => _options.Token == null && error.EndsWith(AuthRevisionOld, StringComparison.Ordinal);

    private async Task<T> AttemptOnAsync<T>(
        GrpcChannel channel,
        Func<GrpcChannel, IReadOnlyList<KeyValuePair<string, string>>?, Task<T>> call,
        bool isIdempotent,
        CancellationToken cancellationToken)
    {
        string? token = _token;
        Task<T>? attempt = null;
        try
        {
            attempt = call(channel, Metadata(requiresLeader: true, failsOver: Endpoints.Count > 1));
            if (!isIdempotent)
            {
                _writes[attempt] = channel;
            }

            return await attempt.ConfigureAwait(false);
        }
        catch (GrpcCallException failure)
        {
            cancellationToken.ThrowIfCancellationRequested();
            bool mayRepeat = RetryRule.MayRepeat(failure, isIdempotent);

            // Auth was enabled after the login: without a token, the server takes the name in a client certificate for the user.
            bool isAnonymous = token == null && _options.User != null && failure.Detail == "etcdserver: permission denied";
            if (isAnonymous || NeedsNewToken(failure.Detail))
            {
                mayRepeat = true;
                ExpireToken(token, failure.Detail);
            }
            else if (LostToAuthChange(failure.Detail))
            {
                mayRepeat = true;
                _lastFailure = failure.Detail;
            }
            else if (RetryRule.MayRepeat(failure, isIdempotent: true))
            {
                // Also after a write that is not repeated, so that the next call avoids this member.
                await ForgetAsync(channel, failure.Detail).ConfigureAwait(false);
                if (CallOutcomes.IsOfContext(failure.Code) && MayBeStale(token))
                {
                    // No call waits for this login: the cause is more often an election, in which a login can hang.
                    _ = RenewTokenAsync(isPrecaution: true).Observed();
                }
            }

            throw new ClientRpcException(failure.Code, failure.Detail) { IsTransient = mayRepeat };
        }
        finally
        {
            if (!isIdempotent && attempt != null)
            {
                _writes.TryRemove(attempt, out _);
            }
        }
    }

    // etcd holds a request until it has applied the index in its token, which a wiped or restored one may never do.
    private bool MayBeStale(string? token) => token != null && token == _token && _options.User != null && !_isDisposed;

    private void ExpireToken(string? refused, string why)
    {
        _lastFailure = why;
        if (refused == _token)
        {
            _needsToken = true;
        }
    }

    // Concurrent calls share one login, because each costs the server a password hash.
    private Task RenewTokenAsync(bool isPrecaution = false)
    {
        lock (_tokenGate)
        {
            bool isWanted = _needsToken || isPrecaution;
            return isWanted && _authenticating.IsCompleted ? _authenticating = LogInAsync() : _authenticating;
        }

        async Task LogInAsync()
        {
            await AuthenticateAsync().ConfigureAwait(false);
            _needsToken = false;
        }
    }

    private async Task CloseAfterWritesAsync(GrpcChannel channel)
    {
        if (!_writes.IsEmpty)
        {
            await _abandoned.GetOrAdd(channel, static _ => new()).CancelAsync().ConfigureAwait(false);
            await Task.WhenAll(_writes.Where(write => write.Value == channel).Select(static write => write.Key))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        await channel.DisposeAsync().ConfigureAwait(false);
    }

    private async Task<GrpcChannel> PrepareAsync(CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        try
        {
            GrpcChannel channel;
            do
            {
                if (_needsToken)
                {
                    await RenewTokenAsync().Observed().WaitAsync(cancellationToken).ConfigureAwait(false);
                }

                channel = await ChannelAsync(default, cancellationToken).ConfigureAwait(false);
            }
            while (_needsToken);

            _isUnreachable = false;
            return channel;
        }
        catch (ClientRpcException failure) when (CallOutcomes.IsRefusedForNow(failure.Detail)
            || CallOutcomes.IsInterrupted(failure.Code, failure.Detail))
        {
            _isUnreachable = true;
            if (_needsToken && _channel is { } silent)
            {
                await ForgetAsync(silent, failure.Detail).ConfigureAwait(false);
            }

            throw new ClientRpcException(failure.Code, failure.Detail) { IsTransient = true, Cause = failure.Cause };
        }
    }
}
