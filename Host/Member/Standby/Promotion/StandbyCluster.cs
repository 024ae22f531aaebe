using System.Globalization;
using ActorEtcd.Apply;
using ActorEtcd.Host.Client.EtcdClient;
using ActorEtcd.Host.Client.Grpc;
using ActorEtcd.Messages;

namespace ActorEtcd.Host.Member.Standby.Promotion;

/// <summary>The standby cluster, reached through any of its members. Steps are repeated through leader changes on either side.</summary>
internal sealed class StandbyCluster(IStandbyNode node, StandbyFollower follower, TimeSpan timeout, TimeProvider time) : IPromotionStandby
{
    private const int ComparisonsMax = 5;

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(50);

    public ulong Id => (ulong)(node.Standby?.Nonce ?? 0);

    public long Revision => node.View.Revision;

    public long HighestSourceRevision => follower.HighestSourceRevision;

    public bool IsAuthEnabled => node.Auth.IsEnabled;

    // The note's first line is the drained revision, or 0 and the recorded attempts. URLs follow.
    public static PromotionState StateOf(StandbyState? state)
    {
        string[] lines = (state?.Note ?? string.Empty).Split('\n');
        ulong[] numbers = [.. lines[0].Split(' ').Select(static text => ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out ulong number) ? number : 0)];
        return state is { Phase: StandbyPhase.Promoting }
            ? new(state.Phase, state.Attempt, (long)numbers[0], [.. lines[1..]]) { Recorded = [.. numbers[1..].Union([state.Attempt])] }
            : new(state?.Phase ?? StandbyPhase.Loading, state?.Attempt ?? 0, 0, []) { Recorded = [.. numbers[1..]] };
    }

    public IEnumerable<string> Obstacles()
    {
        switch (node.Standby)
        {
            case null or { Phase: StandbyPhase.Loading }:
                yield return "the standby is still copying its source; wait, and see the leader's log for the progress";
                break;
            case { Phase: StandbyPhase.Diverged } diverged:
                yield return $"the standby has diverged from its source ({diverged.Divergence}); check --standby-of and restart it, or save a snapshot of it and start it with empty data directories";
                break;
        }

        foreach (string obstacle in node.Obstacles())
        {
            yield return obstacle;
        }
    }

    public async Task<PromotionState> ReadAsync(CancellationToken cancellationToken)
    {
        await RetryAsync(() => node.LinearizeAsync(cancellationToken), cancellationToken).ConfigureAwait(false);
        return StateOf(node.Standby);
    }

    public Task ObserveSourceAsync(CancellationToken cancellationToken)
        => RetryAsync(() => follower.ObserveSourceAsync(cancellationToken), cancellationToken);

    public Task BeginAsync(ulong attempt, IReadOnlyList<string> sourceUrls, CancellationToken cancellationToken)
        => SubmitAsync(BeginningOf(attempt, sourceUrls), cancellationToken, isRepeatable: false);

    public Task MarkDrainedAsync(ulong attempt, long revision, CancellationToken cancellationToken)
        => SubmitAsync(new StandbyRequest.NotePromotion(attempt, NoteOf([(ulong)revision], StateOf(node.Standby).SourceUrls)), cancellationToken);

    // The log has no command for this, so the condition is only checked here. An attempt that starts just then is ended too, which is safe.
    public Task SupersedeAsync(ulong attempt, ulong successor, CancellationToken cancellationToken) => RetryAsync(
        async () =>
        {
            await node.LinearizeAsync(cancellationToken).ConfigureAwait(false);
            if (node.Standby is { Phase: StandbyPhase.Promoting or StandbyPhase.Promoted, IsDetached: false } state && state.Attempt != successor)
            {
                var request = state.Attempt == attempt ? BeginningOf(successor, []) : throw new EtcdException(EtcdError.StandbyConflict);
                await node.SubmitAsync(request, CancellationToken.None).ConfigureAwait(false);
            }
        },
        cancellationToken);

    public Task AbortAsync(ulong attempt, CancellationToken cancellationToken) => SubmitAsync(new StandbyRequest.AbortPromotion(attempt), cancellationToken);

    public Task CompleteAsync(ulong attempt, long revision, CancellationToken cancellationToken)
        => SubmitAsync(new StandbyRequest.CompletePromotion(attempt, revision), cancellationToken);

    // Leases may arrive until the command is applied, and afterwards only its TTL tells a placeholder.
    public async Task<IReadOnlyList<LeaseId>> ForceAsync(ulong attempt, long bumpRevision, CancellationToken cancellationToken)
    {
        var before = await RetryAsync(() => node.CaptureStateAsync(cancellationToken), cancellationToken).ConfigureAwait(false);
        await SubmitAsync(new StandbyRequest.ForcePromotion(attempt, bumpRevision), cancellationToken).ConfigureAwait(false);
        var after = await RetryAsync(() => node.CaptureStateAsync(cancellationToken), cancellationToken).ConfigureAwait(false);
        var known = before.State.Leases.Where(static lease => !StandbyLeases.IsPlaceholder(lease)).Select(static lease => (lease.Id, lease.TtlSeconds)).ToHashSet();
        return
        [
            .. after.State.Leases.Where(lease => lease.TtlSeconds == StandbyLeases.PlaceholderTtlSeconds && !known.Contains((lease.Id, lease.TtlSeconds)))
                .Select(static lease => lease.Id),
        ];
    }

    public Task<long> CatchUpAsync(CancellationToken cancellationToken) => RetryAsync(
        async () =>
        {
            long revision = await follower.ReadSourceRevisionAsync(cancellationToken).ConfigureAwait(false);
            await follower.AwaitRevisionAsync(revision, cancellationToken).ConfigureAwait(false);
            return revision;
        },
        cancellationToken);

    public async Task CopyUsersAsync(CancellationToken cancellationToken)
    {
        if (!await RetryAsync(() => follower.Users.SyncUsersAsync(fromSnapshot: node.Auth.Users.Count > 0, cancellationToken), cancellationToken).ConfigureAwait(false))
        {
            throw new PromotionException("another promotion has started, and users are not copied during one");
        }
    }

    public Task<bool> HasSourceUsersAsync(CancellationToken cancellationToken) => RetryAsync(() => follower.Users.HasSourceUsersAsync(cancellationToken), cancellationToken);

    public Task<IReadOnlyList<LeaseId>> CopyLeasesAsync(ulong attempt, CancellationToken cancellationToken)
        => RetryAsync(() => follower.Leases.SyncLeasesAsync(attempt, cancellationToken), cancellationToken);

    public Task CopyQuotasAsync(ulong attempt, CancellationToken cancellationToken)
        => RetryAsync(() => follower.SyncQuotasAsync(attempt, cancellationToken), cancellationToken);

    public async Task<long> VerifyAsync(CancellationToken cancellationToken)
    {
        for (int attempt = 1; ; attempt++)
        {
            var comparison = await RetryAsync(() => follower.CompareAsync(cancellationToken), cancellationToken).ConfigureAwait(false);
            if (comparison.Outcome == HashOutcome.Equal)
            {
                return comparison.Revision;
            }

            if (comparison.Outcome == HashOutcome.Different || attempt == ComparisonsMax)
            {
                throw new PromotionException(
                    $"the hashes {(comparison.Outcome == HashOutcome.Different ? "differ" : "could not be compared")} at revision {comparison.Revision}: {comparison.Detail}");
            }

            await time.PauseAsync(RetryPause * attempt, cancellationToken).ConfigureAwait(false);
        }
    }

    public Task<bool> IsSourceCompactedAsync(long revision, CancellationToken cancellationToken)
        => RetryAsync(() => follower.IsSourceCompactedAsync(revision, cancellationToken), cancellationToken);

    private static string NoteOf(ulong[] numbers, IEnumerable<string> urls) => string.Join('\n', urls.Prepend(string.Join(' ', numbers)));

    private static bool IsTransient(Exception failure) => failure is ClientRpcException { IsTransient: true } or EtcdException
    {
        Error: EtcdError.NoLeader or EtcdError.NotLeader or EtcdError.LeaderChanged or EtcdError.TooManyRequests or EtcdError.Timeout
            or EtcdError.TimeoutDueToLeaderFail or EtcdError.TimeoutDueToConnectionLost or EtcdError.TimeoutWaitAppliedIndex,
    };

    private StandbyRequest.BeginPromotion BeginningOf(ulong attempt, IEnumerable<string> sourceUrls)
        => new(attempt, NoteOf([0, .. StateOf(node.Standby).Recorded, attempt], sourceUrls));

    // Not cancelled once it is submitted, so that a rollback comes after it.
    private Task SubmitAsync(StandbyRequest request, CancellationToken cancellationToken, bool isRepeatable = true)
        => RetryAsync(() => node.SubmitAsync(request, CancellationToken.None), cancellationToken, isRepeatable);

    private Task<bool> RetryAsync(Func<Task> step, CancellationToken cancellationToken, bool isRepeatable = true) => RetryAsync(
        async () =>
        {
            await step().ConfigureAwait(false);
            return true;
        },
        cancellationToken,
        isRepeatable);

    // The timeout counts from the first failure, because a snapshot or a hash may take longer than it.
    private async Task<T> RetryAsync<T>(Func<Task<T>> step, CancellationToken cancellationToken, bool isRepeatable = true)
    {
        long failedAt = 0;
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            try
            {
                return await step().ConfigureAwait(false);
            }
            catch (Exception failure) when (failure is ClientRpcException or EtcdException or StandbyException)
            {
                failedAt = failedAt == 0 ? time.GetTimestamp() : failedAt;
                if (!isRepeatable || !IsTransient(failure) || time.GetElapsedTime(failedAt) > timeout)
                {
                    throw Explain(failure);
                }
            }

            await time.PauseAsync(RetryPause, cancellationToken).ConfigureAwait(false);
        }
    }

    private PromotionException Explain(Exception failure) => failure switch
    {
        ClientRpcException call => SourceCluster.Explain(call),
        EtcdException { Error: EtcdError.StandbyConflict } => new(
            Obstacles().FirstOrDefault() ?? "this attempt is no longer valid: another operator has aborted or replaced it, or the source accepted further writes"),
        EtcdException own => new($"the standby failed: {EtcdErrors.Of(own.Error).Message}"),
        _ => new(failure.Message),
    };
}
