using ActorEtcd.Apply;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Member.Lifecycle;
using ActorEtcd.Messages;
using ActorEtcd.Problems;
using Akka.Event;
using static ActorEtcd.Host.Member.Standby.StandbyJobs;

namespace ActorEtcd.Host.Member.Standby;

/// <summary>
/// Follows the source. Every member polls its revision; the leader also copies its history, leases and users through the log, and compares
/// hashes. No state here is needed for safety: each command names the replicated state that it continues.
/// </summary>
internal sealed partial class StandbyFollower
{
    private readonly IStandbyNode _node;
    private readonly StandbySettings _settings;
    private readonly LagTracker _lag;
    private readonly TimeProvider _time;
    private readonly Action<LogLevel, string> _log;
    private readonly StandbyJobs _jobs;
    private readonly SourceCalls _calls;
    private readonly SnapshotFetcher _fetcher;

    // A client closes its connection when a call on it times out, so long calls have clients of their own.
    private readonly ISourceClient _watchClient;
    private readonly ISourceClient _bulkClient;

    // It is no probe, so that a source that is a standby itself waits for its own source.
    private readonly ISourceClient _readClient;

    // Any other call would queue behind the data of a download, time out and so end it.
    private readonly ISourceClient _snapshotClient;

    /// <param name="client">For short calls. It stays the caller's.</param>
    /// <param name="connect">Makes the clients for long calls.</param>
    public StandbyFollower(
        IStandbyNode node,
        StandbySettings settings,
        ISourceClient client,
        Func<ClusterClientOptions, ISourceClient> connect,
        LagTracker lag,
        TimeProvider time,
        Action<LogLevel, string> log)
    {
        (_node, _settings, _lag, _time, _log) = (node, settings, lag, time, log);
        _watchClient = connect(settings.ClientOptions() with { ResponseBytesMax = WholeResponseBytesMax });
        _bulkClient = connect(settings.ClientOptions());
        _snapshotClient = connect(settings.ClientOptions());
        _readClient = connect(settings.ClientOptions() with { IsProbe = false });
        _jobs = new StandbyJobs(node, time, log);
        _calls = new SourceCalls(node, client);
        _fetcher = new SnapshotFetcher(node, settings, _calls, _snapshotClient, time, log);
        Users = new UserCopier(node, settings, _calls, _fetcher, lag, time, log);
        Leases = new LeaseCopier(node, _calls, _jobs, time);
        Reads = new SourceBarrier(node, _calls, _readClient, _jobs, time);
    }

    public SourceBarrier Reads { get; }

    public UserCopier Users { get; }

    public LeaseCopier Leases { get; }

    public string SourceError => _jobs.SourceError;

    public string FollowerError => _jobs.FollowerError;

    /// <inheritdoc cref="SourceCalls.FollowedRevision"/>
    public long FollowedRevision => _calls.FollowedRevision;

    /// <inheritdoc cref="SnapshotFetcher.Count"/>
    public long Snapshots => _fetcher.Count;

    /// <summary>Runs until the cluster is promoted.</summary>
    /// <inheritdoc cref="RefuseOwnDataAsync"/>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        // Left behind by a crash.
        _fetcher.Delete(_settings.SnapshotPath);
        _fetcher.Delete(_settings.SpoolPath);
        using var following = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var polling = _jobs.RepeatAsync(Polling, PollAsync, PollInterval, isDue: null, following.Token);
        try
        {
            while (await IsStandbyAsync(cancellationToken).ConfigureAwait(false))
            {
                await (_node.IsLeader ? LeadAsync(cancellationToken) : _time.PauseAsync(Tick, cancellationToken)).ConfigureAwait(false);
            }
        }
        finally
        {
            following.Cancel();
            await polling.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            _jobs.Clear();
            await _watchClient.DisposeAsync().ConfigureAwait(false);
            await _bulkClient.DisposeAsync().ConfigureAwait(false);
            await _snapshotClient.DisposeAsync().ConfigureAwait(false);
            await _readClient.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <exception cref="StartRefusedException">The cluster has data of its own, and so can never become a standby.</exception>
    public async Task RefuseOwnDataAsync(CancellationToken cancellationToken)
    {
        if (_node.Standby is not null)
        {
            return;
        }

        // The first standby command precedes all data of the source, so this holds even while the log is still being replayed.
        var (view, state, _) = await _node.CaptureStateAsync(cancellationToken).ConfigureAwait(false);
        if (state.Standby is null && !StandbyStore.IsBlank(view.Revision, state.Leases.Length, state.Auth, state.V2.Sum.Bytes))
        {
            throw new StartRefusedException(JoinProblems.StandbyHasData());
        }
    }

    /// <inheritdoc cref="SourceCalls.HighestRevision"/>
    public long HighestSourceRevision => _calls.HighestRevision;

    /// <inheritdoc cref="SourceCalls.ObserveAsync"/>
    public Task ObserveSourceAsync(CancellationToken cancellationToken) => _calls.ObserveAsync(cancellationToken);

    /// <summary>Reads the source's revision linearizably, and records its term if that has risen.</summary>
    public async Task<long> ReadSourceRevisionAsync(CancellationToken cancellationToken)
    {
        var header = await _calls.OnSourceAsync(static source => Task.FromResult(source.Header), cancellationToken).ConfigureAwait(false);
        await RecordTermAsync(header, cancellationToken).ConfigureAwait(false);
        return header.Revision;
    }

    /// <summary>Waits until this member has applied the source's revision.</summary>
    /// <exception cref="StandbyException">The cluster no longer follows the source.</exception>
    public async Task AwaitRevisionAsync(long revision, CancellationToken cancellationToken)
    {
        while (FollowedRevision < revision)
        {
            if (_node.Standby is { IsFollowing: false } state)
            {
                throw new StandbyException(state.IsActive ? $"the standby has diverged: {state.Divergence}" : "the standby has been promoted or detached");
            }

            await _time.PauseAsync(Tick / 10, cancellationToken).ConfigureAwait(false);
        }
    }

    private static ulong NewId() => (ulong)Random.Shared.NextInt64(1, long.MaxValue);

    private async Task<bool> IsStandbyAsync(CancellationToken cancellationToken)
    {
        if (_node.Standby is { IsActive: false } ended)
        {
            _log(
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
        (_calls.MayResume, _isJustCompared) = (true, false);
        var jobs = Task.WhenAll(
            _jobs.RepeatAsync(Following, FollowAsync, Tick, isDue: null, token),
            _jobs.RepeatAsync("following compactions", FollowCompactionAsync, SyncInterval, () => _isContinuous, token),
            _jobs.RepeatAsync("copying leases", Leases.FollowLeasesAsync, SyncInterval, () => _isContinuous && _node.Standby is { Phase: StandbyPhase.Following }, token),
            _jobs.RepeatAsync("copying quotas", limit => SyncQuotasAsync(attempt: 0, limit), SyncInterval, () => _isContinuous && _node.Standby is { Phase: StandbyPhase.Following }, token),
            _jobs.RepeatAsync(
                "copying users", Users.FollowUsersAsync, Tick, Users.AreUsersDue, token, () => Users.CopiedAt),
            _jobs.RepeatAsync("copying passwords", limit => Users.SyncUsersAsync(fromSnapshot: true, limit), SlowRetryInterval, Users.ArePasswordsDue, token),
            _settings.CheckInterval > TimeSpan.Zero
                ? _jobs.RepeatAsync("comparing hashes", CheckAsync, _settings.CheckInterval, () => FollowedRevision > 0, token)
                : Task.CompletedTask);
        try
        {
            while (_node.IsLeader && _node.Standby is not { IsActive: false })
            {
                await RefuseOwnDataAsync(cancellationToken).ConfigureAwait(false);
                await _time.PauseAsync(Tick, cancellationToken).ConfigureAwait(false);
            }
        }
        finally
        {
            leading.Cancel();
            await jobs.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task PollAsync(CancellationToken cancellationToken)
    {
        var sentAt = _time.GetTimestamp();
        try
        {
            var header = await _calls.OnSourceAsync(static source => Task.FromResult(source.Header), cancellationToken).ConfigureAwait(false);
            _lag.Polled(sentAt, header.Revision, FollowedRevision);
        }
        catch (ClientRpcException refusal) when (IsRefusedLogin(refusal) && _node.IsLeader)
        {
            // Only a cluster with auth refuses a login or a read.
            // A wrong flag on another member must not close this one.
            await Users.RequireLoginAsync(cancellationToken).ConfigureAwait(false);
            throw;
        }
    }

    private Task RecordTermAsync(Protos.Etcdserverpb.ResponseHeader header, CancellationToken cancellationToken)
        => _node.Standby is { IsFollowing: true } state && (long)header.RaftTerm > state.SourceTerm
            ? _node.SubmitAsync(new StandbyRequest.Source(header.ClusterId, (long)header.RaftTerm), cancellationToken)
            : Task.CompletedTask;
}
