using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using ActorEtcd.Apply;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Host.Client.GrpcClient;
using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Messages;
using Akka.Event;

namespace ActorEtcd.Host.Member.Standby;

/// <summary>
/// Follows the source. Every member polls its revision; the leader also copies its history, leases and users through the log, and compares
/// hashes. No state here is needed for safety: each command names the replicated state that it continues.
/// </summary>
/// <param name="client">For short calls. It stays the caller's.</param>
/// <param name="connect">Makes the clients for long calls.</param>
[SuppressMessage("Reliability", "CA1001", Justification = "A SemaphoreSlim whose wait handle is not used holds no resources.")]
internal sealed partial class StandbyFollower(
    IStandbyNode node,
    StandbySettings settings,
    ISourceClient client,
    Func<ClusterClientOptions, ISourceClient> connect,
    LagTracker lag,
    TimeProvider time,
    Action<LogLevel, string> log)
{
    private const string OtherCluster = "the source has cluster id";
    private const string Polling = "polling the source";

    /// <summary>A periodic job pauses this many times as long as it ran, which bounds its load on the source.</summary>
    private const int PauseFactor = 10;

    /// <summary>But no longer than this many intervals, because one slow run may have been a stall or a burst.</summary>
    private const int PauseIntervalsMax = 30;

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan SyncInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>After a failure that will not pass soon. A wrong password costs the source a hash each time.</summary>
    private static readonly TimeSpan SlowRetryInterval = TimeSpan.FromSeconds(5);

    /// <summary>The current failure of each job.</summary>
    private readonly ConcurrentDictionary<string, string> _failures = new();

    // A client closes its connection when a call on it times out, so long calls have clients of their own.
    private readonly ISourceClient _watchClient = connect(settings.ClientOptions() with { ResponseBytesMax = WholeResponseBytesMax });
    private readonly ISourceClient _bulkClient = connect(settings.ClientOptions());

    // Any other call would queue behind the data of a download, time out and so end it.
    private readonly ISourceClient _snapshotClient = connect(settings.ClientOptions());

    public string SourceError => _failures.GetValueOrDefault(Polling, string.Empty);

    public string FollowerError => string.Join("; ", _failures.Where(static job => job.Key != Polling).Select(static job => $"{job.Key}: {job.Value}").Order());

    /// <summary>The revision up to which this member is known to have the source's history; 0 if it has none, or another.</summary>
    public long FollowedRevision => node.View is { Standby.Phase: StandbyPhase.Following or StandbyPhase.Promoting } view ? view.Revision : 0;

    /// <summary>Runs until the cluster is promoted.</summary>
    /// <inheritdoc cref="RefuseOwnDataAsync"/>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        // Left behind by a crash.
        DeleteSnapshot();
        using var following = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var polling = RepeatAsync(Polling, PollAsync, PollInterval, isDue: null, following.Token);
        try
        {
            while (await IsStandbyAsync(cancellationToken).ConfigureAwait(false))
            {
                await (node.IsLeader ? LeadAsync(cancellationToken) : time.PauseAsync(Tick, cancellationToken)).ConfigureAwait(false);
            }
        }
        finally
        {
            following.Cancel();
            await polling.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _failures.Clear();
            await _watchClient.DisposeAsync().ConfigureAwait(false);
            await _bulkClient.DisposeAsync().ConfigureAwait(false);
            await _snapshotClient.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <exception cref="StartRefusedException">The cluster has data of its own, and so can never become a standby.</exception>
    public async Task RefuseOwnDataAsync(CancellationToken cancellationToken)
    {
        if (node.Standby is not null)
        {
            return;
        }

        // The first standby command precedes all data of the source, so this holds even while the log is still being replayed.
        var (view, state, _) = await node.CaptureStateAsync(cancellationToken).ConfigureAwait(false);
        if (state.Standby is null && !StandbyStore.IsBlank(view.Revision, state.Leases.Length, state.Auth, state.V2.Sum.Bytes))
        {
            throw new StartRefusedException(
                "--standby-of cannot take effect, because this cluster has data of its own. To make it a standby, start all its members with empty "
                + "data directories. To serve its data and accept writes, remove the flag");
        }
    }

    /// <summary>Reads the source's revision linearizably, and records its term if that has risen.</summary>
    public async Task<long> ReadSourceRevisionAsync(CancellationToken cancellationToken)
    {
        var header = await OnSourceAsync(client, static source => Task.FromResult(source.Header), cancellationToken).ConfigureAwait(false);
        await RecordTermAsync(header, cancellationToken).ConfigureAwait(false);
        return header.Revision;
    }

    /// <summary>Waits until this member has applied the source's revision.</summary>
    /// <exception cref="StandbyException">The cluster no longer follows the source.</exception>
    public async Task AwaitRevisionAsync(long revision, CancellationToken cancellationToken)
    {
        while (FollowedRevision < revision)
        {
            if (node.Standby is { IsFollowing: false } state)
            {
                throw new StandbyException(state.IsActive ? $"the standby has diverged: {state.Divergence}" : "the standby has been promoted or detached");
            }

            await time.PauseAsync(Tick / 10, cancellationToken).ConfigureAwait(false);
        }
    }

    private static string Describe(Exception failure) => failure switch
    {
        EtcdException { Error: EtcdError.NotCapable } => "every member of this cluster must be running and connected, on a release that supports standbys",
        EtcdException { Error: EtcdError.NoSpace } full => full.Reason ?? "a disk of this cluster is full",
        EtcdException { Error: EtcdError.RequestTooLarge } => "the source has a value that exceeds --max-request-bytes; raise it on every member",
        EtcdException own => $"this cluster: {EtcdErrors.Of(own.Error).Message}",
        _ when IsRefusedLogin(failure) => $"{failure.Message}; give --standby-user and --standby-password-file of a user with the root role",
        ClientRpcException { Cause: { } cause } => cause,
        _ => failure.Message,
    };

    // etcd words a failed login differently for a user without a password.
    private static bool IsRefusedLogin(Exception failure) => failure is ClientRpcException refusal
        && (refusal.Is(EtcdErrors.UserEmpty) || refusal.Is(EtcdErrors.PermissionDenied) || refusal.Message.Contains("authentication failed", StringComparison.Ordinal));

    private static ulong NewId() => (ulong)Random.Shared.NextInt64(1, long.MaxValue);

    private async Task<bool> IsStandbyAsync(CancellationToken cancellationToken)
    {
        if (node.Standby is { IsActive: false } ended)
        {
            log(
                LogLevel.InfoLevel,
                $"this cluster has been {(ended.IsDetached ? "detached" : "promoted")}; --standby-of has no effect and can be removed. "
                + "To make it a standby again, start all its members with empty data directories");
            return false;
        }

        await RefuseOwnDataAsync(cancellationToken).ConfigureAwait(false);
        return true;
    }

    private async Task LeadAsync(CancellationToken cancellationToken)
    {
        using var leading = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var token = leading.Token;
        (_mayResume, _isJustCompared) = (true, false);
        var jobs = Task.WhenAll(
            RepeatAsync(Following, FollowAsync, Tick, isDue: null, token),
            RepeatAsync("following compactions", FollowCompactionAsync, SyncInterval, () => _isContinuous, token),
            RepeatAsync("copying leases", FollowLeasesAsync, SyncInterval, () => _isContinuous && node.Standby is { Phase: StandbyPhase.Following }, token),
            RepeatAsync("copying quotas", limit => SyncQuotasAsync(attempt: 0, limit), SyncInterval, () => _isContinuous && node.Standby is { Phase: StandbyPhase.Following }, token),
            RepeatAsync("copying users", FollowUsersAsync, Tick, AreUsersDue, token),
            RepeatAsync("copying passwords", limit => SyncUsersAsync(fromSnapshot: true, limit), SlowRetryInterval, ArePasswordsDue, token),
            settings.CheckInterval > TimeSpan.Zero
                ? RepeatAsync("comparing hashes", CheckAsync, settings.CheckInterval, () => FollowedRevision > 0, token)
                : Task.CompletedTask);
        try
        {
            while (node.IsLeader && node.Standby is not { IsActive: false })
            {
                await RefuseOwnDataAsync(cancellationToken).ConfigureAwait(false);
                await time.PauseAsync(Tick, cancellationToken).ConfigureAwait(false);
            }
        }
        finally
        {
            leading.Cancel();
            await jobs.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <param name="isDue">Whether a periodic job may run now. Such a job pauses longer if it runs long. Null for one that always runs.</param>
    private async Task RepeatAsync(string job, Func<CancellationToken, Task> work, TimeSpan interval, Func<bool>? isDue, CancellationToken cancellationToken)
    {
        try
        {
            while (true)
            {
                var pause = Tick;
                if (isDue?.Invoke() == false)
                {
                    _failures.TryRemove(job, out _);
                }
                else
                {
                    pause = await RunOnceAsync(job, work, interval, isPaced: isDue is not null, cancellationToken).ConfigureAwait(false);
                }

                await time.PauseAsync(pause, cancellationToken).ConfigureAwait(false);
            }
        }
        finally
        {
            _failures.TryRemove(job, out _);
        }
    }

    /// <returns>The pause before the next run.</returns>
    private async Task<TimeSpan> RunOnceAsync(string job, Func<CancellationToken, Task> work, TimeSpan interval, bool isPaced, CancellationToken cancellationToken)
    {
        var start = time.GetTimestamp();
        try
        {
            await work(cancellationToken).ConfigureAwait(false);
            Recovered(job);
            return isPaced ? Paced(interval) : interval;
        }
        catch (EtcdException refusal) when (refusal.Error == EtcdError.StandbyConflict)
        {
            // The replicated state has moved on. The next run starts from it.
            return RetryInterval;
        }
        catch (Exception failure) when (!cancellationToken.IsCancellationRequested)
        {
            Failed(job, failure);
            return failure switch
            {
                ClientRpcException { IsTransient: true } or EtcdException { Error: not EtcdError.RequestTooLarge } => isPaced ? SyncInterval : RetryInterval,
                ClientRpcException => SlowRetryInterval,

                // It may have cost a download.
                _ => Paced(SlowRetryInterval),
            };
        }

        TimeSpan Paced(TimeSpan least) => TimeSpan.FromTicks(Math.Clamp(PauseFactor * time.GetElapsedTime(start).Ticks, least.Ticks, PauseIntervalsMax * least.Ticks));
    }

    private void Failed(string job, Exception failure)
    {
        var reason = Describe(failure);
        if (_failures.GetValueOrDefault(job) != reason)
        {
            _failures[job] = reason;
            log(LogLevel.WarningLevel, $"standby: {job} failed and is being retried: {reason}");
        }
    }

    private void Recovered(string job)
    {
        if (_failures.TryRemove(job, out _) && node.Standby is not { Phase: StandbyPhase.Diverged })
        {
            log(LogLevel.InfoLevel, $"standby: {job} works again");
        }
    }

    private async Task PollAsync(CancellationToken cancellationToken)
    {
        var sentAt = time.GetTimestamp();
        var header = await OnSourceAsync(client, static source => Task.FromResult(source.Header), cancellationToken).ConfigureAwait(false);
        lag.Polled(sentAt, header.Revision, FollowedRevision);
    }

    private Task RecordTermAsync(Protos.Etcdserverpb.ResponseHeader header, CancellationToken cancellationToken)
        => node.Standby is { IsFollowing: true } state && (long)header.RaftTerm > state.SourceTerm
            ? node.SubmitAsync(new StandbyRequest.Source(header.ClusterId, (long)header.RaftTerm), cancellationToken)
            : Task.CompletedTask;

    /// <summary>Runs the work on a member of the source, after checking that it is the right cluster and has not lost revisions.</summary>
    private Task<T> OnSourceAsync<T>(ISourceClient through, Func<SourceMember, Task<T>> work, CancellationToken cancellationToken)
    {
        // Read first: the source has committed every revision that is here before the call.
        var view = node.View;
        var (state, revision) = (view.Standby, view.Revision);
        return SourceMember.AttemptAsync(through, CheckedAsync, cancellationToken);

        async Task<T> CheckedAsync(SourceMember source)
        {
            var header = source.Header;
            if (node.Members.Find(new MemberId(header.MemberId)) is not null
                && OwnCluster.HasSent(node.Members, await source.CallAsync(EtcdMethods.MemberList, new()).ConfigureAwait(false)))
            {
                throw new StandbyException(OwnCluster.Refusal);
            }

            var reason = state is null || state.Phase == StandbyPhase.Loading ? null
                : header.ClusterId != state.SourceClusterId ? $"{OtherCluster} {header.ClusterId:x}, not {state.SourceClusterId:x}"
                : header.Revision < revision ? $"the source is at revision {header.Revision}, behind this cluster's {revision}; it was restored or has lost data"
                : null;
            if (reason is null)
            {
                return await work(source).ConfigureAwait(false);
            }

            // A wrong flag on another member must not stop the cluster.
            if (node.IsLeader)
            {
                await DivergeAsync(reason, cancellationToken).ConfigureAwait(false);
            }

            throw new StandbyException(reason);
        }
    }

    private async Task DivergeAsync(string reason, CancellationToken cancellationToken)
    {
        _mayResume = false;
        if (node.Standby is { IsFollowing: true })
        {
            await node.SubmitAsync(new StandbyRequest.Diverge(reason), cancellationToken).ConfigureAwait(false);
        }
    }
}
